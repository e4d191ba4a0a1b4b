# SPDX-License-Identifier: Apache-2.0
"""A replica gets a lost segment back, although the gap looks like retention or compaction."""
from pathlib import Path

import pytest

from disk_cluster import TOPIC, DiskCluster, DiskNode, disk_cluster
from replica_placement import STABLE_LEADERS
from waiting import wait_for_records, wait_until
from wire import record_batch

pytestmark = pytest.mark.seconds(15)

VALUES = [f"value-{number}" for number in range(30)]


def fill(cluster: DiskCluster, policy: str, **settings) -> DiskNode:
    """Writes several segments of distinct keys, and returns the preferred leader."""
    victim = cluster.plain_broker()
    cluster.create(places=[[node.id for node in (victim, *cluster.others(victim))]],
                   segment_index_bytes=40, index_interval_bytes=1, cleanup_policy=policy, min_compaction_lag_ms=3_600_000, **settings)
    cluster.write([record_batch([value.encode()], keys=[value.encode()]) for value in VALUES])
    wait_for_records(lambda: len(victim.batches()) == len(VALUES), "the replication")
    assert len(victim.segments()) > 3
    return victim


def expect_repair(cluster: DiskCluster, victim: DiskNode) -> None:
    wait_for_records(lambda: len(victim.batches()) == len(VALUES), "the repair")
    cluster.elect_preferred_leaders()
    assert cluster.cli("consume", TOPIC, "--exit").split() == VALUES
    assert not list(victim.root.glob(f"{TOPIC}-0/*.missing"))


def empty(segment: Path) -> None:
    segment.write_bytes(b"")


def remove(segment: Path) -> None:
    segment.unlink()


def remove_all_files(segment: Path) -> None:
    for file in segment.parent.glob(f"{segment.stem}.*"):
        file.unlink()


@pytest.mark.parametrize("lose", [empty, remove, remove_all_files])
def test_a_compacted_replica_gets_a_lost_segment_back(lose) -> None:
    with disk_cluster(**STABLE_LEADERS) as cluster:
        victim = fill(cluster, "compact")
        victim.stop()
        lose(victim.segments()[1])
        victim.start()
        expect_repair(cluster, victim)


@pytest.mark.parametrize("lose", [remove, remove_all_files])
def test_a_killed_replica_gets_its_first_segment_back(lose) -> None:
    with disk_cluster(cairn_journal_max_bytes=0, **STABLE_LEADERS) as cluster:  # a replay would restore the segment
        victim = fill(cluster, "delete")
        victim.kill()
        lose(victim.segments()[0])
        victim.start()
        expect_repair(cluster, victim)


@pytest.mark.parametrize("policy", ["delete", "compact"])
def test_the_scrub_finds_a_segment_that_was_removed_from_a_running_broker(policy: str) -> None:
    with disk_cluster(cairn_log_scrub_interval_ms=500, cairn_journal_max_bytes=0, **STABLE_LEADERS) as cluster:
        victim = fill(cluster, policy)
        remove(victim.segments()[1])
        expect_repair(cluster, victim)


def inflate(segment: Path) -> None:
    with segment.open("r+b") as file:
        file.truncate(4 << 20)


@pytest.mark.parametrize("corrupt", [empty, inflate])
def test_one_wrong_file_size_expires_no_records(corrupt) -> None:
    with disk_cluster(log_retention_check_interval_ms=100, log_initial_task_delay_ms=0, **STABLE_LEADERS) as cluster:
        victim = fill(cluster, "delete", retention_bytes=1 << 20)
        cluster.cli("topic", "create", "expiring", "--assign", victim.id, "-c", "retention.ms=1")
        victim.stop()
        corrupt(victim.segments()[0])
        victim.start()
        for passes in (1, 2):  # the second deletion shows that a whole pass of retention has ended
            cluster.cli("produce", "expiring", stdin="one\n")
            wait_until(lambda passes=passes: victim.log.read_text().count("segments: partition=expiring-0") >= passes, "retention")
        if corrupt is empty:
            expect_repair(cluster, victim)
        cluster.elect_preferred_leaders()
        assert cluster.cli("consume", TOPIC, "--exit").split() == VALUES
