#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each request to a transaction coordinator, with the current, previous and next epoch, in each state that a client can
observe and under both protocol versions, is answered by Cairn as by Kafka. COMPATIBILITY.md explains the exceptions."""
import itertools
import pathlib
import struct
import sys
import time

from clusters import temporary_node
from clusters import temporary_kafka
from needs import need_jars
from left_open import Producer, repeat
from wire import ADD_PARTITIONS_TO_TXN, END_TXN, INIT_PRODUCER_ID, array, compact, string

ADD_OFFSETS_TO_TXN = 25
STATES = ("empty", "renewed", "ongoing", "renewed and ongoing", "committed", "aborted", "timed out")
REQUESTS = ("init", "add partitions", "add offsets", "commit", "abort")
EPOCHS = {"previous": -1, "current": 0, "next": 1}
CASES = list(itertools.product((3, 5), STATES, REQUESTS, EPOCHS))
FENCED, INVALID_STATE = (90, None), (48, None)
DELIBERATE = {  # case: (Cairn's answer, Kafka's)
    **{(version, "ongoing", "init", "next"): (FENCED, (0, 3)) for version in (3, 5)},
    **{(version, "renewed and ongoing", "init", "next"): (FENCED, (0, 4)) for version in (3, 5)},
    **{(5, state, "commit", "previous"): (FENCED, INVALID_STATE) for state in ("aborted", "timed out")}}


class Transaction:
    """Answers are (error code, epoch that the client is given)."""

    def __init__(self, producer, case):
        self.client, self.version, state = producer.client, case[0], case[1]
        self.id = " ".join(map(str, case))
        self.producer, self.epoch = producer.own(self.id, 60_000)
        self.timeout = 500 if state == "timed out" else 60_000
        self.take(self.init(self.epoch, known=False))  # so that there is a previous epoch
        if state.startswith("renewed"):
            self.take(self.init(self.epoch))
        if state not in ("empty", "renewed"):
            self.take(self.ask("add partitions", self.epoch))
        if state in ("committed", "aborted"):
            self.take(self.ask("commit" if state == "committed" else "abort", self.epoch))
        if state == "timed out":
            self.epoch += 1

    def take(self, answer):
        assert answer[0] == 0, (self.id, answer)
        self.epoch = self.epoch if answer[1] is None else answer[1]

    def init(self, epoch, known=True):
        def once():
            owner = (self.producer, epoch) if known else (-1, -1)
            answer = self.client.call(INIT_PRODUCER_ID, 4, compact(self.id) + struct.pack(">iqh", self.timeout, *owner) + b"\0")
            _, code, _, given = (answer.number(kind) for kind in "ihqh")
            return code, given if code == 0 else None
        return repeat(once, 5)

    def ask(self, request, epoch):
        return self.init(epoch) if request == "init" else repeat(lambda: self.once(request, struct.pack(">qh", self.producer, epoch)), 5)

    def once(self, request, owner):
        if request == "add partitions":
            answer = self.client.call(ADD_PARTITIONS_TO_TXN, 2, string(self.id) + owner + array([string("t") + array([bytes(4)])]))
            answer.take(8), answer.string(), answer.take(8)
            return answer.number("h"), None
        if request == "add offsets":
            answer = self.client.call(ADD_OFFSETS_TO_TXN, 2, string(self.id) + owner + string("group"))
        else:
            answer = self.client.call(END_TXN, self.version, compact(self.id) + owner + bytes([request == "commit", 0]))
        _, code = answer.number("i"), answer.number("h")
        gives_epoch = code == 0 and request != "add offsets" and self.version == 5
        return code, (answer.number("q"), answer.number("h"))[1] if gives_epoch else None


def answers_of(node):
    producer = Producer(node.bootstrap)
    assert producer.client.create_topic("t") == 0
    assert producer.client.create_topic("__consumer_offsets") == 0
    transactions = {case: Transaction(producer, case) for case in CASES}
    time.sleep(3)  # timeouts pass, and markers are written
    return {case: one.ask(case[2], one.epoch + EPOCHS[case[3]]) for case, one in transactions.items()}


def main():
    need_jars()
    settings = {"transaction.abort.timed.out.transaction.cleanup.interval.ms": 200, "transaction.state.log.num.partitions": 1,
                "offsets.topic.num.partitions": 1}
    with temporary_kafka(**settings) as node:
        expected = answers_of(node)
    with temporary_node(**settings) as node:
        found = answers_of(node)
    different = {case: (found[case], expected[case]) for case in CASES if found[case] != expected[case]}
    assert different == DELIBERATE, "\n".join(f"{case}: {answers}," for case, answers in different.items())
    print(f"{len(CASES)} pairs, {len(different)} deliberately different")


if __name__ == "__main__":
    main()
