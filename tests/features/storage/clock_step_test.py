# SPDX-License-Identifier: Apache-2.0
"""Retention after a step of a running node's wall clock, and what the diagnosis says about it."""
import json
import os
import struct

import pytest

from cairn_process import BUILD
from findings import ALONE, LONG_TIMEOUT, Operator, repeating
from small_disks import cluster_on_small_disks
from waiting import WAIT_SECONDS, wait_until

QUICK_RETENTION = {"log.retention.check.interval.ms": 200, "log.initial.task.delay.ms": 200, "log.segment.delete.delay.ms": 100}
A_DAY = 86_400

pytestmark = pytest.mark.cluster(start=False, **ALONE, **QUICK_RETENTION)


def start_with_clock(node):
    """Returns a function that sets the node's clock to so many seconds ahead of the true time."""
    node.directory.mkdir(parents=True, exist_ok=True)
    skew = node.directory / "skew"
    skew.write_bytes(bytes(8))
    node.start(environment={"LD_PRELOAD": str(BUILD / "tests/libcairn_clock_shim.so"), "CAIRN_CLOCK_SKEW": str(skew),
                            "ASAN_OPTIONS": "verify_asan_link_order=0:" + os.environ.get("ASAN_OPTIONS", "")})

    def set_clock(seconds):
        with open(skew, "r+b") as file:
            file.write(struct.pack("=q", seconds))
    return set_clock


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
