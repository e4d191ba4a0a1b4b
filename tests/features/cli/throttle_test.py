# SPDX-License-Identifier: Apache-2.0
"""A throttled `cairn cluster reassign --wait` leaves other reassignments as they are."""
import pytest

from waiting import WAIT_SECONDS, wait_until

pytestmark = [pytest.mark.seconds(15), pytest.mark.cluster(size=3, min_insync_replicas=1, broker_session_timeout_ms=90_000)]
THROTTLE = ("--throttle", "1KB")


@pytest.fixture
def topics(cli):
    for topic in ("slow", "empty"):
        cli("topic", "create", topic, "--assign", "1")


def move(cli, topic, broker, *options):
    return cli("cluster", "reassign", "--topic", topic, "--partition", 0, "--replicas", broker, *options)


def is_throttled(cli, *resource):
    return "throttled" in cli("config", "get", *resource)


def test_another_throttle_remains(cli, topics):
    cli("perf", "produce", "slow", "--records", 20_000, "--size", 1000)
    move(cli, "slow", 2, *THROTTLE)
    throttled = (("topic", "slow"), ("broker", 1), ("broker", 2))
    wait_until(lambda: all(is_throttled(cli, *resource) for resource in throttled), "the throttle")
    assert "remains in effect for other reassignments" in move(cli, "empty", 3, *THROTTLE, "--wait")
    wait_until(lambda: not is_throttled(cli, "topic", "empty"), "the removal of the finished throttle")
    assert all(is_throttled(cli, *resource) for resource in throttled)
    assert [entry["topic"] for entry in cli.json("cluster", "reassign", "--list")] == ["slow"]


def test_an_unthrottled_reassignment_gets_no_throttle(cluster, cli, topics):
    cluster.nodes[1].stop()
    move(cli, "slow", 2)
    assert "remains in effect" not in move(cli, "empty", 3, *THROTTLE, "--wait")
    for resource in (("topic", "empty"), ("topic", "slow"), ("broker", 1), ("broker", 3)):
        wait_until(lambda resource=resource: not is_throttled(cli, *resource), f"no throttle on {resource}")
    assert [entry["topic"] for entry in cli.json("cluster", "reassign", "--list")] == ["slow"]


def test_a_throttled_move_leaves_a_broker_that_is_down(cluster, cli):
    cli("topic", "create", "t", "--assign", "1,2")
    cluster.nodes[1].stop()
    move(cli, "t", "1,3", *THROTTLE, "--wait")
    assert not cli.json("cluster", "reassign", "--list")


def test_the_rates_are_removed_although_the_topic_was_deleted(cli, topics):
    cli("perf", "produce", "slow", "--records", 20_000, "--size", 1000)
    with cli.in_background("cluster", "reassign", "--topic", "slow", "--partition", 0, "--replicas", 2, *THROTTLE, "--wait") as waiting:
        wait_until(lambda: cli.json("cluster", "reassign", "--list"), "the move")
        cli("topic", "delete", "slow")
        waiting.wait(WAIT_SECONDS)
    wait_until(lambda: not is_throttled(cli, "broker", 1), "the removal of the rate")
