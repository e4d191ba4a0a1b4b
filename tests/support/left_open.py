# SPDX-License-Identifier: Apache-2.0
"""Leaves transactions open, with the raw requests of a client that predates transaction.version 2. An open transaction is
known to its coordinator. A hanging one is known to none, as could happen before KIP-890."""
import struct
import time

from waiting import WAIT_SECONDS, wait_until
from wire import ADD_PARTITIONS_TO_TXN, FIND_COORDINATOR, INIT_PRODUCER_ID, PRODUCE, Client, array, record_batch, string

TRANSACTIONAL = 0x10  # among a batch's attributes
RETRIABLE = (14, 15, 16, 51)  # the coordinator is loading, unavailable, elsewhere or busy
AN_HOUR_MS = 3_600_000
LONGEST_TIMEOUT_MS = 900_000  # the default of transaction.max.timeout.ms, so that no transaction expires during a test


def repeat(request, seconds=WAIT_SECONDS):
    """The first response (error code, ...) without a retriable error."""
    return wait_until(lambda: (response := request())[0] not in RETRIABLE and response, "a response of the coordinator", seconds)


class Producer:
    """For a cluster of one node, which is every leader and coordinator."""

    def __init__(self, bootstrap):
        self.client = Client(bootstrap)

    def own(self, id_, timeout_ms=LONGEST_TIMEOUT_MS):
        """Initializes a transactional ID, and returns its producer ID and epoch."""
        def find():
            response = self.client.call(FIND_COORDINATOR, 1, string(id_) + b"\1")
            return response.number("i"), response.number("h")

        def init():
            response = self.client.call(INIT_PRODUCER_ID, 1, string(id_) + struct.pack(">i", timeout_ms))
            return response.number("i"), response.number("h"), response.number("q"), response.number("h")

        assert repeat(lambda: find()[1:])[0] == 0
        code, producer, epoch = repeat(lambda: init()[1:])
        assert code == 0, code
        return producer, epoch

    def add(self, id_, owner, topic, partition):
        def request():
            wanted = array([string(topic) + array([struct.pack(">i", partition)])])
            response = self.client.call(ADD_PARTITIONS_TO_TXN, 1, string(id_) + struct.pack(">qh", *owner) + wanted)
            response.take(8), response.string(), response.take(8)
            return (response.number("h"),)
        code, = repeat(request)
        assert code == 0, code

    def write(self, id_, owner, topic, partition, values, age_ms=0, keys=None):
        """The offset of the first value. The batch's timestamp is `age_ms` in the past."""
        first = int(time.time() * 1000) - age_ms
        batch = record_batch(values, first, (*owner, 0), TRANSACTIONAL, keys)
        body = string(id_) + self.client.produce_body(topic, partition, batch)[2:]
        code, offset = self.client.produce_answer(self.client.call(PRODUCE, 3, body))
        assert code == 0, code
        return offset

    def leave_open(self, id_, topic, partition=0, timeout_ms=LONGEST_TIMEOUT_MS):
        """(producer ID, epoch, offset) of a transaction that its coordinator knows."""
        owner = self.own(id_, timeout_ms)
        self.add(id_, owner, topic, partition)
        return *owner, self.write(id_, owner, topic, partition, [b"open"])

    def leave_hanging(self, producer, topic, partition=0):
        """The offset of an hour-old transaction that no coordinator knows. Partition verification must be disabled."""
        return self.write("forgotten", (producer, 0), topic, partition, [b"hangs"], AN_HOUR_MS)
