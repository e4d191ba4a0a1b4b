# SPDX-License-Identifier: Apache-2.0
"""Adds nodes to a running cluster, and reads what `cairn cluster balance` reports."""
import json

from kafka_process import Kafka
from waiting import WAIT_SECONDS, wait_until

# The balancer reacts within seconds, and the internal topics are small.
QUICK = {"cairn_balancer_settle_ms": 1000, "offsets_topic_num_partitions": 2, "transaction_state_log_num_partitions": 2}
# In addition, a stall of a few seconds fences no broker, so that only the test causes repairs and elections.
CONTROLLED = QUICK | {"broker_session_timeout_ms": 90_000}


def new_node(cluster, is_controller=False, **overrides):
    """A node with the settings of the first one. The caller starts it."""
    id_, first = len(cluster.nodes) + 1, cluster.nodes[0]
    node = cluster.create_node(cluster.directory / str(id_), id_)
    own = {key: node.settings[key] for key in ("node.id", "listeners", "advertised.listeners", "log.dirs") if key in node.settings}
    node.settings = first.settings | own
    if not isinstance(node, Kafka):
        node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    if is_controller:
        node.settings["controller.quorum.voters"] += f",{id_}@127.0.0.1:{node.controller_port}"
    else:
        node.settings |= {"process.roles": "broker", "listeners": f"PLAINTEXT://{node.bootstrap}"}
        node.settings.pop("advertised.listeners", None)
    node.settings |= {key.replace("_", "."): value for key, value in overrides.items()}
    if isinstance(node, Kafka):
        node.format("--no-initial-controllers")
    cluster.nodes.append(node)
    return node


def loads(report, field="replicas"):
    """{broker: its replicas, leaders or bytes}"""
    return {broker["id"]: broker["now"][field] for broker in report["brokers"]}


def await_report(cli, accepts, what, seconds=WAIT_SECONDS):
    """The command can fail while a node restarts."""
    last = []

    def accepted():
        done = cli.attempt("cluster", "balance", "--json")
        last[:] = [done.stdout or done.stderr]
        return done.returncode == 0 and accepts(report := json.loads(done.stdout)) and report
    try:
        return wait_until(accepted, what, seconds)
    except AssertionError:
        print(*last)
        raise


def await_rest(cli, accepts=lambda report: True, seconds=WAIT_SECONDS):
    return await_report(cli, lambda report: not report["balancing"] and not report["in_progress"] and accepts(report),
                        "the end of the moves", seconds)


def await_copies(cli, seconds=WAIT_SECONDS):
    return await_report(cli, lambda report: report["in_progress"], "a move", seconds)["in_progress"]


def set_rate(cli, bytes_per_second):
    cli("config", "set", "broker", "default", *(f"cairn.balancer.{end}.bytes.per.second={bytes_per_second}" for end in ("min", "max")))


def fill(cli, topic, partitions, megabytes, *options):
    """Creates the topic, with about equal partitions."""
    cli("topic", "create", topic, "--partitions", partitions, *options)
    cli("perf", "produce", topic, "--records", int(megabytes * 1000), "--size", 1000, "--partitioner", "round-robin")
