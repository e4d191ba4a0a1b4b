# SPDX-License-Identifier: Apache-2.0
"""Retention on a node whose wall clock is wrong, and what the diagnosis says about it."""
import json
import time

import pytest

from clusters import temporary_cluster
from command_line import Cli
from findings import ALONE, LONG_TIMEOUT, Operator, repeating
from resizing import new_node
from small_disks import cluster_on_small_disks
from waiting import WAIT_SECONDS, wait_until
from wrong_clocks import A_DAY, A_MONTH, spawn_with_clock, start_with_clock

QUICK_RETENTION = {"log.retention.check.interval.ms": 200, "log.initial.task.delay.ms": 200, "log.segment.delete.delay.ms": 100}

pytestmark = pytest.mark.cluster(start=False, **ALONE, **QUICK_RETENTION)


def first_segment(node, topic):
    return node.directory / f"data/{topic}-0/{0:020}.log"


@pytest.mark.cluster(cairn_data_shards=1)
def test_a_clock_that_was_briefly_behind_does_not_delay_retention(node, cli):
    set_clock = start_with_clock(node)
    set_clock(-A_DAY)
    cli("topic", "create", "behind", "-c", "retention.ms=1000", "-c", f"message.timestamp.after.max.ms={2000 * A_DAY}")
    cli("produce", "behind", "--timestamp", 1000, stdin="old\n")
    wait_until(lambda: not first_segment(node, "behind").exists(), "a check of retention while the clock is behind")
    set_clock(0)
    cli("topic", "create", "t", "-c", "retention.ms=1000", "-c", "message.timestamp.type=LogAppendTime")
    cli("produce", "t", stdin="record\n")
    wait_until(lambda: not first_segment(node, "t").exists(), "the expiry of a record from after the correction")
    assert "stepped forward" not in node.log.read_text()


def test_an_ignored_step_is_explained_until_a_restart(node):
    set_clock, operator = start_with_clock(node), Operator(node.bootstrap, *LONG_TIMEOUT)
    operator("topic", "create", "t", "-c", "retention.ms=3600000")
    operator("produce", "t", stdin="record\n")
    set_clock(A_DAY)
    for subject in ("", "topic t", "broker 1"):
        operator.expect(subject, "retention_clock_step", "restart the node")
    notes = "\n".join(operator.diagnose("topic t")["notes"])
    assert "retention by time is delayed" in notes and "next deletes" not in notes, notes
    assert operator("consume", "t", "--exit") == "record\n"
    node.stop()
    node.start()
    operator.expect_cleared("")


def await_retention_check(cli, node, topic):
    """Returns when the node has deleted a segment of a new topic by time."""
    cli("topic", "create", topic, "-c", "retention.ms=1")
    cli("produce", topic, stdin="record\n")
    wait_until(lambda: f"retention deleted segments: partition={topic}-0" in node.log.read_text(), "a check of retention")


@pytest.mark.cluster(size=3, cairn_data_shards=1, default_replication_factor=3, offsets_retention_check_interval_ms=200,
                     offsets_topic_replication_factor=3, offsets_topic_num_partitions=3)
def test_a_broker_that_starts_a_month_ahead_expires_nothing(cluster, cli):
    cluster.start()
    wrong, operator = cluster.nodes[0], Operator(cluster.bootstrap, *LONG_TIMEOUT)
    groups = ("a", "b", "c")  # one for each coordinator
    cli("topic", "create", "t", "--partitions", 3)
    for partition in range(3):
        cli("produce", "t", "--partition", partition, stdin="record\n")
    for group in groups:
        cli("consume", "t", "--group", group, "--offset", "beginning", "--exit")
    wrong.stop()
    set_clock = start_with_clock(wrong, A_MONTH)

    def leads():
        cli.attempt("cluster", "elect", "preferred", "--all")
        return all(1 in [one["leader"] for one in cli.json("topic", "describe", topic)[0]["partitions"]]
                   for topic in ("t", "__consumer_offsets"))
    wait_until(leads, "the leadership of the broker with the wrong clock")
    operator.await_diagnosis("broker 1", lambda found: any(one["code"] == "retention_clock_unconfirmed" for one in found), "a finding")
    await_retention_check(cli, wrong, "fleeting")
    assert cli("consume", "t", "--exit") == "record\n" * 3
    assert all(first_segment(node, "t").exists() for node in cluster.nodes)
    for group in groups:
        assert cli("consume", "t", "--group", group, "--offset", "beginning", "--exit") == ""
    set_clock(0)
    operator.await_diagnosis("", lambda found: not any(one["code"].startswith("retention_clock") for one in found), "no finding")


def test_a_broker_that_starts_without_the_others_waits_for_their_clocks(cluster, node, cli):
    other = new_node(cluster)
    cluster.start()
    cli("topic", "create", "t", "--replication-factor", 2)
    cli("produce", "t", stdin="record\n")
    other.stop()
    node.stop()
    start_with_clock(node, A_MONTH)
    operator = Operator(node.bootstrap, *LONG_TIMEOUT, ignores=lambda finding: not finding["code"].startswith("retention_clock"))
    operator.expect("", "retention_clock_unconfirmed", "start or reconnect another broker")
    assert first_segment(node, "t").exists()
    other.start()
    operator.expect("", "retention_clock_unconfirmed", "ahead of those of other brokers")
    assert operator("consume", "t", "--exit") == "record\n"


@pytest.mark.cluster(size=3, cairn_data_shards=1)
def test_a_clock_that_is_behind_the_only_other_one_does_not_age_new_records(cluster, cli):
    cluster.start()
    wrong, _, absent = cluster.nodes
    absent.stop()
    wrong.stop()
    start_with_clock(wrong, -A_MONTH)
    wait_until(lambda: "behind the clocks of other brokers" in wrong.log.read_text(), "the comparison of the clocks")
    cli("topic", "create", "t", "--partitions", 2, "--replication-factor", 1, "-c", "message.timestamp.type=LogAppendTime")
    for partition in range(2):
        cli("produce", "t", "--partition", partition, stdin="record\n")
    assert (wrong.directory / "data/t-0").exists() or (wrong.directory / "data/t-1").exists()
    wrong.stop()
    wrong.start()
    cli("topic", "create", "fleeting", "--partitions", 2, "--replication-factor", 1, "-c", "retention.ms=1")
    for partition in range(2):
        cli("produce", "fleeting", "--partition", partition, stdin="record\n")
    wait_until(lambda: "retention deleted segments: partition=fleeting" in wrong.log.read_text(), "a check of retention")
    assert cli("consume", "t", "--exit") == "record\n" * 2


@pytest.mark.parametrize("size", [1, 3])
def test_a_cluster_that_was_down_for_a_month_applies_its_retention(size):
    with temporary_cluster(size, **QUICK_RETENTION) as cluster:
        cli = Cli(cluster.bootstrap)
        cli("topic", "create", "t", "--replication-factor", size)
        cli("produce", "t", stdin="record\n")
        wait_until(lambda: all(first_segment(node, "t").exists() for node in cluster.nodes), "all replicas")
        cluster.kill()
        for node in cluster.nodes:
            spawn_with_clock(node, A_MONTH)
        for node in cluster.nodes:
            node.await_ready()
        wait_until(lambda: not any(first_segment(node, "t").exists() for node in cluster.nodes), "the expiry of the record")


@pytest.mark.cluster(size=3)
def test_a_diagnosis_follows_the_brokers_if_its_own_clock_differs(cluster, cli):
    for node in cluster.nodes:
        spawn_with_clock(node, -A_MONTH)
    for node in cluster.nodes:
        node.await_ready()
    cli("topic", "create", "t", "-c", "message.timestamp.type=LogAppendTime")
    cli("produce", "t", stdin="record\n")
    operator = Operator(cluster.bootstrap, *LONG_TIMEOUT)
    wait_until(lambda: "the oldest segment of t-0 in " in "\n".join(operator.diagnose("topic t")["notes"]), "a deletion in the future")


@pytest.mark.cluster(cairn_data_shards=1, log_cleaner_backoff_ms=100)
def test_data_from_a_brief_backward_step_keeps_its_retention(node, cli):
    set_clock = start_with_clock(node)
    stamped = ("-c", "message.timestamp.type=LogAppendTime")
    cli("topic", "create", "t", *stamped)
    cli("topic", "create", "keys", *stamped, "-c", "cleanup.policy=compact", "-c", "segment.ms=1", "-c", "min.cleanable.dirty.ratio=0")
    operator = Operator(node.bootstrap, *LONG_TIMEOUT)

    def keys():
        return [json.loads(line)["key"] for line in cli("consume", "keys", "--exit", "--json").splitlines()]

    def compact(key, last):
        """Writes a record and then `last` with the same key, and waits until compaction has removed the first."""
        for record in ({"key": key, "value": "old"}, {"key": key, "value": last}, {"key": "roll", "value": "."}):
            time.sleep(0.01)  # exceeds segment.ms
            cli("produce", "keys", "--json", stdin=json.dumps(record) + "\n")
        wait_until(lambda: keys().count(key) <= 1, "a compaction")
    set_clock(-A_MONTH)
    operator.expect("", "retention_clock_step", "backward step")
    cli("produce", "t", stdin="record\n")
    compact("deleted", None)
    set_clock(0)
    compact("other", "new")
    await_retention_check(cli, node, "fleeting")
    assert "deleted" in keys()
    assert cli("consume", "t", "--exit") == "record\n"


@pytest.mark.staged
def test_health_fails_if_an_ignored_step_will_fill_the_disk():
    with cluster_on_small_disks(1, "512m") as (cluster, _):
        node = cluster.nodes[0]
        node.settings |= ALONE | QUICK_RETENTION
        set_clock, operator = start_with_clock(node), Operator(node.bootstrap)
        operator("topic", "create", "t", "-c", "retention.ms=1000", "-c", "message.timestamp.type=LogAppendTime")
        set_clock(A_DAY)
        operator("cluster", "health", "--wait", WAIT_SECONDS)

        def delays():
            problems = json.loads(operator.attempt("cluster", "health", "--json").stdout)["problems"]
            return [problem for problem in problems if problem["kind"] == "retention_delayed"]
        with repeating(lambda: operator("produce", "t", stdin=("x" * 999 + "\n") * 300), pause=0.5):
            problem, = wait_until(delays, "a forecast")
        assert problem["node"] == 1 and problem["seconds_until_full"] < A_DAY and "restart the node" in problem["what"], problem
        set_clock(0)
        operator("cluster", "health", "--wait", WAIT_SECONDS)
