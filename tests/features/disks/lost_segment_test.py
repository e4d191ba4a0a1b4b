# SPDX-License-Identifier: Apache-2.0
"""A replica gets a lost segment back, although the gap looks like retention or compaction."""
import contextlib
from pathlib import Path

import pytest

from disk_cluster import TOPIC, DiskCluster, DiskNode, disk_cluster
from findings import Operator
from replica_placement import STABLE_LEADERS
from transaction_wire import stable_offset
from waiting import wait_for_records, wait_until
from wire import Client, record_batch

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


def test_a_coordinator_does_not_load_past_a_segment_that_has_vanished() -> None:
    offsets = "__consumer_offsets"
    # The cleaner may open the segment after the restart. The coordinator could then still read it after its removal.
    with disk_cluster(cairn_journal_max_bytes=0, log_cleaner_enable="false", **STABLE_LEADERS) as cluster:
        victim = fill(cluster, "delete")
        cluster.create(offsets, places=cluster.places[TOPIC], cleanup_policy="compact", min_compaction_lag_ms=3_600_000,
                       segment_index_bytes=24, index_interval_bytes=1)
        for group, offset in [("billing", 1), *[("other", 2)] * 4, ("billing", 20), *[("other", 2)] * 4]:
            cluster.cli("group", "reset", group, "--topic", TOPIC, "--to", offset)
        victim.stop()
        victim.start()
        cluster.await_in_sync(offsets)
        last_commit = [segment for segment in victim.segments(0, offsets) if b"billing" in segment.read_bytes()][-1]
        assert last_commit not in (victim.segments(0, offsets)[0], victim.segments(0, offsets)[-1])
        remove(last_commit)
        wait_until(lambda: cluster.cli.attempt("cluster", "elect", "preferred", "--topic", offsets).returncode == 0, "an election")
        wait_until(lambda: "a segment is missing" in victim.log.read_text(), "the coordinator's read")

        def committed():
            for node in cluster.nodes:
                with contextlib.closing(Client(node.bootstrap)) as client:
                    if (response := stable_offset(client, "billing", TOPIC))[0] == 0:
                        return response
            return None
        assert wait_until(committed, "a coordinator") == (0, 20)


@pytest.mark.parametrize(("lost", "code"),
                         [("00000000000000000000.log", "replica_lost_records"), ("partition.metadata", "partition_offline")])
def test_the_diagnosis_shows_what_an_only_copy_lacked_at_its_start(lost: str, code: str) -> None:
    with disk_cluster(size=1) as cluster:
        node, = cluster.nodes
        cluster.create(partitions=1, segment_index_bytes=40, index_interval_bytes=1)
        cluster.write_values(VALUES)
        node.stop()
        remove(node.root / f"{TOPIC}-0" / lost)
        node.start()
        Operator(cluster.bootstrap).expect(f"topic {TOPIC}", code)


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
