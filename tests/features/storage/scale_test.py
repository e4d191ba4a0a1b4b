# SPDX-License-Identifier: Apache-2.0
"""Many partitions on one node: open files and threads do not grow with their number, and each record of many
written ones is there after every restart. bench/sections/startup.py measures what they cost."""
import os
import resource
import socket
import struct

import pytest

from log_files import check_with_kafka
from waiting import WAIT_SECONDS, wait_for_records, wait_until
from wire import CREATE_TOPICS, NOT_LEADER_OR_FOLLOWER, PRODUCE, REQUEST_TIMEOUT_MS, Client, array, data, record_batch, records, string

PER_TOPIC = 1_000
WRITTEN = 2_000  # partitions that get a record each

pytestmark = [pytest.mark.staged, pytest.mark.seconds(20)]


def descriptors(node):
    return len(os.listdir(f"/proc/{node.process.pid}/fd"))


def create_topics(client, names, partitions):
    """[(name, error code)] by one CreateTopics 2."""
    body = struct.pack(">i", len(names))
    for name in names:
        body += string(name) + struct.pack(">ihii", partitions, 1, 0, 0)
    answer = client.call(CREATE_TOPICS, 2, body + struct.pack(">ib", REQUEST_TIMEOUT_MS, 0))
    answer.take(4)
    results = []
    for _ in range(answer.number("i")):
        name, code = answer.string(), answer.number("h")
        answer.string()
        results.append((name, code))
    return results


def create(node, partitions):
    client = Client(node.bootstrap)
    names = [f"scale-{index:06}" for index in range(partitions // PER_TOPIC)]
    for name in names:
        assert create_topics(client, [name], PER_TOPIC) == [(name, 0)]
    wait_until(lambda: client.latest_offset(names[-1], PER_TOPIC - 1) == 0, "a leader for the last partition")
    client.close()


def written():
    """(topic, partition, its first record)"""
    return [(f"scale-{index // PER_TOPIC:06}", index % PER_TOPIC, b"record %d" % index) for index in range(WRITTEN)]


def write_to_each(node):
    """A request for a topic."""
    client = Client(node.bootstrap)
    topics = {}
    for topic, partition, value in written():
        topics.setdefault(topic, []).append(struct.pack(">i", partition) + data(record_batch([value])))
    for topic, batches in topics.items():
        request = string(None) + struct.pack(">hi", 1, REQUEST_TIMEOUT_MS) + array([string(topic) + array(batches)])
        answer = client.call(PRODUCE, 3, request)
        answer.take(4), answer.string()
        for _, code, offset, _ in struct.iter_unpack(">ihqq", answer.take(22 * answer.number("i"))):
            assert (code, offset) == (0, 0), f"{topic}: error {code}, offset {offset}"
    client.close()


def first_record(client, topic, partition):
    def fetch():
        code, _, found = client.fetch(topic, partition, 0)
        assert code in (0, NOT_LEADER_OR_FOLLOWER), f"{topic}-{partition}: error {code}"
        return found
    return next(records(wait_for_records(fetch, f"a fetch from {topic}-{partition}")))


def restart(node, partitions):
    """Every record is there; the first, a middle and the last topic take another."""
    node.start()
    client = Client(node.bootstrap)
    for topic, partition, value in written():
        assert first_record(client, topic, partition) == (0, None, value), f"{topic}-{partition}"
    last = partitions // PER_TOPIC - 1
    for index in sorted({0, last // 2, last}):
        name = f"scale-{index:06}"
        wait_for_records(lambda: client.produce(name, PER_TOPIC - 1, record_batch([b"one"]))[0] == 0, f"a produce to {name}")
    client.close()


def assert_idle_partitions_hold_nothing(node, empty_descriptors, used=0):
    """Of partitions in use a file each stays open."""
    assert descriptors(node) - empty_descriptors < used + 50, "open files grow with the partitions"
    assert len(os.listdir(f"/proc/{node.process.pid}/task")) < 50, "threads grow with the partitions"


def hold_connections(node, count):
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    count = min(count, hard - 200)
    sockets = []
    host, port = node.bootstrap.split(":")
    request = struct.pack(">ihhih", 10, 18, 0, 7, -1)  # ApiVersions 0
    try:
        for index in range(count):
            # Other source addresses: one has no more than its ephemeral ports.
            held = socket.socket()
            held.bind((f"127.0.0.{2 + index // 10_000}", 0))
            held.connect((host, int(port)))
            sockets.append(held)
        for held in sockets:
            held.sendall(request)
        for held in sockets:
            held.settimeout(WAIT_SECONDS)
            assert held.recv(4096), "a connection was closed"
    finally:
        for held in sockets:
            held.close()


@pytest.mark.cluster(log_segment_bytes=1 << 20)
@pytest.mark.parametrize("partitions, connections", [(20_000, 500), pytest.param(100_000, 15_000, marks=pytest.mark.long)])
def test_many_partitions_and_connections(node, partitions, connections):
    empty_descriptors = descriptors(node)
    create(node, partitions)
    assert_idle_partitions_hold_nothing(node, empty_descriptors)

    # What was acknowledged is there after kill -9, and after a clean stop.
    write_to_each(node)
    node.kill()
    restart(node, partitions)
    node.stop()
    data_directory = node.directory / "data"
    check_with_kafka(data_directory / "__cluster_metadata-0", *data_directory.glob(f"*-{PER_TOPIC - 1}"))
    restart(node, partitions)
    assert_idle_partitions_hold_nothing(node, empty_descriptors, used=WRITTEN)
    hold_connections(node, connections)
