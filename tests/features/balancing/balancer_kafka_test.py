# SPDX-License-Identifier: Apache-2.0
"""The commands against Apache Kafka, and the balancer in a cluster that comes from Kafka and returns to it."""
import time

import pytest

from both_servers import SERVERS, NumberProducer, assert_stored, cluster_of
from command_line import Cli
from mixed_cluster import MixedCluster
from resizing import await_report, await_rest, fill, loads, new_node
from waiting import wait_until

pytestmark = [pytest.mark.with_clients, pytest.mark.seconds(90)]


class WithOneController(MixedCluster):
    def await_health(self):
        """`cairn migrate check` would object to the missing spare voter."""
        wait_until(lambda: Cli(self.bootstrap, "--command-config", self.client_file).attempt(
            "cluster", "health", "--wait", 10).stdout.count("brokers 2"), 120, "two brokers")
        self.cairn("cluster", "health", "--wait", 60)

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
        time.sleep(3)
        report = cli.json("cluster", "balance")
        assert report["mode"] == "proposing" and len(report["moves"]) == 4 and loads(report) == {2: 8, 3: 0}, report
        cli("config", "set", "broker", "default", "cairn.balancer.enable=true", "cairn.balancer.min.bytes.per.second=1000",
            "cairn.balancer.max.bytes.per.second=1000")
        await_report(cli, lambda report: report["in_progress"], "a move")
        cli("config", "set", "broker", "default", "cairn.balancer.settle.ms=60000")  # so that the target's stop cancels nothing
        cluster.replace_all("kafka")
        await_rest(cli, lambda report: loads(report)[3] > 0)
        assert len(cli("consume", "t", "--exit", "-f", "%o\\n").split()) == 32_000
