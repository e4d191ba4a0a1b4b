# SPDX-License-Identifier: Apache-2.0
"""Transactions that a producer leaves open, by raw requests of a client before TV2: one that its coordinator knows,
and one that none does, as brokers before KIP-890 could be left with."""
import struct
import time

from wire import ADD_PARTITIONS_TO_TXN, FIND_COORDINATOR, INIT_PRODUCER_ID, PRODUCE, Client, array, record_batch, string

TRANSACTIONAL = 0x10  # among a batch's attributes
PASSES = (14, 15, 16, 51)  # coordinators that load, are made or are busy
AN_HOUR_MS = 3_600_000


def repeat(ask, seconds=30):
    """Its answer (error code, ...) once the error is not one that passes."""
    deadline = time.monotonic() + seconds
    while (answer := ask())[0] in PASSES and time.monotonic() < deadline:
        time.sleep(0.05)
    return answer


class Producer:
    """On a cluster of one node, so that this one is every leader and coordinator."""

    def __init__(self, bootstrap):
        self.client = Client(bootstrap)

    def own(self, id_, timeout_ms=60_000):
        """The producer id and epoch of a transactional id."""
        def find():
            answer = self.client.call(FIND_COORDINATOR, 1, string(id_) + b"\1")
            return answer.number("i"), answer.number("h")

        def init():
            answer = self.client.call(INIT_PRODUCER_ID, 1, string(id_) + struct.pack(">i", timeout_ms))
            return answer.number("i"), answer.number("h"), answer.number("q"), answer.number("h")

        assert repeat(lambda: find()[1:])[0] == 0
        code, producer, epoch = repeat(lambda: init()[1:])
        assert code == 0, code
        return producer, epoch

    def add(self, id_, owner, topic, partition):
        def ask():
            wanted = array([string(topic) + array([struct.pack(">i", partition)])])
            answer = self.client.call(ADD_PARTITIONS_TO_TXN, 1, string(id_) + struct.pack(">qh", *owner) + wanted)
            answer.take(8), answer.string(), answer.take(8)
            return (answer.number("h"),)
        code, = repeat(ask)
        assert code == 0, code

    def write(self, id_, owner, topic, partition, values, age_ms=0):
        """The offset of the first value, in a batch that says it is so old."""
        first = int(time.time() * 1000) - age_ms
        batch = record_batch(values, first, (*owner, 0), TRANSACTIONAL)
        body = string(id_) + self.client.produce_body(topic, partition, batch)[2:]
        code, offset = self.client.produce_answer(self.client.call(PRODUCE, 3, body))
        assert code == 0, code
        return offset

    def leave_open(self, id_, topic, partition=0):
        """(producer id, epoch, offset) of a transaction that its coordinator knows."""
        owner = self.own(id_)
        self.add(id_, owner, topic, partition)
        return *owner, self.write(id_, owner, topic, partition, [b"open"])

    def leave_hanging(self, producer, topic, partition=0):
        """The offset of a transaction of an hour ago that no coordinator knows. The broker does not verify."""
        return self.write("forgotten", (producer, 0), topic, partition, [b"hangs"], AN_HOUR_MS)
