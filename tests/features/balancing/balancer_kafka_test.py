# SPDX-License-Identifier: Apache-2.0
"""The commands against Apache Kafka, and the balancer in a cluster that comes from Kafka and returns to it."""
import time

import pytest

from both_servers import SERVERS, NumberProducer, assert_stored, assigned_consumer, cluster_of, create, read_until, wait_for_isr
from cairn_process import Cairn
from command_line import Cli
from mixed_cluster import MixedCluster
from resizing import await_report, await_rest, fill, loads, new_node
from waiting import WAIT_SECONDS, wait_until
from wire import Client

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(90)]


class WithOneController(MixedCluster):
    def await_health(self):
        """`cairn migrate check` would object to the missing spare voter."""
        wait_until(lambda: Cli(self.bootstrap, "--command-config", self.client_file).attempt(
            "cluster", "health", "--wait", 10).stdout.count("brokers 2"), "two brokers")
        self.cairn("cluster", "health", "--wait", WAIT_SECONDS)

    def replace_all(self, kind):
        for node in reversed(self.nodes):
            node.stop()
        for node in self.nodes:
            node.start(kind)
        self.await_health()


@SERVERS
def test_a_partition_that_moves_under_load_loses_and_repeats_nothing(server):
    with cluster_of(server, 1) as cluster:
        cli = Cli(cluster.bootstrap)
        cli("config", "set", "broker", "default", "cairn.balancer.settle.ms=500")
        fill(cli, "t", 6, 3)
        cli("topic", "create", "numbers")
        with NumberProducer(cluster, "numbers").sending() as producer:
            new_node(cluster).start()
            await_report(cli, lambda report: len(report["brokers"]) == 2, "the registration")
            cli("cluster", "balance", "--run")
            report = await_rest(cli)
            assert sorted(loads(report).values()) == [3, 4] and not report["moves"], report
            cli("cluster", "reassign", "--topic", "numbers", "--partition", 0, "--replicas", 2, "--wait")
            assert "unregistered broker 2" in cli("cluster", "decommission", 2)
        cluster.nodes.pop().kill()
        assert_stored(cluster, "numbers", producer.flush())
        assert loads(cli.json("cluster", "balance"))[1] >= 7


@SERVERS
def test_a_new_broker_does_not_lead_all_new_topics(server):
    with cluster_of(server, 1, cairn_balancer_enable="false") as cluster:
        cli = Cli(cluster.bootstrap)
        for _ in range(2):
            new_node(cluster).start()
        await_report(cli, lambda report: list(loads(report)) == [1, 2, 3], "three brokers")
        cli("topic", "create", "old", *["--assign", 1, "--assign", 2] * 150)
        client = Client(cluster.nodes[0].bootstrap)
        assert {client.create_topic(f"new-{number}", replicas=1) for number in range(120)} == {0}
        report = await_report(cli, lambda report: sum(loads(report).values()) == 420, "all topics")
        assert 15 < loads(report)[3] < 110, loads(report)


@SERVERS
def test_leaders_return_under_a_producer_without_idempotence(server):
    """An election rejects the requests in progress, so this producer may repeat them. It loses none."""
    returning = {"cairn_balancer_settle_ms": 2000} if server is Cairn else {"leader_imbalance_check_interval_seconds": 2}
    with cluster_of(server, 3, **returning) as cluster:
        create(cluster, "t", "2:1:3")
        producer = NumberProducer(cluster, "t", enable_idempotence=False, max_in_flight=1)
        # A leader rejects requests until it has loaded the new topic, and this producer's next request could overtake the retry.
        producer.send(1).flush()
        with producer.sending(pause=0.001):
            for _ in range(2):
                cluster.nodes[1].stop()
                cluster.nodes[1].start()
                wait_until(lambda: wait_for_isr(cluster, "t", {1, 2, 3}) == 2, "the return of the leader")
        sent = producer.flush()
        with assigned_consumer(cluster, "t") as consumer:
            stored = read_until(consumer, sent[-1:])
        print(f"{len(stored) - len(sent)} of {len(sent)} records were repeated")
        assert sorted(set(stored)) == sent
        # Without idempotence, Kafka can reorder them at a leader change.
        assert server is not Cairn or list(dict.fromkeys(stored)) == sent


def test_a_migrated_cluster_only_proposes_and_returns_to_kafka_during_a_move(folder):
    settings = {"broker.session.timeout.ms": 4000, "broker.heartbeat.interval.ms": 500, "default.replication.factor": 1,
                "min.insync.replicas": 1}
    with WithOneController(folder, layout=("controller", "broker", "broker"), secure=True, **settings).start() as cluster:
        cli = Cli(cluster.bootstrap, "--command-config", cluster.client_file)
        cli("topic", "create", "t", *["--assign", 2] * 8)
        cli("perf", "produce", "t", "--records", 32_000, "--size", 1000, "--partitioner", "round-robin")
        assert cli.json("cluster", "balance")["mode"] == "unavailable"
        cluster.replace_all("cairn")
        cli("config", "set", "broker", "default", "cairn.balancer.settle.ms=0")
        time.sleep(3)  # several intervals of the balancer
        report = cli.json("cluster", "balance")
        assert report["mode"] == "proposing" and len(report["moves"]) == 4 and loads(report) == {2: 8, 3: 0}, report
        cli("config", "set", "broker", "default", "cairn.balancer.enable=true", "cairn.balancer.min.bytes.per.second=1000",
            "cairn.balancer.max.bytes.per.second=1000")
        await_report(cli, lambda report: report["in_progress"], "a move")
        cli("config", "set", "broker", "default", "cairn.balancer.settle.ms=3600000")  # the target's stop must cancel nothing
        cluster.replace_all("kafka")
        await_rest(cli, lambda report: loads(report)[3] > 0)
        assert len(cli("consume", "t", "--exit", "-f", "%o\\n").split()) == 32_000
