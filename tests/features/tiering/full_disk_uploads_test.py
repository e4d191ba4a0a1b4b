# SPDX-License-Identifier: Apache-2.0
"""Uploads free a full disk: after an outage of the store, and for a topic that is tiered only then."""
import contextlib
import shutil

import pytest
from tiered_topics import TieredTopic, use_store

from command_line import Cli
from small_disks import cluster_on_small_disks
from waiting import wait_until
from wire import STORAGE_ERROR, Client, record_batch

pytestmark = pytest.mark.seconds(40)

DISK_BYTES = 24 << 20
DEFAULT_PARTITIONS = {"rlmm.config.remote.log.metadata.topic.num.partitions": 50}


def long(*values):
    return pytest.param(*values, marks=pytest.mark.long)


class Writer:
    """Writes to the current leader, which changes as the disks fill, and remembers what was acknowledged."""

    def __init__(self, cluster, *configs):
        self.topic = TieredTopic(cluster, Cli(cluster.bootstrap), "internal.segment.bytes=1000000", *configs)
        self.topic.write(10)
        self.acknowledged = dict(enumerate(self.topic.values))

    def write(self, size, most=1_000):
        """Returns the first error code, or 0 after `most` records."""
        value = b"." * size
        batch = record_batch([value])
        with contextlib.closing(Client(self.topic.leader.bootstrap)) as client:
            for _ in range(most):
                code, offset = client.produce(self.topic.name, 0, batch)
                if code:
                    return code
                self.acknowledged[offset] = value
        return 0

    def fill_disks(self):
        """Ends with the smallest records, so that no allocated block has room left."""
        def are_full():
            codes = [self.write(size) for size in (100_000, 3_000, 10)]
            return codes[-1] == STORAGE_ERROR and all("is out of space" in node.log.read_text() for node in self.topic.cluster.nodes)
        wait_until(are_full, "a full disk on every node")

    def await_free_disks(self, disks, free_bytes):
        wait_until(lambda: all(shutil.disk_usage(disk.root).free > free_bytes for disk in disks), "free space on every disk")
        wait_until(lambda: self.write(100_000, most=1) == 0, "an accepted record")
        values = self.topic.cli("consume", self.topic.name, "--exit").encode().split()
        assert [offset for offset, value in self.acknowledged.items() if values[offset:offset + 1] != [value]] == []


def restart_all(cluster):
    cluster.kill()
    cluster.start()


@pytest.mark.parametrize(("size", "restarts"), [(1, False), (3, True), long(1, True), long(3, False)])
def test_uploads_resume_when_the_store_returns_to_full_disks(s3, size, restarts):
    s3.failure = (503, "SlowDown")
    with cluster_on_small_disks(size, DISK_BYTES) as (cluster, disks):
        use_store(cluster, s3.url, **DEFAULT_PARTITIONS)
        writer = Writer(cluster)
        writer.fill_disks()
        if restarts:
            restart_all(cluster)
        s3.failure = None
        writer.await_free_disks(disks, DISK_BYTES // 2)


@pytest.mark.parametrize(("size", "restarts", "has_reserve"), [
    (1, False, False), (3, False, True), long(1, False, True), long(1, True, True), long(3, True, True), long(3, False, False),
    long(1, True, False), long(3, True, False)])
def test_a_topic_is_tiered_for_the_first_time_to_free_full_disks(s3, size, restarts, has_reserve):
    with cluster_on_small_disks(size, DISK_BYTES) as (cluster, disks):
        use_store(cluster, s3.url, **DEFAULT_PARTITIONS)
        writer = Writer(cluster, "remote.storage.enable=false")
        writer.fill_disks()
        if not has_reserve:
            for disk in disks:
                disk.fill()
        if restarts:
            restart_all(cluster)
        assert "__remote_log_metadata" not in writer.topic.cli("topic", "list", "--internal")
        writer.topic.configure("remote.storage.enable=true")
        writer.await_free_disks(disks, DISK_BYTES // 3)


def test_a_node_that_starts_without_any_free_space_creates_the_metadata_topic(s3):
    with cluster_on_small_disks(1, DISK_BYTES) as (cluster, disks):
        use_store(cluster, s3.url, **DEFAULT_PARTITIONS)
        writer = Writer(cluster, "remote.storage.enable=false")
        writer.fill_disks()
        cluster.nodes[0].stop()
        disks[0].fill()
        cluster.start()
        writer.topic.configure("remote.storage.enable=true")
        writer.await_free_disks(disks, DISK_BYTES // 3)
