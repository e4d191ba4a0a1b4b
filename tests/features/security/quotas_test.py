# SPDX-License-Identifier: Apache-2.0
"""Quotas on a real node. A client that exceeds its quota receives a throttle time, and its connection is not served for that
long; other clients continue. Here the allowed burst is one quota window."""
import concurrent.futures
import contextlib
import struct
import time

import pytest

from waiting import WAIT_SECONDS, eventually, wait_until
from wire import CREATE_TOPICS, FETCH, METADATA, PRODUCE, Client, array, compact, compact_array, record_batch, string

RATE = 100_000
QUOTA_EXCEEDED = 89
# Tests that only read throttle times stretch the window and divide the rate by this factor, so that the time between their
# requests does not matter.
STRETCH = 100

pytestmark = [pytest.mark.cluster(quota_window_num=2, controller_quota_window_num=1), pytest.mark.seconds(25)]


def produce(client, size, name, acks=1):
    """Produces one record of this size, and returns the throttle time in seconds."""
    body = client.produce_body("t", 0, record_batch([b"x" * size]), acks)
    response = client.call(PRODUCE, 3, body, name)
    response.take(4), response.string(), response.take(8)
    assert response.number("h") == 0
    response.take(16)
    return response.number("i") / 1000


def fetch(client, name, most=1 << 20):
    """(response size, throttle time in seconds)"""
    body = struct.pack(">iiiibi", -1, 100, 1, most, 0, 1) + string("t")
    response = client.call(FETCH, 6, body + struct.pack(">iiqqi", 1, 0, 0, -1, most), name)
    return len(response.data), response.number("i") / 1000


def time_when_served(client, name):
    client.call(METADATA, 1, array([]), name)
    return time.monotonic()


def test_a_producer_is_not_served_during_its_throttle_time(node, cli):
    slow, other = Client(node.bootstrap), Client(node.bootstrap)
    assert slow.create_topic("t") == 0
    cli("quota", "set", "--client-id", "slow", f"producer_byte_rate={RATE}")
    began = time.monotonic()
    assert produce(slow, RATE // 2, "slow") == 0
    sent = time.monotonic()
    throttle = produce(slow, 2 * RATE, "slow")
    assert 1.5 - (time.monotonic() - began) < throttle < 2, throttle
    assert time_when_served(slow, "slow") - sent > throttle
    # With acks=0 there is no response to carry a throttle time, but the connection is throttled too.
    slow = Client(node.bootstrap)
    body = slow.produce_body("t", 0, record_batch([b"x" * 2 * RATE]), 0)
    sent = time.monotonic()
    slow.send(PRODUCE, 3, body, "slow")
    assert time_when_served(slow, "slow") - sent > 1
    cli("quota", "remove", "--client-id", "slow")
    assert produce(other, 5 * RATE, "slow") == 0


@pytest.mark.promise
def test_a_quota_applies_to_all_connections_of_its_client_and_to_no_other_client(node, cli):
    slow, other = Client(node.bootstrap), Client(node.bootstrap)
    assert slow.create_topic("t") == 0
    cli("quota", "set", "--client-id", "slow", f"producer_byte_rate={RATE // 1000}")
    assert produce(slow, RATE, "slow") > 900
    assert produce(other, 2 * RATE, "other") == 0
    other.call(METADATA, 1, array([]), "other")
    assert produce(other, 10, "slow") > 800
    slow.close()
    node.stop()


@pytest.mark.cluster(quota_window_size_seconds=STRETCH)
def test_a_fetch_returns_at_most_one_window_of_its_quota(node, cli):
    client = Client(node.bootstrap)
    assert client.create_topic("t") == 0
    for _ in range(20):
        produce(client, RATE // 4, "writer")
    cli("quota", "set", "--default-client-id", f"consumer_byte_rate={RATE // STRETCH}")
    assert fetch(client, "reader")[1] == 0
    size, throttle = fetch(client, "reader")
    assert size < 1.3 * RATE and 0 < throttle < 2 * STRETCH, (size, throttle)
    assert fetch(Client(node.bootstrap), "another")[1] == 0  # each client ID has its own default quota


def test_consumers_that_share_a_quota_wait_briefly(node, cli):
    clients = [Client(node.bootstrap) for _ in range(12)]
    assert clients[0].create_topic("t") == 0
    for _ in range(20):
        produce(clients[0], RATE // 4, "writer")
    cli("quota", "set", "--client-id", "group", f"consumer_byte_rate={RATE}")
    began = time.monotonic()
    sizes, waits = zip(*(fetch(client, "group") for client in clients), strict=True)
    assert max(waits) < 2 and sum(sizes) < RATE * (2.1 + time.monotonic() - began), (sizes, waits)


def test_consumers_that_share_a_quota_use_it_and_take_turns(node, cli):
    """The quota is so low that the responses without records alone would exceed it."""
    rate, members = 2000, 6
    clients = [Client(node.bootstrap) for _ in range(members)]
    assert clients[0].create_topic("t") == 0
    for _ in range(4):
        produce(clients[0], rate // 2, "writer")
    cli("quota", "set", "--client-id", "group", f"consumer_byte_rate={rate}")
    turns, deadline = [], time.monotonic() + WAIT_SECONDS

    def all_had_turns():
        """The node orders the members through throttle times that differ by milliseconds, so no order is guaranteed."""
        return len(turns) >= 3 * members and len(set(turns)) == members

    def consume(member):
        while not all_had_turns() and time.monotonic() < deadline:
            if fetch(clients[member], "group")[0] > rate // 2:
                turns.append(member)
    with concurrent.futures.ThreadPoolExecutor(members) as pool:
        list(pool.map(consume, range(members)))
    assert all_had_turns(), turns


def test_a_producer_that_pipelines_waits_for_one_request_at_a_time(node, cli):
    client = Client(node.bootstrap)
    assert client.create_topic("t") == 0
    cli("quota", "set", "--client-id", "slow", f"producer_byte_rate={RATE}")
    body = client.produce_body("t", 0, record_batch([b"x" * (RATE // 4)]))
    began = time.monotonic()
    for _ in range(12):
        client.send(PRODUCE, 3, body, "slow")
    waits = [int.from_bytes(client.receive()[1].data[-4:], "big") / 1000 for _ in range(12)]
    # Each request costs 0.25 s, and the first four are the burst. A response has only the rest of that time, which may be zero.
    assert max(waits) < 0.3 and time.monotonic() - began > 1.5, waits


@pytest.mark.cluster(quota_window_size_seconds=STRETCH, cairn_data_shards=2)
def test_a_quota_applies_across_shards(node, cli):
    clients = [Client(node.bootstrap) for _ in range(4)]
    assert clients[0].create_topic("t") == 0
    cli("quota", "set", "--default-user", f"producer_byte_rate={RATE // STRETCH}")
    throttles = [produce(client, RATE, str(i)) for i, client in enumerate(clients)]
    assert throttles[0] < 0.1 * STRETCH and 0.5 * STRETCH < throttles[1] < throttles[2] < throttles[3], throttles


def create(client, names, partitions, version=7):
    """({topic: error code}, throttle time in seconds)"""
    topics = [compact(name) + struct.pack(">ih", partitions, 1) + b"\1\1\0" for name in names]
    response = client.call(CREATE_TOPICS, version, compact_array(topics) + struct.pack(">ib", WAIT_SECONDS * 1000, 0) + b"\0", "maker")
    throttle, errors = response.number("i") / 1000, {}
    for _ in range(response.uvarint() - 1):
        name = response.compact().decode()
        response.take(16 if version >= 7 else 0)
        errors[name] = response.number("h")
        response.compact(), response.take(6)
        for _ in range(response.uvarint() - 1):
            response.compact(), response.compact(), response.take(3), response.tags()
        response.tags()
    return errors, throttle


@pytest.mark.cluster(controller_quota_window_size_seconds=STRETCH)
def test_partition_creation_is_throttled(node, cli):
    client = Client(node.bootstrap)
    cli("quota", "set", "--client-id", "maker", f"controller_mutation_rate={2 / STRETCH}")
    errors, throttle = create(client, ["a", "b"], 6)  # the first topic may have any size
    assert errors == {"a": 0, "b": QUOTA_EXCEEDED} and STRETCH < throttle <= 2 * STRETCH, (errors, throttle)
    old = Client(node.bootstrap)  # version 5 lacks that error code, so the request succeeds and is throttled afterwards
    errors, throttle = create(old, ["c"], 6, version=5)
    assert errors == {"c": 0} and throttle > 3 * STRETCH, (errors, throttle)


def test_the_command_retries_after_the_throttle_time(cli):
    cli("quota", "set", "--default-user", "controller_mutation_rate=10")
    for name in ("d", "e", "f"):
        cli("topic", "create", name, "--partitions", "10")


def test_the_connection_rate_of_an_address_is_limited(node, cli):
    cli("quota", "set", "--ip", "127.0.0.1", "connection_creation_rate=3")

    def is_served(client):
        with contextlib.closing(client), contextlib.suppress(ConnectionError):
            return bool(client.call(METADATA, 1, array([])))
        return False

    def served_of_a_burst():
        """The connections do not wait for each other, so their rate does not depend on the node's speed."""
        clients = [Client(node.bootstrap) for _ in range(10)]
        return sum(map(is_served, clients))
    served = served_of_a_burst()
    assert served > 2, served
    wait_until(lambda: served < 10 or served_of_a_burst() < 10, "the rejection of a connection")
    wait_until(lambda: "connection_creation_rate" in node.log.read_text(), "the log line")
    eventually(lambda: cli("quota", "remove", "--ip", "127.0.0.1"))  # the quota applies to the command too


def test_request_time_is_throttled_for_at_most_one_window(node, cli):
    client = Client(node.bootstrap)
    assert client.create_topic("t", 2000) == 0
    cli("quota", "set", "--client-id", "busy", "request_percentage=0.01")

    def throttle_ms():
        """A new connection shares the quota, but does not wait for the throttle time of the previous one."""
        with contextlib.closing(Client(node.bootstrap)) as busy:
            return busy.call(METADATA, 3, array([string("t")]), "busy").number("i")
    throttles = [throttle_ms() for _ in range(50)]
    assert 0 < max(throttles) <= 1000, throttles


def test_the_command_lists_the_stored_quotas(node, cli):
    cli("quota", "set", "--user", "alice", "--default-client-id", "producer_byte_rate=5", "request_percentage=1.5")
    cli("quota", "set", "--default-ip", "connection_creation_rate=7")
    assert cli.json("quota", "list") == [
        {"client_id": None, "user": "alice", "producer_byte_rate": 5, "request_percentage": 1.5},
        {"ip": None, "connection_creation_rate": 7}]
    assert "alice  (default)" in cli("quota", "list")
    cli("quota", "remove", "--user", "alice", "--default-client-id", "producer_byte_rate")
    node.stop()
    node.start()
    assert "producer" not in cli("quota", "list") and "request_percentage" in cli("quota", "list")
    for words, why in ((["set", "--user", "a", "producer_byte_rate=1.5"], "fractional"),
                       (["set", "--user", "a", "bytes=1"], "unknown quota bytes"),
                       (["set", "producer_byte_rate=1"], "specify --user, --client-id, --ip"),
                       (["remove", "--user", "b"], "no quota is set")):
        failed = cli.attempt("quota", *words)
        assert failed.returncode != 0 and why in failed.stderr, failed
