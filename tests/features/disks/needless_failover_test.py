# SPDX-License-Identifier: Apache-2.0
"""Disk faults that no failover can improve, or that end before one is needed, change no leader and no ISR."""
import contextlib
import time

import pytest

from disk_cluster import EXT4, XFS, await_writes, disk_cluster, long

# Each fault lasts longer than Cairn needs to act on it when only one disk of three has it.
SHORT_HANG, LONG_HANG, SLOW_PERIOD = 1.5, 6, 15
FULL_FORM = [long(EXT4, 3), long(XFS, 3)]  # the storage, and a factor for the duration
AFTERWARDS = 20  # records per partition, which take a second

pytestmark = [pytest.mark.staged, pytest.mark.seconds(50)]


def partition_changes(cluster):
    return max(node.partition_changes() for node in cluster.nodes)


@contextlib.contextmanager
def without_changes(cluster):
    """Every change of a leader, a leader epoch or an ISR is a record in the metadata log."""
    with cluster.producing() as producer:
        changes = partition_changes(cluster)
        yield
        await_writes(producer, AFTERWARDS)
        assert partition_changes(cluster) == changes, "a leader or an ISR changed"
        cluster.check_acknowledged(producer)


def hang(nodes, seconds):
    for node in nodes:
        node.disk.hang()
    time.sleep(seconds)
    for node in nodes:
        node.disk.recover()


def slow_down(nodes, seconds):
    for node in nodes:
        node.disk.delay_flushes(0.3)
    time.sleep(seconds)
    for node in nodes:
        node.disk.recover()


@pytest.mark.parametrize("storage", [EXT4, long(XFS)])
def test_a_short_hang(storage):
    with disk_cluster(storage) as cluster:
        cluster.create()
        with without_changes(cluster):
            hang([cluster.plain_broker()], SHORT_HANG)
            hang([cluster.active()], SHORT_HANG)


@pytest.mark.parametrize(("storage", "factor"), [(EXT4, 1), *FULL_FORM])
def test_equally_slow_disks(storage, factor):
    with disk_cluster(storage) as cluster:
        cluster.create()
        with without_changes(cluster):
            slow_down(cluster.nodes, factor * SLOW_PERIOD)


@pytest.mark.parametrize(("storage", "factor"), [(XFS, 1), *FULL_FORM])
def test_all_disks_hang_together(storage, factor):
    with disk_cluster(storage) as cluster:
        cluster.create()
        with without_changes(cluster):
            hang(cluster.nodes, factor * LONG_HANG)


@pytest.mark.parametrize(("size", "storage", "fault", "seconds"), [
    (3, EXT4, hang, LONG_HANG), *(long(size, XFS, hang, 3 * LONG_HANG) for size in (1, 3)),
    *(long(size, EXT4, slow_down, 3 * SLOW_PERIOD) for size in (1, 3))])
def test_a_single_replica_in_a_cluster_or_on_a_single_node(size, storage, fault, seconds):
    with disk_cluster(storage, size) as cluster:
        victim = cluster.plain_broker() if size > 1 else cluster.nodes[0]
        cluster.create(places=[[victim.id]] * 6, min_insync_replicas=1)
        with without_changes(cluster):
            fault([victim], seconds)
