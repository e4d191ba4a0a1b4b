# SPDX-License-Identifier: Apache-2.0
"""A broker that may have missed a change of a topic's retention deletes no records by the old setting."""
import time

import pytest

from cairn_process import start_all
from command_line import Cli
from waiting import wait_until

RECORDS = "".join(f"{number}\n" for number in range(100))
WAITING = "retention and compaction wait until the active controller confirms"
pytestmark = [pytest.mark.seconds(20), pytest.mark.cluster(size=3, log_retention_check_interval_ms=100, log_initial_task_delay_ms=0)]


def deletions(node):
    return node.log.read_text().count("retention deleted segments: partition=orders-0")


def test_a_broker_without_a_quorum_deletes_nothing_until_it_has_one(cluster, cli):
    first, *others = cluster.nodes
    cli("topic", "create", "orders", "--assign", 1, "-c", "retention.ms=1")
    cli("produce", "orders", stdin="first\n")
    wait_until(lambda: deletions(first) == 1, "the first deletion")
    for node in others:
        node.kill()
    wait_until(lambda: "no_controller" in Cli(first.bootstrap).attempt("doctor").stdout, "the loss of the quorum")
    time.sleep(5)  # the time for which a confirmation is reused
    Cli(first.bootstrap)("produce", "orders", "--no-idempotence", stdin=RECORDS)
    wait_until(lambda: WAITING in first.log.read_text(), "the warning")
    assert Cli(first.bootstrap)("consume", "orders", "--exit") == RECORDS
    start_all(others)
    wait_until(lambda: deletions(first) > 1, "the second deletion")
