# SPDX-License-Identifier: Apache-2.0
"""`cairn cluster` and `cairn topic describe` on three nodes of a real Apache Kafka: replicas are spread,
moved by hand and by a file, moves are listed and cancelled, a node is lost and named, leaders are elected.
Each case needs the state that those before it have left."""
import json

import pytest

from command_line import Cli
from failing_commands import failure
from kafka_process import tool
from waiting import WAIT_SECONDS, wait_until

# Leaders stay where they are, and a lost node is noticed soon.
pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(60),
              pytest.mark.kafka(size=3, shared=True, broker_session_timeout_ms=6000, auto_leader_rebalance_enable="false",
                                min_insync_replicas=1)]


@pytest.fixture
def cli(kafka):
    return Cli(kafka.bootstrap)


def problems_of(cli):
    """Of its health, which ends with 1 where there are some."""
    return json.loads(cli.attempt("cluster", "health", "--json").stdout.splitlines()[0])["problems"]


def partitions(cli, topic):
    return cli.json("topic", "describe", topic)[0]["partitions"]


def test_a_whole_cluster_is_healthy(cli):
    assert cli("cluster", "health", "--wait", WAIT_SECONDS).startswith("healthy")
    quorum = cli.json("cluster", "quorum")
    assert quorum["leader"] in (1, 2, 3) and [v["node"] for v in quorum["voters"]] == [1, 2, 3], quorum
    assert [b["id"] for b in cli.json("cluster", "info")["brokers"]] == [1, 2, 3]


def test_a_topic_is_spread_and_widened(cli):
    cli("topic", "create", "moved", "--assign", "1,2", *("--assign", "1,2") * 5)
    cli("produce", "moved", "-K", ":", stdin="".join(f"k{i}:{i}\n" for i in range(1000)))
    shown = cli("cluster", "reassign", "--topic", "moved", "--brokers", "1,2,3", "--dry-run")
    assert "FROM" in shown and [p["replicas"] for p in partitions(cli, "moved")] == [[1, 2]] * 6
    cli("cluster", "reassign", "--topic", "moved", "--brokers", "1,2,3", "--wait")
    places = [p["replicas"] for p in partitions(cli, "moved")]
    assert sorted(sum(places, [])) == [1] * 4 + [2] * 4 + [3] * 4, places
    assert sorted(place[0] for place in places) == [1, 1, 2, 2, 3, 3], places
    assert "nothing to reassign" in cli("cluster", "reassign", "--topic", "moved", "--brokers", "1,2,3")
    cli("cluster", "reassign", "--topic", "moved", "--brokers", "1,2,3", "--replication-factor", 3, "--wait")
    assert all(sorted(p["replicas"]) == [1, 2, 3] for p in partitions(cli, "moved"))
    assert sorted(map(int, cli("consume", "moved", "--exit").split())) == list(range(1000))


def test_moves_come_from_a_file_that_kafka_knows(cli, folder):
    plan = cli("cluster", "reassign", "--topic", "moved", "--brokers", "2,3", "--replication-factor", 2, "--dry-run", "--json")
    (folder / "plan.json").write_text(plan)
    cli("cluster", "reassign", "--file", folder / "plan.json", "--wait")
    verified = tool("reassign-partitions", "--bootstrap-server", cli.bootstrap, "--verify",
                    "--reassignment-json-file", folder / "plan.json")
    assert verified.count("is completed") == 6, verified
    cli("cluster", "reassign", "--topic", "moved", "--partition", 0, "--partition", 1, "--replicas", "1,2", "--wait")
    assert [p["replicas"] for p in partitions(cli, "moved")[:2]] == [[1, 2]] * 2


def test_a_throttle_ends_with_its_moves(cli):
    cli("cluster", "reassign", "--topic", "moved", "--replication-factor", 1, "--wait")
    said = cli("cluster", "reassign", "--topic", "moved", "--replication-factor", 2, "--throttle", "50MB", "--wait")
    assert "reassigned 6 partitions" in said, said
    for resource in (("topic", "moved"), ("broker", 1), ("broker", 2), ("broker", 3)):
        wait_until(lambda: "throttled" not in cli("config", "get", *resource), f"the removal of the throttle of {resource}")


def test_features_are_listed_and_changed(cli):
    levels = {feature["feature"]: feature["level"] for feature in cli.json("feature", "list")}
    assert levels["metadata.version"] > 20, levels
    cli("feature", "upgrade", f"metadata.version={levels['metadata.version']}")
    assert "INVALID_UPDATE_VERSION" in failure(cli, "feature", "upgrade", "metadata.version=999")


def test_mistakes_are_refused(cli):
    assert "broker 9 is not available" in failure(cli, "cluster", "reassign", "--topic", "moved", "--brokers", "1,9", code=2)
    assert "lists fewer brokers" in failure(cli, "cluster", "reassign", "--topic", "moved", "--brokers", "1", code=2)
    assert "INVALID_REPLICA_ASSIGNMENT" in failure(cli, "cluster", "reassign", "--topic", "moved", "--partition", 0, "--replicas", "1,9")
    assert "UNKNOWN_TOPIC" in failure(cli, "cluster", "reassign", "--topic", "nowhere", "--brokers", "1")
    assert "UNKNOWN_TOPIC" in failure(cli, "cluster", "elect", "preferred", "--topic", "moved", "--partition", 77)
    assert "broker 1 serves" in failure(cli, "cluster", "unregister", 1, code=2)
    assert "BROKER_ID_NOT_REGISTERED" in failure(cli, "cluster", "unregister", 9)


def test_a_move_under_way_is_listed_and_cancelled(cli):
    cli("topic", "create", "slow", "--assign", "1", "-c", "follower.replication.throttled.replicas=*",
        "-c", "leader.replication.throttled.replicas=*")
    cli("perf", "produce", "slow", "-n", 20000, "-s", 1000)
    for broker in (1, 2):
        cli("config", "set", "broker", broker, "leader.replication.throttled.rate=1000", "follower.replication.throttled.rate=1000")
    cli("cluster", "reassign", "--topic", "slow", "--partition", 0, "--replicas", "2")
    move, = cli.json("cluster", "reassign", "--list")
    assert (move["topic"], move["adding"], move["removing"]) == ("slow", [2], [1]), move
    assert "slow" in cli("cluster", "reassign", "--list")
    assert cli.json("cluster", "health")["moves"] == 1
    assert "no such partition" in cli("topic", "describe", "--under-replicated")
    assert "nothing to cancel" in cli("cluster", "reassign", "--cancel", "--topic", "moved")
    assert "cancelled the reassignment of slow-0" in cli("cluster", "reassign", "--cancel", "--topic", "slow")
    assert "no reassignment is in progress" in cli("cluster", "reassign", "--list")
    wait_until(lambda: partitions(cli, "slow")[0]["replicas"] == [1], "the return to the original replica")
    for broker in (1, 2):
        cli("config", "set", "broker", broker, "--unset", "leader.replication.throttled.rate",
            "--unset", "follower.replication.throttled.rate")


def test_a_lost_node_is_named(kafka, cli):
    cli("topic", "create", "lonely", "--assign", "3")
    cli("topic", "create", "strict", "--assign", "2,3", "-c", "min.insync.replicas=2")
    kafka.nodes[2].kill()

    def named():
        problems = problems_of(cli)
        kinds = {problem["kind"] for problem in problems}
        return problems if {"fenced_broker", "offline", "under_min_isr", "lagging_voter"} <= kinds else None
    problems = wait_until(named, "the fencing of a killed Kafka")
    where = {(p["kind"], p["topic"], p["partition"]) for p in problems if "topic" in p}
    assert ("offline", "lonely", 0) in where and ("under_min_isr", "strict", 0) in where, where
    assert {("node", 3)} == {("node", p["node"]) for p in problems if "node" in p}, problems
    assert [t["topic"] for t in cli.json("topic", "describe", "--unavailable")] == ["lonely"]
    assert "strict" in cli("topic", "describe", "--under-min-isr")
    assert "moved" in cli("topic", "describe", "--under-replicated")
    assert "broker 3 is fenced" in failure(cli, "cluster", "health")


def test_leaders_are_elected(kafka, cli):
    kafka.nodes[2].start()
    cli("cluster", "health", "--wait", WAIT_SECONDS)
    said = cli("cluster", "elect", "preferred", "--topic", "moved")
    assert "elected a leader for moved-" in said, said
    wait_until(lambda: all(p["leader"] == p["replicas"][0] for p in partitions(cli, "moved")), "the change to the preferred leaders")
    assert "no election is needed" in cli("cluster", "elect", "preferred", "--topic", "moved", "--partition", 0)
    cli("cluster", "elect", "preferred", "--all")
    assert "no election is needed" in cli("cluster", "elect", "unclean", "--topic", "moved")
