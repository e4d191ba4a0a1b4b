# SPDX-License-Identifier: Apache-2.0
"""Raw requests of a transactional producer (transaction.version 2) and of consumers. Errors are returned, not retried."""
import struct

from left_open import LONGEST_TIMEOUT_MS, TRANSACTIONAL, Producer
from wire import (
    END_TXN,
    FETCH,
    FIND_COORDINATOR,
    LIST_OFFSETS,
    OFFSET_FETCH,
    PRODUCE,
    REQUEST_TIMEOUT_MS,
    TXN_OFFSET_COMMIT,
    WRITE_TXN_MARKERS,
    array,
    compact,
    compact_array,
    record_batch,
    string,
)

READ_UNCOMMITTED, READ_COMMITTED = 0, 1


def coordinator_of(client, name, kind):
    """(error code, node); `kind` is 0 for a group, 1 for a transactional ID."""
    response = client.call(FIND_COORDINATOR, 1, string(name) + bytes([kind]))
    _, code, _ = response.number("i"), response.number("h"), response.string()
    return code, response.number("i")


class Owner:
    """The producer of a transactional ID. It tracks its sequences, and adopts the epoch of each EndTxn response."""

    def __init__(self, bootstrap, id_, timeout_ms=LONGEST_TIMEOUT_MS):
        producer = Producer(bootstrap)
        self.id, self.client, self.sequences = id_, producer.client, {}
        self.producer, self.epoch = producer.own(id_, timeout_ms)

    def produce_body(self, topic, values, partition=0, timestamp=None, attributes=TRANSACTIONAL):
        sequence = self.sequences.get((topic, partition), 0)
        self.sequences[topic, partition] = sequence + len(values)
        batch = record_batch(values, timestamp, (self.producer, self.epoch, sequence), attributes)
        one = compact(topic) + compact_array([struct.pack(">i", partition) + compact(batch) + b"\0"]) + b"\0"
        return compact(self.id) + struct.pack(">hi", -1, REQUEST_TIMEOUT_MS) + compact_array([one]) + b"\0"

    @staticmethod
    def produce_answer(response):
        """(error code, base offset)"""
        response.uvarint(), response.compact(), response.uvarint(), response.take(4)
        return response.number("h"), response.number("q")

    def write(self, topic, *values, **how):
        return self.produce_answer(self.client.call(PRODUCE, 12, self.produce_body(topic, values, **how)))

    def end(self, commits):
        body = compact(self.id) + struct.pack(">qh?", self.producer, self.epoch, commits) + b"\0"
        response = self.client.call(END_TXN, 5, body)
        response.take(4)
        code = response.number("h")
        if code == 0:
            self.producer, self.epoch, self.sequences = response.number("q"), response.number("h"), {}
        return code

    def commit_offset(self, group, topic, offset):
        one = compact(topic) + compact_array([struct.pack(">iqi", 0, offset, -1) + b"\0\0"]) + b"\0"
        body = compact(self.id) + compact(group) + struct.pack(">qhi", self.producer, self.epoch, -1) + compact("") + b"\0"
        response = self.client.call(TXN_OFFSET_COMMIT, 5, body + compact_array([one]) + b"\0")
        response.take(4), response.uvarint(), response.compact(), response.uvarint(), response.take(4)
        return response.number("h")


def write_markers(client, markers):
    """Writes an abort marker for each (producer, epoch, topic), and returns the error codes."""
    each = [struct.pack(">qh?", producer, epoch, False) + compact_array([compact(topic) + compact_array([bytes(4)]) + b"\0"]) +
            struct.pack(">i", 0) + b"\0" for producer, epoch, topic in markers]
    response = client.call(WRITE_TXN_MARKERS, 1, compact_array(each) + b"\0")
    codes = []
    for _ in range(response.uvarint() - 1):
        response.take(8), response.uvarint(), response.compact(), response.uvarint(), response.take(4)
        codes.append(response.number("h"))
        response.take(3)
    return codes


def stable_offset(client, group, topic, require_stable=True):
    """(error code, offset) that a group has committed."""
    wanted = compact_array([compact(topic) + compact_array([bytes(4)]) + b"\0"])
    response = client.call(OFFSET_FETCH, 7, compact(group) + wanted + bytes([require_stable, 0]))
    response.take(4)
    if response.uvarint() == 1:
        return response.number("h"), -1
    response.compact(), response.uvarint(), response.take(4)
    offset, _, _ = response.number("q"), response.take(4), response.compact()
    return response.number("h"), offset


def send_fetch(client, topic, offset, isolation=READ_COMMITTED, wait_ms=0):
    wanted = array([string(topic) + array([struct.pack(">iqqi", 0, offset, -1, 1 << 20)])])
    client.send(FETCH, 6, struct.pack(">iiiib", -1, wait_ms, 1, 1 << 20, isolation) + wanted)


class Fetched:
    """The response to send_fetch(); `aborted` is None, or (producer, first offset) of each transaction."""

    def __init__(self, client):
        _, response = client.receive()
        response.take(8), response.string(), response.take(8)
        self.code, self.high_watermark, self.last_stable = response.number("h"), response.number("q"), response.number("q")
        response.take(8)
        count = response.number("i")
        self.aborted = None if count < 0 else [(response.number("q"), response.number("q")) for _ in range(count)]
        self.data = response.take(max(response.number("i"), 0))


def fetch(client, topic, offset, isolation=READ_COMMITTED):
    send_fetch(client, topic, offset, isolation)
    return Fetched(client)


def offset_at(client, topic, timestamp, isolation):
    wanted = array([string(topic) + array([struct.pack(">iq", 0, timestamp)])])
    response = client.call(LIST_OFFSETS, 2, struct.pack(">ib", -1, isolation) + wanted)
    response.take(8), response.string(), response.take(8)
    assert response.number("h") == 0
    response.take(8)
    return response.number("q")
