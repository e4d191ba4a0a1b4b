# SPDX-License-Identifier: Apache-2.0
"""Compressed batches are validated as by Kafka, and a large one does not block its shard."""
import gzip
import pathlib
import struct
import threading
import time

import pytest

from clusters import temporary_kafka
from transcripts import assert_same_as_kafka, kafka_transcript
from waiting import wait_until
from wire import GZIP, LIST_OFFSETS, PRODUCE, Client, array, crc32c, record_batch, string, varint

DAY_MS = 86_400_000


def record(delta, value=b"v", time_delta=0, key=None):
    body = b"\0" + varint(time_delta) + varint(delta) + (varint(-1) if key is None else varint(len(key)) + key)
    body += varint(len(value)) + value + varint(0)
    return varint(len(body)) + body


def batch_of(payload, count, first_timestamp=None, max_timestamp=None):
    batch = bytearray(record_batch([b""] * count, first_timestamp, attributes=GZIP, payload=payload))
    if max_timestamp is not None:
        struct.pack_into(">q", batch, 35, max_timestamp)
        struct.pack_into(">I", batch, 17, crc32c(batch[21:]))
    return bytes(batch)


def produce(client, topic, batch):
    """(error code, indexes of the rejected records) by Produce 8."""
    response = client.call(PRODUCE, 8, client.produce_body(topic, 0, batch))
    code, _ = client.produce_answer(response)
    response.take(16)
    return code, [(response.number("i"), response.string())[0] for _ in range(response.number("i"))]


def newest_record(client, topic):
    """(timestamp, offset) by ListOffsets 5, which looks up the first record of the last day."""
    wanted = array([string(topic) + array([struct.pack(">iiq", 0, -1, int(time.time() * 1000) - DAY_MS)])])
    response = client.call(LIST_OFFSETS, 5, struct.pack(">ib", -1, 0) + wanted)
    response.take(8), response.string(), response.take(8)
    assert response.number("h") == 0
    return response.number("q"), response.number("q")


def outcomes_of(node):
    now = int(time.time() * 1000)
    two = record(0) + record(1)
    aged = b"".join(record(i, time_delta=(9 - age) * DAY_MS) for i, age in enumerate((9, 0, 8)))
    cases = {
        "valid": batch_of(gzip.compress(two), 2),
        "compressed twice": batch_of(gzip.compress(gzip.compress(two)), 2),
        "fewer records than declared": batch_of(gzip.compress(two), 3),
        "more records than declared": batch_of(gzip.compress(two), 1),
        "the last record is cut": batch_of(gzip.compress(two[:-2]), 2),
        "all records in the future": batch_of(gzip.compress(two + record(2)), 3, now + DAY_MS),
        "one record in the future": batch_of(gzip.compress(record(0) + record(1, time_delta=DAY_MS)), 2),
        "maximum timestamp too low": batch_of(gzip.compress(aged), 3, now - 9 * DAY_MS, now - 8 * DAY_MS),
        "no key in a compacted topic": batch_of(gzip.compress(record(0, key=b"k") + record(1)), 2),
    }
    client, outcomes = Client(node.bootstrap), {}
    for number, (case, batch) in enumerate(cases.items()):
        topic = f"t{number}"
        assert client.create_topic(topic, cleanup_policy="compact" if "compacted" in case else "delete") == 0
        wait_until(lambda topic=topic: client.latest_offset(topic) == 0, "the leader")
        outcomes[case] = (*produce(client, topic, batch), [offset for offset, _ in client.read_all(topic)])
        if "too low" in case:
            timestamp, offset = newest_record(client, topic)
            outcomes[case] += (timestamp == now, offset)
    return outcomes


def test_compressed_batches_get_the_responses_of_kafka(node):
    def on_kafka():
        with temporary_kafka() as kafka:
            return outcomes_of(kafka)
    assert_same_as_kafka(outcomes_of(node), kafka_transcript("compressed_batches", on_kafka))


def test_offset_deltas_with_a_gap_are_renumbered(node):
    """Kafka 4.4.0 tries the same, and responds with UNKNOWN_SERVER_ERROR."""
    client = Client(node.bootstrap)
    assert client.create_topic("t") == 0
    wait_until(lambda: client.latest_offset("t") == 0, "the leader")
    assert produce(client, "t", batch_of(gzip.compress(record(0) + record(5)), 2)) == (0, [])
    assert [offset for offset, _ in client.read_all("t")] == [0, 1]


def cpu_ticks(node):
    return sum(map(int, pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().rpartition(")")[2].split()[11:13]))


@pytest.mark.cluster(cairn_data_shards=1)
def test_other_requests_are_served_while_a_large_batch_is_validated(node):
    """The batch expands to 800 MB. A blocked shard would serve no request between its arrival and its response.
    The node's CPU time measures the progress of the validation, so the speed of the machine does not matter."""
    client, other = Client(node.bootstrap), Client(node.bootstrap)
    assert client.create_topic("large") == 0 and client.create_topic("small") == 0
    wait_until(lambda: client.latest_offset("large") == 0 and client.latest_offset("small") == 0, "the leaders")
    value = bytes(40_000_000)
    packed = gzip.compress(value + varint(0))  # the end of each record is the same gzip member, which saves time
    batch = batch_of(b"".join(gzip.compress(record(i, value)[:-len(value) - 1]) + packed for i in range(20)), 20)
    began = cpu_ticks(node)
    client.send(PRODUCE, 3, client.produce_body("large", 0, batch))
    responses = []
    waiting = threading.Thread(target=lambda: responses.append(client.produce_answer(client.receive()[1])))
    waiting.start()
    served = []  # the node's CPU time before and after each request
    while waiting.is_alive():
        before = cpu_ticks(node) - began
        if other.latest_offset("large") == 0:
            served.append((before, cpu_ticks(node) - began))
        time.sleep(0.002)  # these requests must take little of that CPU time
    total = cpu_ticks(node) - began
    assert responses == [(0, 0)]
    assert any(total / 4 < before and after < 3 * total / 4 for before, after in served), (total, served[:5], served[-5:])
