# SPDX-License-Identifier: Apache-2.0
"""Requests that one connection sends without waiting for responses keep their order on a node with three data shards."""
import os
import struct

import pytest

from waiting import wait_until
from wire import GZIP, LIST_OFFSETS, PRODUCE, REQUEST_TIMEOUT_MS, Client, array, record_batch, string

PARTITIONS, ROUNDS = 6, 8

pytestmark = pytest.mark.cluster(cairn_data_shards=3)


def slow_and_fast():
    """The node compresses the first batch on another thread and stores the second unchanged, so the second could overtake."""
    return record_batch([os.urandom(20_000)]), record_batch([b"fast"], attributes=GZIP)


def with_topic(node):
    client = Client(node.bootstrap)
    assert client.create_topic("t", PARTITIONS, compression_type="gzip") == 0
    wait_until(lambda: all(client.latest_offset("t", index) == 0 for index in range(PARTITIONS)), "a leader for each partition")
    return client


def send_all(node, acks):
    """The client, and (correlation ID, partition) of each request."""
    client, batches = with_topic(node), slow_and_fast()
    return client, [(client.send(PRODUCE, 3, client.produce_body("t", partition, batch, acks)), partition)
                    for _ in range(ROUNDS) for partition in range(PARTITIONS) for batch in batches]


@pytest.mark.parametrize("acks", [1, -1])
def test_each_partition_appends_batches_in_the_order_of_their_requests(node, acks):
    client, sent = send_all(node, acks)
    offsets = {index: [] for index in range(PARTITIONS)}
    for request, partition in sent:
        correlation, response = client.receive()
        code, offset = client.produce_answer(response)
        assert (correlation, code) == (request, 0)
        offsets[partition].append(offset)
    assert all(found == list(range(2 * ROUNDS)) for found in offsets.values()), offsets


def test_a_produce_for_one_shard_stays_behind_one_for_all(node):
    """Whichever shard has the connection, one of the small requests is for that shard alone."""
    slow, fast = slow_and_fast()
    partitions = array([struct.pack(">ii", index, len(slow)) + slow for index in range(PARTITIONS)])
    for_all = string(None) + struct.pack(">hi", -1, REQUEST_TIMEOUT_MS) + array([string("t") + partitions])
    client = with_topic(node)
    for turn in range(ROUNDS):
        client.send(PRODUCE, 3, for_all)
        for index in range(PARTITIONS):
            client.send(PRODUCE, 3, client.produce_body("t", (turn - index) % PARTITIONS, fast))
        client.receive()
        responses = [client.produce_answer(client.receive()[1]) for _ in range(PARTITIONS)]
        assert responses == [(0, 2 * turn + 1)] * PARTITIONS, (turn, responses)


@pytest.mark.cluster(log_flush_interval_messages=2**63 - 1)
def test_another_request_sees_all_produces_before_it(node):
    client, _ = send_all(node, acks=0)
    wanted = array([string("t") + array([struct.pack(">iq", index, -1) for index in range(PARTITIONS)])])
    response = client.call(LIST_OFFSETS, 1, struct.pack(">i", -1) + wanted)
    response.take(4), response.string()
    ends = [struct.unpack(">ihqq", response.take(22))[3] for _ in range(response.number("i"))]
    assert ends == [2 * ROUNDS] * PARTITIONS, ends
