#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Requests that one connection sends without waiting for answers keep their order on a node with three data shards."""
import os
import pathlib
import struct
import sys

from clusters import temporary_node
from waiting import wait_until
from checks import run_checks
from wire import GZIP, LIST_OFFSETS, PRODUCE, Client, array, record_batch, string

PARTITIONS, ROUNDS = 6, 8
# The node compresses the first on another thread and stores the second as it is: left alone, that one would overtake.
SLOW = record_batch([os.urandom(20_000)])
FAST = record_batch([b"fast"], attributes=GZIP)
SENT = [(partition, batch) for _ in range(ROUNDS) for partition in range(PARTITIONS) for batch in (SLOW, FAST)]


def with_topic(node):
    client = Client(node.bootstrap)
    assert client.create_topic("t", PARTITIONS, compression_type="gzip") == 0
    wait_until(lambda: all(client.latest_offset("t", index) == 0 for index in range(PARTITIONS)), 20, "all are led")
    return client


def send_all(node, acks):
    client = with_topic(node)
    return client, [client.send(PRODUCE, 3, client.produce_body("t", partition, batch, acks)) for partition, batch in SENT]


def each_partition_takes_batches_in_the_order_of_their_requests(_):
    for acks in (1, -1):
        with temporary_node(cairn_data_shards=3) as node:
            client, sent = send_all(node, acks)
            offsets = {index: [] for index in range(PARTITIONS)}
            for request, (partition, _) in zip(sent, SENT, strict=True):
                correlation, answer = client.receive()
                code, offset = client.produce_answer(answer)
                assert (correlation, code) == (request, 0)
                offsets[partition].append(offset)
            assert all(found == list(range(2 * ROUNDS)) for found in offsets.values()), (acks, offsets)


def a_produce_for_one_shard_stays_behind_one_for_all(_):
    """Whichever shard has the connection, one of the small requests is for that shard alone."""
    slow = array([struct.pack(">ii", index, len(SLOW)) + SLOW for index in range(PARTITIONS)])
    for_all = string(None) + struct.pack(">hi", -1, 10000) + array([string("t") + slow])
    with temporary_node(cairn_data_shards=3) as node:
        client = with_topic(node)
        for turn in range(ROUNDS):
            client.send(PRODUCE, 3, for_all)
            for index in range(PARTITIONS):
                client.send(PRODUCE, 3, client.produce_body("t", (turn - index) % PARTITIONS, FAST))
            client.receive()
            answers = [client.produce_answer(client.receive()[1]) for _ in range(PARTITIONS)]
            assert answers == [(0, 2 * turn + 1)] * PARTITIONS, (turn, answers)


def another_request_sees_all_produces_before_it(_):
    with temporary_node(cairn_data_shards=3, log_flush_interval_messages=2**63 - 1) as node:
        client, _ = send_all(node, acks=0)
        wanted = array([string("t") + array([struct.pack(">iq", index, -1) for index in range(PARTITIONS)])])
        answer = client.call(LIST_OFFSETS, 1, struct.pack(">i", -1) + wanted)
        answer.take(4), answer.string()
        ends = [struct.unpack(">ihqq", answer.take(22))[3] for _ in range(answer.number("i"))]
        assert ends == [2 * ROUNDS] * PARTITIONS, ends


if __name__ == "__main__":
    run_checks(each_partition_takes_batches_in_the_order_of_their_requests, a_produce_for_one_shard_stays_behind_one_for_all,
               another_request_sees_all_produces_before_it)
