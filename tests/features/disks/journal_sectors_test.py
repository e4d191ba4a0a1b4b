# SPDX-License-Identifier: Apache-2.0
"""Zeroed, garbage and unreadable sectors in the journal of a single node, after a power loss. Every intact record is replayed, the
file is kept, and the loss is reported. On Btrfs, a power loss leaves no such sectors."""
import contextlib
import fcntl
import itertools
import os
import random
import struct

import pytest

from cairn_process import run
from disk_cluster import BTRFS, EXT4, PLAIN, XFS, await_writes, disk_cluster, long
from fault_shim import WRITE
from waiting import wait_until
from wire import Client, record_batch

SECTOR, BLOCK, FIRST_EXTENT = 512, 4096, 8192
FS_IOC_GETFLAGS, FS_NOCOW_FL = 0x80086601, 0x00800000
RECORDS = 30

pytestmark = pytest.mark.seconds(30)


@contextlib.contextmanager
def single_node(storage):
    """No periodic checkpoint flushes the segments."""
    with disk_cluster(storage, size=1, cairn_data_shards=1, log_initial_task_delay_ms=600_000) as cluster:
        yield cluster, cluster.nodes[0]


def journal_of(node):
    return node.root / "cairn-journal-0"


def begin_journal(cluster, node):
    """The journal's first record has the last value of the topic `first`. Returns all of its values."""
    for topic in ("first", "second"):
        cluster.create(topic, 1)
    cluster.write_values(["flushed"], topic="second")
    values, numbers = [], itertools.count()

    def is_journaled():
        values.append(f"first-{next(numbers):05}")
        cluster.write_values(values[-1:], topic="first")
        return journal_of(node).exists() and values[-1].encode() in journal_of(node).read_bytes()
    wait_until(is_journaled, "the first record of the journal")
    return values


def is_confirmed(node, last_value):
    """Whether the header of the idle journal states that the record with this value is durable."""
    content = journal_of(node).read_bytes()
    record = content.index(last_value.encode()) // BLOCK * BLOCK
    return content[BLOCK + 41:BLOCK + 48] == content[record + 17:record + 24]


def write_and_lose_power(cluster, node):
    """The journal has one record of `first`, then those of `second`, and then one more of `first`. Returns the values by topic."""
    first = [*begin_journal(cluster, node), "first-last"]
    second = [f"second-{number:05}" for number in range(RECORDS)]
    flushed = {path: path.stat().st_size for topic in ("first", "second") for path in node.segments(topic=topic)}
    flushed[node.segments(topic="first")[0]] -= len(record_batch([first[-2].encode()]))
    cluster.write_values(second, topic="second")
    cluster.write_values(first[-1:], topic="first")
    wait_until(lambda: is_confirmed(node, first[-1]), "the confirmation of the last record")
    cluster.lose_power([node])
    for path, size in flushed.items():  # the kernel may have written more by itself
        os.truncate(path, size)
    return first, ["flushed", *second]


def corrupt(node, fault, offset):
    if fault == "unreadable":
        node.disk.break_sector(journal_of(node), offset)
        return
    with open(journal_of(node), "r+b") as file:
        file.seek(offset)
        file.write(bytes(SECTOR) if fault == "zeroed" else random.randbytes(SECTOR))


def values_of(node, topic):
    with contextlib.closing(Client(node.bootstrap)) as client:
        return [value.decode() for _, value in client.read_all(topic)]


def expect_report(cluster, node):
    assert (node.root / "cairn-journal-0.damaged").exists()
    wait_until(lambda: "replica_lost_records" in cluster.cli.attempt("doctor", "--json").stdout, "a finding about lost records")


LAST_RECORD = FIRST_EXTENT + (RECORDS + 1) * BLOCK
# The offsets of the bad sectors, and how many values the topic `first` loses.
PLACES = {"first record": ([FIRST_EXTENT], 2), "last record": ([LAST_RECORD], 1), "headers": ([0, BLOCK], 0),
          "everywhere": ([0, BLOCK, FIRST_EXTENT, LAST_RECORD, LAST_RECORD + 9 * BLOCK], 2), "unused": ([LAST_RECORD + 9 * BLOCK], 0)}


@pytest.mark.parametrize(("storage", "fault", "place"), [
    (PLAIN, "zeroed", "first record"), (PLAIN, "zeroed", "last record"), (PLAIN, "garbage", "everywhere"),
    (EXT4, "unreadable", "first record"), long(PLAIN, "zeroed", "headers"), long(PLAIN, "garbage", "first record"),
    *(long(XFS, "unreadable", place) for place in PLACES)])
def test_a_start_replays_every_intact_record(storage, fault, place):
    offsets, lost = PLACES[place]
    with single_node(storage) as (cluster, node):
        first, second = write_and_lose_power(cluster, node)
        for offset in offsets:
            corrupt(node, fault, offset)
        cluster.restart([node])
        assert values_of(node, "second") == second
        assert values_of(node, "first") == first[:len(first) - lost]
        assert "the journal is corrupt" in node.log_tail(1000)
        expect_report(cluster, node)
        cluster.write_values(["later"], topic="first")


@pytest.mark.parametrize(("storage", "fault"), [(EXT4, "unreadable"), long(PLAIN, "zeroed")])
def test_a_repair_replays_every_intact_record_and_marks_the_loss(storage, fault):
    with single_node(storage) as (cluster, node):
        first, second = write_and_lose_power(cluster, node)
        corrupt(node, fault, FIRST_EXTENT)
        assert cluster.cli.attempt("log", "verify", node.root).returncode == 1
        assert "journal kept as .damaged" in cluster.cli("log", "repair", "--batches-only", node.root)
        cluster.restart([node])
        assert values_of(node, "second") == second
        assert values_of(node, "first") == first[:-2] + first[-1:]
        expect_report(cluster, node)


def test_a_failed_write_names_the_journal():
    with single_node(PLAIN) as (cluster, node):
        begin_journal(cluster, node)
        node.disk.shim.fail(WRITE, only="cairn-journal")
        with contextlib.suppress(OSError, AssertionError), contextlib.closing(Client(node.bootstrap)) as client:
            client.produce("first", 0, record_batch([b"fails"]))
        wait_until(lambda: f"operation=write path={journal_of(node)} " in node.log_tail(1000), "the error")
        node.kill()


@pytest.mark.parametrize("is_compressed", [False, long(True)])
def test_a_journal_on_btrfs_is_not_copied_on_write(is_compressed):
    with single_node(BTRFS) as (cluster, node):
        if is_compressed:
            run("chattr", "+c", node.root)
        begin_journal(cluster, node)
        with open(journal_of(node), "rb") as file:
            assert struct.unpack_from("i", fcntl.ioctl(file, FS_IOC_GETFLAGS, bytes(8)))[0] & FS_NOCOW_FL


@pytest.mark.long
@pytest.mark.seconds(120)
def test_power_losses_on_btrfs_leave_the_journal_intact():
    with disk_cluster(BTRFS, size=1) as cluster:
        [node] = cluster.nodes
        cluster.create()
        with cluster.producing() as producer:
            for _ in range(12):
                node.disk.delay_flushes(0.004)  # the journal's writes overlap
                await_writes(producer, count=150)
                cluster.lose_power([node])
                cluster.restart([node])
            cluster.check_acknowledged(producer)
        assert not list(node.root.glob("cairn-journal-*.damaged*"))
