# SPDX-License-Identifier: Apache-2.0
"""`cairn` as Kafka's tools, where a transcript cannot describe the result: it depends on time, on members or on a second node."""
import json
import re
import subprocess

import pytest

from cairn_process import CAIRN, run
from command_line import Cli, KafkaTool
from waiting import WAIT_SECONDS, wait_until

pytestmark = [pytest.mark.staged, pytest.mark.seconds(10), pytest.mark.cluster(shared=True)]


def test_api_versions_lists_each_api_of_the_broker(node):
    printed = KafkaTool("broker-api-versions", node.bootstrap)()
    assert printed.startswith(f"{node.bootstrap} (id: 1 rack: null isFenced: false) -> (\n\tProduce(0): ") and printed.endswith("\n)\n")
    assert re.search(r"\n\tApiVersions\(18\): 0 to (\d) \[usable: \1\],\n", printed)
    assert run(CAIRN, "kafka-run-class", "org.apache.kafka.tools.BrokerApiVersionsCommand", "--bootstrap-server", node.bootstrap) == printed
    assert "kafka.Unknown: cairn has no classes" in KafkaTool("run-class")("kafka.Unknown", code=1)


def test_kafka_ready_counts_the_brokers(node):
    def ready(*words):
        return subprocess.run([CAIRN, "cub", "kafka-ready", "-b", node.bootstrap, *words], capture_output=True, text=True,
                              timeout=WAIT_SECONDS)
    assert ready("1", "30").returncode == 0
    too_few = ready("2", "1")
    assert too_few.returncode == 1 and "Expected 2 brokers but found only" in too_few.stderr
    assert "the number of brokers" in ready("1").stderr


def test_the_consumer_benchmark_reports_what_it_has_read(node, cli):
    cli("topic", "create", "load", "--partitions", 1)
    cli("produce", "load", stdin=f"{'v' * 1024}\n" * 256)
    done = KafkaTool("consumer-perf-test", node.bootstrap).attempt("--topic", "load", "--num-records", 300)
    row = dict(zip(*(line.split(", ") for line in done.stdout.splitlines()), strict=True))
    assert (row["data.consumed.in.MB"], row["data.consumed.in.nMsg"]) == ("0.2500", "256")
    assert re.fullmatch(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d:\d{3}", row["start.time"])
    assert float(row["fetch.nMsg.sec"]) == pytest.approx(256_000 / int(row["fetch.time.ms"]), abs=0.001)
    assert done.returncode == 0 and "Exiting before consuming the expected number" in done.stderr


def test_a_group_is_described_with_its_members_assignments(node, cli):
    cli("topic", "create", "shared", "--partitions", 3)
    groups = KafkaTool("consumer-groups", node.bootstrap)

    def rows(*view):
        header, *lines = (line.split() for line in groups.attempt("--describe", "--group", "g", *view).stdout.strip().splitlines() or [""])
        return [dict(zip(header, line, strict=False)) for line in lines]
    with cli.in_background("consume", "shared", "--group", "g"), cli.in_background("consume", "shared", "--group", "g"):
        def settled():
            members = rows("--members", "--verbose")
            return sorted(member["#PARTITIONS"] for member in members) == ["1", "2"] and members
        members = wait_until(settled, "two members with partitions")
        owners = {partition: member["CONSUMER-ID"] for member in members
                  for partition in member["CURRENT-ASSIGNMENT"].removeprefix("shared:").split(",")}
        assert sorted(owners) == ["0", "1", "2"]
        assert {row["PARTITION"]: row["CONSUMER-ID"] for row in rows()} == owners


@pytest.mark.cluster(size=3, shared=False)
def test_a_move_to_a_stopped_broker_is_cancelled_and_the_broker_unregistered(cluster, folder):
    first, _, third = cluster.nodes
    cli, reassign = Cli(first.bootstrap), KafkaTool("reassign-partitions", first.bootstrap)
    cli("topic", "create", "t", "--assign", "1,2")
    third.stop()
    plan = ("--reassignment-json-file", folder / "plan.json")
    plan[1].write_text(json.dumps({"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": [1, 3]}]}))
    cli("cluster", "reassign", "--file", plan[1])
    wait_until(lambda: "t-0: replicas: 1,3,2. adding: 3. removing: 2.\n" in reassign("--list"), "the move in the list")
    assert "Successfully cancelled partition reassignment for: t-0\n" in reassign("--cancel", *plan)
    wait_until(lambda: "replica set is 1,2 rather than 1,3" in reassign("--verify", *plan), "the former replicas")

    def cluster_tool(*words):
        return run(CAIRN, "kafka-cluster", *words, "--bootstrap-server", first.bootstrap)
    assert cluster_tool("unregister", "--id", 3) == "Broker 3 is no longer registered.\n"
    wait_until(lambda: str(third.port) not in cluster_tool("list-endpoints", "--include-fenced-brokers"), "a list without broker 3")


@pytest.mark.cluster(shared=False, start=False)
def test_server_start_becomes_the_node(node):
    properties = node.command()[-1]
    node.command = lambda: [CAIRN, "kafka-server-start", properties, "--override", "num.partitions=7"]
    node.start()
    assert re.search(r"num\.partitions\s+7\s", Cli(node.bootstrap)("config", "get", "broker", 1))
    node.stop()
