# SPDX-License-Identifier: Apache-2.0
"""`cairn cluster can-stop` when it cannot reach or check a part of the cluster."""
import contextlib
import socket

import pytest

from cairn_process import free_port, run
from command_line import Cli
from mounts import fill as fill_disk
from mounts import private_mounts
from needs import skip
from resizing import CONTROLLED, fill, new_node
from waiting import WAIT_SECONDS, wait_until
from wire import Client

pytestmark = [pytest.mark.staged, pytest.mark.seconds(60)]
CAN_STOP = ("cluster", "can-stop")
IF_DOWN = ("--ignore-unavoidable", "--wait", 4, "--allow-if-down", 0.5)
REPLICATED = {"min_insync_replicas": 2, "default_replication_factor": 3, "cairn_balancer_enable": "false"}


def kinds_of_risk(cli, node_id):
    """Waits until the command knows the state of the cluster."""
    def known():
        done = cli.attempt(*CAN_STOP, node_id, "--json")
        return done.stdout and "unknown_state" not in done.stdout and done
    done = wait_until(known, "a known state")
    assert done.returncode == 1, done.stdout
    return [kind for kind in ("quorum", "offline", "under_min_isr") if f'"{kind}"' in done.stdout]


def await_isr(node, members):
    wait_until(lambda: all(set(isr) == members for _, isr in Client(node.bootstrap).partitions("t").values()), f"the ISR {members}")


def fill_directory(cli, directory):
    fill_disk(directory / ".ballast")
    wait_until(lambda: "full log directory" in cli.attempt("cluster", "health").stdout, "the report of the full directory")


def add_three_brokers(cluster):
    """Node 1 becomes a dedicated controller."""
    controller, brokers = cluster.nodes[0], [new_node(cluster) for _ in range(3)]
    controller.settings |= {"process.roles": "controller", "listeners": f"CONTROLLER://127.0.0.1:{controller.controller_port}"}
    return brokers


@pytest.mark.cluster(size=3, start=False, **REPLICATED, **CONTROLLED)
def test_a_node_that_only_the_command_cannot_reach_is_needed(cluster, cli):
    ports = [free_port() for _ in cluster.nodes]
    for node, port, advertised in zip(cluster.nodes, ports, (ports[0], free_port(), ports[2]), strict=True):
        node.settings["listeners"] += f",OPERATORS://127.0.0.1:{port}"
        node.settings |= {"advertised.listeners": f"PLAINTEXT://{node.bootstrap},OPERATORS://127.0.0.1:{advertised}",
                          "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,OPERATORS:PLAINTEXT,CONTROLLER:PLAINTEXT"}
    cluster.start()
    fill(cli, "t", 3, 0.1)
    operator = Cli(f"127.0.0.1:{ports[0]}")
    operator(*CAN_STOP, 2, "--wait", WAIT_SECONDS)
    cluster.nodes[2].stop()
    await_isr(cluster.nodes[0], {1, 2})
    assert kinds_of_risk(operator, 2) == ["quorum", "under_min_isr"]
    assert "broker 2 cannot be reached" in operator(*CAN_STOP, 1, code=1)
    operator(*CAN_STOP, 3, "--wait", WAIT_SECONDS)


@pytest.mark.cluster(size=1, start=False, **REPLICATED, **CONTROLLED, allow_everyone_if_no_acl_found="true",
                     authorizer_class_name="org.apache.kafka.metadata.authorizer.StandardAuthorizer")
def test_a_full_directory_counts_only_for_its_own_replicas(cluster):
    if not private_mounts():
        skip("needs root")
    second, third, fourth = add_three_brokers(cluster)
    small = third.directory / "small"
    small.mkdir()
    run("mount", "-t", "tmpfs", "-o", "size=256m", "none", small)
    with contextlib.ExitStack() as stack:
        stack.callback(run, "umount", "-l", small)
        stack.callback(cluster.kill)
        cluster.start()
        cli = Cli(second.bootstrap)
        fill(cli, "t", 4, 0.1)
        third.stop()
        third.settings["log.dirs"] = f"{third.settings['log.dirs']},{small}"
        third.start()
        await_isr(second, {2, 3, 4})
        fill_directory(cli, small)
        cli(*CAN_STOP, 2, "--wait", WAIT_SECONDS)
        fourth.stop()
        await_isr(second, {2, 3})
        assert kinds_of_risk(cli, 3) == ["under_min_isr"]
        (small / ".ballast").unlink()
        wait_until(lambda: "full log directory" not in cli.attempt("cluster", "health").stdout, "the end of the shortage")
        cli("cluster", "decommission", 3, "--directory", third.directory / "data")
        fill_directory(cli, small)
        assert "t-0 would go offline" in cli(*CAN_STOP, 2, code=1)

        for verb, operation in (("allow", "All"), ("deny", "DescribeConfigs")):
            cli("acl", verb, "--principal", "User:ANONYMOUS", "--cluster", "--operation", operation)
        for node in (second, third):
            wait_until(lambda node=node: cli.attempt("config", "get", "broker", cluster.id_of(node)).returncode, "the ACL")
        assert "t-0 would go offline" in cli(*CAN_STOP, 2, code=1)
        fourth.start()
        (small / ".ballast").unlink()
        cli(*CAN_STOP, 2, "--wait", WAIT_SECONDS)


@pytest.mark.cluster(size=1, start=False, **REPLICATED, **CONTROLLED)
def test_without_a_controller_a_broker_that_serves_clients_may_not_stop(cluster):
    brokers = add_three_brokers(cluster)
    cluster.start()
    cli = Cli(",".join(one.bootstrap for one in brokers))
    fill(cli, "t", 3, 0.1)
    cluster.nodes[0].kill()
    answer = cli.json(*CAN_STOP, 2, *IF_DOWN, code=1)
    assert not answer["cluster_down"] and [risk["kind"] for risk in answer["risks"]] == ["unknown_state"]
    cluster.kill()
    assert cli.json(*CAN_STOP, 2, *IF_DOWN)["cluster_down"]


@pytest.mark.parametrize("fault", ["wrong_port", "no_response", "tls", "sasl", "controller"])
@pytest.mark.cluster(size=1, shared=True)
def test_a_cluster_that_the_command_cannot_use_is_not_down(node, folder, fault):
    properties = {"tls": "security.protocol=SSL", "sasl": "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config="
                  'org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b";'}
    (folder / "client.properties").write_text(properties.get(fault, ""))
    closed = f"127.0.0.1:{free_port()}"
    with socket.create_server(("127.0.0.1", port := free_port())):
        bootstrap = {"wrong_port": closed, "no_response": f"127.0.0.1:{port},{closed}",
                     "controller": f"127.0.0.1:{node.controller_port},{closed}"}.get(fault, f"{node.bootstrap},{closed}")
        done = Cli(bootstrap, "--command-config", folder / "client.properties").attempt(*CAN_STOP, 1, *IF_DOWN)
    assert done.returncode == 1 and "yes" not in done.stdout, done
    assert ("list every broker" in done.stderr) == (fault == "wrong_port")


@pytest.mark.with_clients
@pytest.mark.kafka(size=3)
def test_kafka_permits_one_stop_and_none_without_a_controller(kafka):
    (broker := new_node(kafka)).start()
    cli = Cli(broker.bootstrap)
    cli("topic", "create", "t", "--assign", "2,3,4")
    cli(*CAN_STOP, 3, "--wait", WAIT_SECONDS)
    kafka.nodes[2].stop()
    await_isr(broker, {2, 4})
    assert kinds_of_risk(cli, 2) == ["quorum", "under_min_isr"]
    cli(*CAN_STOP, 3, "--wait", WAIT_SECONDS)
    kafka.nodes[0].kill()
    assert "yes" not in cli(*CAN_STOP, 4, *IF_DOWN, code=1)
