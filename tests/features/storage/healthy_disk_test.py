# SPDX-License-Identifier: Apache-2.0
"""A disk with room is not reported as full, and one that lacks only inodes is reported as that."""
import contextlib
import errno
import itertools
import random
import shutil

import pytest

from command_line import Cli
from findings import Operator
from small_disks import cluster_on_small_disks
from waiting import wait_for_records, wait_until
from wire import STORAGE_ERROR, Client, record_batch

pytestmark = [pytest.mark.staged, pytest.mark.seconds(20)]

PARTITIONS = 64


@pytest.mark.parametrize(("order", "kib"), [("in step", 512), pytest.param("random", 32, marks=pytest.mark.long)])
def test_logs_fill_a_small_disk_before_a_write_is_rejected(order, kib):
    size = 1 << 30
    with cluster_on_small_disks(1, size) as (cluster, (disk,)):
        node = cluster.start().nodes[0]
        client = Client(node.bootstrap)
        assert client.create_topic("t", PARTITIONS) == 0
        for partition in range(PARTITIONS):
            wait_until(lambda partition=partition: client.produce("t", partition, record_batch([b"x"]))[0] == 0, "a leader")
        batch, written, choices = record_batch([bytes(kib << 10)]), 0, random.Random(1)
        for count in itertools.count():
            if code := client.produce("t", count % PARTITIONS if order == "in step" else choices.randrange(PARTITIONS), batch)[0]:
                break
            written += len(batch)
            if count % PARTITIONS == 0:
                assert shutil.disk_usage(disk.root).used < written + size // 4, "the usage jumps ahead of the logs"
        print(f"the logs take {written / size:.1%} of the disk")
        assert code == STORAGE_ERROR and written > 0.89 * size, (code, written / size)


def use_up_inodes(folder):
    folder.mkdir()
    with contextlib.suppress(OSError):
        for number in itertools.count():
            (folder / str(number)).touch()
    with pytest.raises(OSError, match=str(errno.ENOSPC)):
        (folder / "one more").touch()


def test_a_disk_without_inodes_is_reported_as_that_once():
    with cluster_on_small_disks(1, "2g,nr_inodes=300") as (cluster, (disk,)):
        node = cluster.start().nodes[0]
        client = Client(node.bootstrap)
        assert client.create_topic("old") == 0 and client.create_topic("new", 8) == 0
        wait_until(lambda: client.produce("old", 0, record_batch([b"first"]))[0] == 0, "a leader")
        use_up_inodes(disk.root / ".other")
        for attempt in range(200):
            assert client.produce("new", attempt % 8, record_batch([b"x"]))[0] == STORAGE_ERROR
        assert client.produce("old", 0, record_batch([b"second"]))[0] == 0
        finding = Operator(node.bootstrap).expect("", "disk_full", "no free inodes", "df -i")
        assert "out of inodes" in finding["summary"] and "most of the disk" not in finding["cause"]
        assert "no inodes" in Cli(node.bootstrap)("cluster", "health", code=1)
        wait_until(lambda: "is out of inodes" in node.log.read_text(), "the line about the inodes")

        shutil.rmtree(disk.root / ".other")
        wait_for_records(lambda: client.produce("new", 0, record_batch([b"x"]))[0] == 0, "an accepted record")
        log = node.log.read_text()
        assert log.count("is out of inodes") == 1 and "is out of space" not in log and " error " not in log, log
