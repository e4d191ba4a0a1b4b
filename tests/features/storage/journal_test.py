# SPDX-License-Identifier: Apache-2.0
"""The write-ahead journal of a real node. After a power loss, acknowledged records are only in the journal: a start
with another number of shards restores them, and so does `cairn log repair`. A clean stop leaves no journal, and
cairn.journal.max.bytes=0 disables it."""
import subprocess

import pytest

import wire
from cairn_process import CAIRN
from fault_shim import SHIM, FaultyDisk, preloaded
from waiting import WAIT_SECONDS, wait_until

PARTITIONS, RECORDS = 6, 150
VALUES = [b"record %d" % number for number in range(RECORDS)]

pytestmark = pytest.mark.cluster(start=False, cairn_data_shards=3, log_initial_task_delay_ms=600_000)


@pytest.fixture
def disk(node):
    return FaultyDisk(SHIM, node.directory)


def journals(disk):
    return sorted(disk.root.glob("cairn-journal-*"))


def log_tool(*arguments, code=0):
    done = subprocess.run([CAIRN, "log", *arguments], capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout


def fill(node, topic):
    client = wire.Client(node.bootstrap)
    assert client.create_topic(topic, PARTITIONS) == 0
    for value in VALUES:
        for partition in range(PARTITIONS):
            assert client.produce(topic, partition, wire.record_batch([value]))[0] == 0
    client.close()


def check(node, topic):
    client = wire.Client(node.bootstrap)
    for partition in range(PARTITIONS):
        assert client.read_all(topic, partition) == list(enumerate(VALUES)), (topic, partition)
    client.close()


def segment_bytes(disk, topic):
    return sum(segment.stat().st_size for segment in disk.root.glob(f"{topic}-*/*.log"))


def fill_and_lose_power(node, disk, topic):
    """Returns the size of the segments before the power loss."""
    node.start(environment=preloaded(disk))
    fill(node, topic)
    node.kill()
    written = segment_bytes(disk, topic)
    disk.lose_power()
    return written


@pytest.mark.promise
@pytest.mark.tsan
def test_replay_by_a_start(node, disk):
    written = fill_and_lose_power(node, disk, "started")
    assert journals(disk) and segment_bytes(disk, "started") < written
    node.settings["cairn.data.shards"] = 2
    node.start()
    check(node, "started")
    node.stop()
    assert not journals(disk)


def test_replay_by_the_tool(node, disk):
    written = fill_and_lose_power(node, disk, "repaired")
    assert "batches that are missing from their segments" in log_tool("verify", disk.root)
    log_tool("repair", "--dry-run", disk.root)
    assert journals(disk) and segment_bytes(disk, "repaired") < written
    assert "batches restored from the journal" in log_tool("repair", disk.root)
    assert not journals(disk) and segment_bytes(disk, "repaired") == written
    node.start()
    check(node, "repaired")
    node.stop()


def test_verify_accepts_a_checkpoint_only_as_far_as_the_journal_reaches(node, disk):
    fill_and_lose_power(node, disk, "verified")
    # The node writes this file every 5 s, also for records that only the journal holds durably.
    checkpoint = disk.root / "replication-offset-checkpoint"
    for path in (disk.root, disk.root / "verified-0"):
        checkpoint.write_text(f"0\n1\nverified 0 {RECORDS}\n")
        assert "DAMAGED" not in log_tool("verify", path)
        checkpoint.write_text(f"0\n1\nverified 0 {RECORDS + 1}\n")
        assert f"offset {RECORDS + 1}" in log_tool("verify", path, code=1)


def test_doctor_reports_a_corrupt_journal_of_a_single_node(node, disk, cli):
    fill_and_lose_power(node, disk, "corrupt")
    [journal] = journals(disk)
    journal.write_bytes(journal.read_bytes().replace(VALUES[-10], b"?" * len(VALUES[-10])))
    node.start()
    wait_until(lambda: "replica_lost_records" in cli.attempt("doctor", "--json").stdout, "a finding about lost records")
    node.stop()


def test_without_a_journal(node, disk):
    node.settings["cairn.journal.max.bytes"] = 0
    written = fill_and_lose_power(node, disk, "direct")
    assert not journals(disk) and segment_bytes(disk, "direct") == written
