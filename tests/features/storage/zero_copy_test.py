# SPDX-License-Identifier: Apache-2.0
"""Fetches that a real node sends with sendfile: a consumer gets the stored bytes, also if they leave the page cache
while it is slow, and never gets corrupt ones."""
import ctypes
import errno
import os
import pathlib
import struct
import time

import pytest

import wire
from needs import skip

BATCHES = 200
CORRUPT_MESSAGE = 2
EVERYTHING = 40 << 20  # more than socket buffers hold
RWF_NOWAIT = 8

pytestmark = [pytest.mark.cluster(shared=True, cairn_data_shards=3)]


def fill(node, topic, **settings):
    client = wire.Client(node.bootstrap)
    assert client.create_topic(topic, **settings) == 0
    batch = wire.record_batch([os.urandom(100_000)])
    for _ in range(BATCHES):
        assert client.produce(topic, 0, batch)[0] == 0
    client.close()
    return min((node.directory / "data" / f"{topic}-0").glob("*.log"))


def begin_fetch(node, topic, segment):
    """Returns once the node has begun a response from the file, which the client does not read yet.

    The node rightly copies the records if the kernel has evicted a page, or if the release of preallocated space has changed
    the file's modification time. The test controls neither, so it tries a few times."""
    client = wire.Client(node.bootstrap)
    # Written bytes are trusted for one second. After that, one fetch checksums them all, so that they are sent from the file.
    time.sleep(1.1)
    for _ in range(5):
        segment.read_bytes()
        assert client.fetch(topic, 0, 0, EVERYTHING)[0] == 0
        partition = struct.pack(">iqi", 0, 0, EVERYTHING)
        client.send(wire.FETCH, 4, struct.pack(">iiiib", -1, 100, 1, EVERYTHING, 0) +
                    wire.array([wire.string(topic) + wire.array([partition])]))
        size = struct.unpack(">i", client.read(4))[0]
        if times_open(node, segment) == 2:
            return client, size
        client.read(size)
    raise AssertionError("no response holds the file: the records were copied")


def times_open(node, segment):
    descriptors = pathlib.Path(f"/proc/{node.process.pid}/fd")
    return sum(os.path.realpath(each) == str(segment.resolve()) for each in descriptors.iterdir())


def flip(segment, position):
    with segment.open("r+b") as file:
        byte = os.pread(file.fileno(), 1, position)
        os.pwrite(file.fileno(), bytes([byte[0] ^ 1]), position)


def evict(segment):
    """Returns False if the file system keeps its files in memory."""
    with segment.open("rb") as file:
        os.fsync(file.fileno())
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        # os.preadv takes no flags in conda-forge's Python.
        byte, last = ctypes.c_char(), ctypes.c_int64(segment.stat().st_size - 1)
        iovec = (ctypes.c_size_t * 2)(ctypes.addressof(byte), 1)
        count = ctypes.CDLL(None, use_errno=True).preadv2(file.fileno(), iovec, 1, last, RWF_NOWAIT)
        return count < 0 and ctypes.get_errno() == errno.EAGAIN


def test_slow_consumer(node):
    segment = fill(node, "slow")
    stored = segment.read_bytes()
    client, size = begin_fetch(node, "slow", segment)
    evict(segment)
    assert client.read(size).endswith(stored)
    client.close()


def test_corrupt_in_flight(node):
    segment = fill(node, "in-flight")
    client, size = begin_fetch(node, "in-flight", segment)
    flip(segment, segment.stat().st_size - 3_000_000)
    if not evict(segment):
        client.close()
        skip("no eviction from the page cache")
    received = 0
    while piece := client.socket.recv(1 << 20):
        received += len(piece)
    assert received < size - 3_000_000, "corrupt records were sent"
    assert "the records of a fetch response are corrupt" in node.log.read_text()
    client = wire.Client(node.bootstrap)
    intact = client.fetch("in-flight", 0, 0, EVERYTHING)[-1]
    assert len(intact) < size - 3_000_000, "the next fetch got corrupt records"


def test_corrupt_rolled_segment(node):
    segment = fill(node, "rolled", segment_bytes=4 << 20)
    client = wire.Client(node.bootstrap)
    assert client.fetch("rolled", 0, 0)[0] == 0
    time.sleep(0.02)  # modification times have the precision of a clock tick
    flip(segment, 5_000)
    assert client.fetch("rolled", 0, 0)[0] == CORRUPT_MESSAGE
