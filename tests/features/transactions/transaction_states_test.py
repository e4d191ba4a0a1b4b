# SPDX-License-Identifier: Apache-2.0
"""Each request to a transaction coordinator, with the current, previous and next epoch, in each state that a client can
observe and under both protocol versions, gets the same response from Cairn as from Kafka. COMPATIBILITY.md explains the
deliberate differences."""
import itertools
import struct

import pytest

from clusters import temporary_kafka
from group_wire import items, text
from left_open import Producer, repeat
from transcripts import assert_same_as_kafka, kafka_transcript
from waiting import wait_until
from wire import (
    ADD_OFFSETS_TO_TXN,
    ADD_PARTITIONS_TO_TXN,
    END_TXN,
    INIT_PRODUCER_ID,
    LIST_TRANSACTIONS,
    array,
    compact,
    compact_array,
    string,
)

TEN_MINUTES_MS = 600_000
SETTLED = {"empty": "Empty", "renewed": "Empty", "ongoing": "Ongoing", "renewed and ongoing": "Ongoing",
           "committed": "CompleteCommit", "aborted": "CompleteAbort", "timed out": "CompleteAbort"}
REQUESTS = ("init", "add partitions", "add offsets", "commit", "abort")
EPOCHS = {"previous": -1, "current": 0, "next": 1}
CASES = list(itertools.product((3, 5), SETTLED, REQUESTS, EPOCHS))
FENCED, INVALID_STATE = (90, None), (48, None)
DELIBERATE = {  # case: (Cairn's response, Kafka's)
    **{(version, "ongoing", "init", "next"): (FENCED, (0, 3)) for version in (3, 5)},
    **{(version, "renewed and ongoing", "init", "next"): (FENCED, (0, 4)) for version in (3, 5)},
    **{(5, state, "commit", "previous"): (FENCED, INVALID_STATE) for state in ("aborted", "timed out")}}
SETTINGS = {"transaction.abort.timed.out.transaction.cleanup.interval.ms": 200, "transaction.state.log.num.partitions": 1,
            "offsets.topic.num.partitions": 1}


class Transaction:
    """Responses are (error code, the epoch that the client receives)."""

    def __init__(self, producer, case):
        self.client, self.version, state = producer.client, case[0], case[1]
        self.id = " ".join(map(str, case))
        self.producer, self.epoch = producer.own(self.id, TEN_MINUTES_MS)
        self.timeout = 500 if state == "timed out" else TEN_MINUTES_MS
        self.take(self.init(self.epoch, known=False))  # so that there is a previous epoch
        if state.startswith("renewed"):
            self.take(self.init(self.epoch))
        if state not in ("empty", "renewed"):
            self.take(self.send("add partitions", self.epoch))
        if state in ("committed", "aborted"):
            self.take(self.send("commit" if state == "committed" else "abort", self.epoch))
        if state == "timed out":
            self.epoch += 1

    def take(self, response):
        assert response[0] == 0, (self.id, response)
        self.epoch = self.epoch if response[1] is None else response[1]

    def init(self, epoch, known=True):
        def once():
            owner = (self.producer, epoch) if known else (-1, -1)
            response = self.client.call(INIT_PRODUCER_ID, 4, compact(self.id) + struct.pack(">iqh", self.timeout, *owner) + b"\0")
            _, code, _, given = (response.number(kind) for kind in "ihqh")
            return code, given if code == 0 else None
        return repeat(once)

    def send(self, request, epoch):
        return self.init(epoch) if request == "init" else repeat(lambda: self.once(request, struct.pack(">qh", self.producer, epoch)))

    def once(self, request, owner):
        if request == "add partitions":
            response = self.client.call(ADD_PARTITIONS_TO_TXN, 2, string(self.id) + owner + array([string("t") + array([bytes(4)])]))
            response.take(8), response.string(), response.take(8)
            return response.number("h"), None
        if request == "add offsets":
            response = self.client.call(ADD_OFFSETS_TO_TXN, 2, string(self.id) + owner + string("group"))
        else:
            response = self.client.call(END_TXN, self.version, compact(self.id) + owner + bytes([request == "commit", 0]))
        _, code = response.number("i"), response.number("h")
        gives_epoch = code == 0 and request != "add offsets" and self.version == 5
        return code, (response.number("q"), response.number("h"))[1] if gives_epoch else None


def has_settled(client, transactions):
    """Whether the short timeouts have expired, and all markers are written."""
    response = client.call(LIST_TRANSACTIONS, 0, compact_array([]) + compact_array([]) + b"\0")
    response.take(7)
    states = dict(items(response, lambda: (text(response), response.take(8), text(response))[::2]))
    return all(states.get(one.id) == SETTLED[case[1]] for case, one in transactions.items())


def responses_of(node):
    producer = Producer(node.bootstrap)
    assert producer.client.create_topic("t") == 0
    assert producer.client.create_topic("__consumer_offsets") == 0
    transactions = {case: Transaction(producer, case) for case in CASES}
    wait_until(lambda: has_settled(producer.client, transactions), "the intended state of every transaction")
    return {case: one.send(case[2], one.epoch + EPOCHS[case[3]]) for case, one in transactions.items()}


def record_kafka():
    with temporary_kafka(**SETTINGS) as kafka:
        return responses_of(kafka)


@pytest.mark.promise
@pytest.mark.cluster(**SETTINGS)
def test_the_coordinator_responds_as_kafkas(node):
    assert_same_as_kafka(responses_of(node), kafka_transcript("transaction_states", record_kafka), DELIBERATE)
