#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Quotas against a real node: whoever took too much is told how long to wait, and its connection is not served for that
long; others go on. A second of each limit may come at once here (quota.window.num=2)."""
import concurrent.futures
import json
import pathlib
import struct
import subprocess
import sys
import time

from cairn_process import CAIRN, run
from clusters import temporary_node
from waiting import wait_until
from checks import run_checks
from wire import (CREATE_TOPICS, FETCH, METADATA, PRODUCE, Client, array, compact, compact_array, record_batch,
                  string)

RATE = 100_000
QUOTA_EXCEEDED = 89
WINDOW = {"quota.window.num": 2, "controller.quota.window.num": 1}


def quota(node, *words):
    return run(CAIRN, "-b", node.bootstrap, "quota", *words)


def produce(client, size, name, acks=1):
    """Bytes to the topic; how long the answer tells the client to wait, in seconds."""
    body = client.produce_body("t", 0, record_batch([b"x" * size]), acks)
    answer = client.call(PRODUCE, 3, body, name)
    answer.take(4), answer.string(), answer.take(8)
    assert answer.number("h") == 0
    answer.take(16)
    return answer.number("i") / 1000


def fetch(client, name, most=1 << 20):
    """(bytes, how long to wait)"""
    body = struct.pack(">iiiibi", -1, 100, 1, most, 0, 1) + string("t")
    answer = client.call(FETCH, 6, body + struct.pack(">iiqqi", 1, 0, 0, -1, most), name)
    return len(answer.data), answer.number("i") / 1000


def seconds_until_served(client, name):
    began = time.monotonic()
    client.call(METADATA, 1, array([]), name)
    return time.monotonic() - began


def a_producer_waits_for_as_long_as_it_was_told(folder):
    with temporary_node(**WINDOW) as node:
        slow, other = Client(node.bootstrap), Client(node.bootstrap)
        assert slow.create_topic("t") == 0
        quota(node, "set", "--client-id", "slow", f"producer_byte_rate={RATE}")
        assert produce(slow, RATE // 2, "slow") == 0
        told = produce(slow, 2 * RATE, "slow")
        assert 1 < told < 2, told
        assert produce(other, 2 * RATE, "other") == 0
        assert seconds_until_served(other, "other") < told
        assert seconds_until_served(slow, "slow") > told - 0.3
        # What one connection took counts for the next one, too.
        produce(slow, 2 * RATE, "slow")
        assert produce(other, 10, "slow") > 0.5
        # Without an answer nobody is told, and all the same it has to wait.
        slow = Client(node.bootstrap)
        slow.send(PRODUCE, 3, slow.produce_body("t", 0, record_batch([b"x" * 2 * RATE]), 0), "slow")
        assert seconds_until_served(slow, "slow") > 1
        quota(node, "remove", "--client-id", "slow")
        assert produce(other, 5 * RATE, "slow") == 0


def a_fetch_brings_no_more_than_it_can_pay_for(folder):
    with temporary_node(**WINDOW) as node:
        client = Client(node.bootstrap)
        assert client.create_topic("t") == 0
        for _ in range(20):
            produce(client, RATE // 4, "writer")
        quota(node, "set", "--default-client-id", f"consumer_byte_rate={RATE}")
        assert fetch(client, "reader")[1] == 0
        size, told = fetch(client, "reader")
        assert size < 1.3 * RATE and 0 < told < 2, (size, told)
        assert fetch(Client(node.bootstrap), "another")[1] == 0  # a default is for each


def consumers_that_share_a_quota_wait_briefly(folder):
    with temporary_node(**WINDOW) as node:
        clients = [Client(node.bootstrap) for _ in range(12)]
        assert clients[0].create_topic("t") == 0
        for _ in range(20):
            produce(clients[0], RATE // 4, "writer")
        quota(node, "set", "--client-id", "group", f"consumer_byte_rate={RATE}")
        began = time.monotonic()
        sizes, waits = zip(*(fetch(client, "group") for client in clients), strict=True)
        assert max(waits) < 2 and sum(sizes) < RATE * (2.1 + time.monotonic() - began), (sizes, waits)


def consumers_that_share_a_quota_use_it_and_take_turns(folder):
    """The quota is so low that the responses without records alone would exceed it."""
    rate, members = 2000, 6
    with temporary_node(**WINDOW) as node:
        clients = [Client(node.bootstrap) for _ in range(members)]
        assert clients[0].create_topic("t") == 0
        for _ in range(4):
            produce(clients[0], rate // 2, "writer")
        quota(node, "set", "--client-id", "group", f"consumer_byte_rate={rate}")
        turns, deadline = [], time.monotonic() + 30

        def consume(member):
            while len(turns) < 3 * members and time.monotonic() < deadline:
                if fetch(clients[member], "group")[0] > rate // 2:
                    turns.append(member)
        with concurrent.futures.ThreadPoolExecutor(members) as pool:
            list(pool.map(consume, range(members)))
        assert len(turns) >= 3 * members and len(set(turns)) == members, turns


def a_producer_that_pipelines_waits_for_one_request_at_a_time(folder):
    with temporary_node(**WINDOW) as node:
        client = Client(node.bootstrap)
        assert client.create_topic("t") == 0
        quota(node, "set", "--client-id", "slow", f"producer_byte_rate={RATE}")
        body = client.produce_body("t", 0, record_batch([b"x" * (RATE // 4)]))
        began = time.monotonic()
        for _ in range(12):
            client.send(PRODUCE, 3, body, "slow")
        waits = [int.from_bytes(client.receive()[1].data[-4:], "big") / 1000 for _ in range(12)]
        # Each request costs 0.25 s, and the first four are the burst.
        assert 0 < max(waits) < 0.3 and time.monotonic() - began > 1.5, waits


def quotas_hold_over_all_shards(folder):
    with temporary_node(**WINDOW, **{"cairn.data.shards": 2}) as node:
        clients = [Client(node.bootstrap) for _ in range(4)]
        assert clients[0].create_topic("t") == 0
        quota(node, "set", "--default-user", f"producer_byte_rate={RATE}")
        told = [produce(client, RATE, str(i)) for i, client in enumerate(clients)]
        assert told[0] < 0.1 and told[1] > 0.5 and told[3] > told[2] > told[1], told


def create(client, names, partitions, version=7):
    """{topic: error} and how long to wait."""
    topics = [compact(name) + struct.pack(">ih", partitions, 1) + b"\1\1\0" for name in names]
    answer = client.call(CREATE_TOPICS, version, compact_array(topics) + struct.pack(">ib", 10000, 0) + b"\0", "maker")
    told, errors = answer.number("i") / 1000, {}
    for _ in range(answer.uvarint() - 1):
        name = answer.compact().decode()
        answer.take(16 if version >= 7 else 0)
        errors[name] = answer.number("h")
        answer.compact(), answer.take(6)
        for _ in range(answer.uvarint() - 1):
            answer.compact(), answer.compact(), answer.take(3), answer.tags()
        answer.tags()
    return errors, told


def partitions_are_made_as_fast_as_allowed(folder):
    with temporary_node(**WINDOW) as node:
        client = Client(node.bootstrap)
        quota(node, "set", "--client-id", "maker", "controller_mutation_rate=2")
        errors, told = create(client, ["a", "b"], 6)  # the first may be as large as it likes
        assert errors == {"a": 0, "b": QUOTA_EXCEEDED} and 1 < told <= 2, (errors, told)
        old = Client(node.bootstrap)  # which knows no such error: it is served, and waits afterwards
        errors, told = create(old, ["c"], 6, version=5)
        assert errors == {"c": 0} and told > 3, (errors, told)
        # The command waits as it is told, and does it again.
        quota(node, "set", "--default-user", "controller_mutation_rate=10")
        for name in ("d", "e", "f"):
            run(CAIRN, "-b", node.bootstrap, "topic", "create", name, "--partitions", "10")


def addresses_connect_as_fast_as_allowed(folder):
    with temporary_node(**WINDOW) as node:
        quota(node, "set", "--ip", "127.0.0.1", "connection_creation_rate=3")
        served = 0
        for _ in range(10):
            try:
                Client(node.bootstrap, 5).call(METADATA, 1, array([]))
                served += 1
            except ConnectionError:
                pass
        assert 2 < served < 10, served
        wait_until(lambda: "connection_creation_rate" in node.log.read_text(), 5, "a word in the log")
        time.sleep(1)
        quota(node, "remove", "--ip", "127.0.0.1")


def requests_may_take_their_share_of_a_thread(folder):
    with temporary_node(**WINDOW) as node:
        client = Client(node.bootstrap)
        assert client.create_topic("t", 2000) == 0
        quota(node, "set", "--client-id", "busy", "request_percentage=0.01")
        told = 0
        for _ in range(50):
            answer = client.call(METADATA, 3, array([string("t")]), "busy")
            told = max(told, answer.number("i"))
        assert 0 < told <= 1000, told


def the_command_shows_what_holds(folder):
    with temporary_node() as node:
        quota(node, "set", "--user", "alice", "--default-client-id", "producer_byte_rate=5", "request_percentage=1.5")
        quota(node, "set", "--default-ip", "connection_creation_rate=7")
        assert json.loads(quota(node, "list", "--json")) == [
            {"client_id": None, "user": "alice", "producer_byte_rate": 5, "request_percentage": 1.5},
            {"ip": None, "connection_creation_rate": 7}]
        assert "alice  (default)" in quota(node, "list")
        quota(node, "remove", "--user", "alice", "--default-client-id", "producer_byte_rate")
        node.stop()
        node.start()
        assert "producer" not in quota(node, "list") and "request_percentage" in quota(node, "list")
        for words, why in ((["set", "--user", "a", "producer_byte_rate=1.5"], "fractional"),
                           (["set", "--user", "a", "bytes=1"], "unknown quota bytes"),
                           (["set", "producer_byte_rate=1"], "specify --user, --client-id, --ip"),
                           (["remove", "--user", "b"], "no quota is set")):
            refused = subprocess.run([CAIRN, "-b", node.bootstrap, "quota", *words], capture_output=True, text=True, timeout=60)
            assert refused.returncode != 0 and why in refused.stderr, refused


if __name__ == "__main__":
    run_checks(a_producer_waits_for_as_long_as_it_was_told, a_fetch_brings_no_more_than_it_can_pay_for,
               consumers_that_share_a_quota_wait_briefly, consumers_that_share_a_quota_use_it_and_take_turns,
               a_producer_that_pipelines_waits_for_one_request_at_a_time,
               quotas_hold_over_all_shards, partitions_are_made_as_fast_as_allowed, addresses_connect_as_fast_as_allowed,
               requests_may_take_their_share_of_a_thread, the_command_shows_what_holds)
