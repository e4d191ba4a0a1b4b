# SPDX-License-Identifier: Apache-2.0
"""Two of three nodes lose their disks, one after the other, each replaced as docs/RUNBOOK.md says. After each the
cluster has all three votes again, and whichever node fails then, the others go on."""
import shutil

import pytest

from command_line import Cli
from waiting import WAIT_SECONDS, TimedOut

RECORDS = "".join(f"{i}\n" for i in range(100))

# A bit less than by default, and so is the time for which a voter must have been silent.
pytestmark = [pytest.mark.cluster(size=3, controller_quorum_fetch_timeout_ms=1500), pytest.mark.seconds(20)]


def use(node, topic):
    cairn = Cli(node.bootstrap, "--timeout", WAIT_SECONDS)
    cairn("topic", "create", topic, "--partitions", "3")
    cairn("produce", topic, stdin=RECORDS)


def test_two_disks_are_replaced_in_turn(cluster):
    first, second, third = cluster.nodes
    use(first, "before")
    for lost, other in ((first, second), (second, third)):
        lost.kill()
        shutil.rmtree(lost.directory / "data")
        lost.start()
        cairn = Cli(other.bootstrap)
        health = cairn.attempt("cluster", "health", "--wait", WAIT_SECONDS, seconds=2 * WAIT_SECONDS)
        if health.returncode == 1:
            raise TimedOut(f"not healthy {WAIT_SECONDS} s after the replacement:\n{health.stdout}{health.stderr}")
        assert health.returncode == 0, health
        assert "voters 3  observers 0" in cairn("cluster", "quorum")
        use(lost, f"after-{lost.directory.name}")
    third.kill()
    Cli(first.bootstrap, "--timeout", WAIT_SECONDS)("topic", "create", "without-the-last-old-disk", "--replicas", "1")
    for topic in ("before", "after-1", "after-2"):
        assert len(Cli(second.bootstrap, "--timeout", WAIT_SECONDS)("consume", topic, "--exit").split()) == 100, topic
    third.start()
