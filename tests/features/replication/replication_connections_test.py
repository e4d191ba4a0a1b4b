# SPDX-License-Identifier: Apache-2.0
"""Connection limits do not starve replication on a listener that brokers share with clients, and still hold for clients."""
import itertools
import re
import struct
import time
import urllib.request

import pytest

from replica_placement import STABLE_LEADERS
from waiting import WAIT_SECONDS, wait_for_records, wait_until
from wire import API_VERSIONS, CREATE_TOPICS, PRODUCE, REQUEST_TIMEOUT_MS, Client, array, record_batch, string

SHARDS, LIMIT = 16, 24  # the limit also applies to the controllers' listener
RESERVE = 2 * 7 * SHARDS  # for two other brokers at one address
BROKERS, CLIENTS = "127.0.0.1", "127.0.0.2"

pytestmark = pytest.mark.cluster(size=3, cairn_data_shards=SHARDS, **STABLE_LEADERS)


def served(node, source, attempts):
    """Opens connections that claim to be a broker's, and returns those that the node serves."""
    clients = []
    for _ in range(attempts):
        client = Client(node.bootstrap, source=source)
        try:
            client.call(API_VERSIONS, 0, b"", "broker-2-fetcher")
            clients.append(client)
        except ConnectionError:
            client.close()
    return clients


def replicate(client):
    """Writes to a partition on each shard of broker 1. All three replicas must acknowledge."""
    assignments = array([struct.pack(">iiiii", index, 3, 1, 2, 3) for index in range(SHARDS)])
    topic = string("t") + struct.pack(">ih", -1, -1) + assignments + array([string("min.insync.replicas") + string("3")])
    response = client.call(CREATE_TOPICS, 2, array([topic]) + struct.pack(">ib", REQUEST_TIMEOUT_MS, 0))
    response.take(8), response.string()
    assert response.number("h") == 0
    for index in range(SHARDS):
        body = client.produce_body("t", index, record_batch([b"x"]))
        wait_for_records(lambda produce=body: client.produce_answer(client.call(PRODUCE, 3, produce))[0] == 0,
                         f"replication of partition {index}")


def connections(node):
    with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/metrics", timeout=WAIT_SECONDS) as response:
        return int(float(re.search(r'connection_count\{listener="PLAINTEXT"\} (\S+)', response.read().decode())[1]))


@pytest.mark.cluster(max_connections_per_ip=LIMIT)
def test_brokers_pass_the_limit_of_an_address(cluster):
    leader = cluster.nodes[0]
    clients = served(leader, CLIENTS, LIMIT + 5)
    assert len(clients) == LIMIT, len(clients)
    replicate(clients[0])
    wait_until(lambda: connections(leader) < LIMIT + 3 * SHARDS, "the close of idle replication connections")
    beside_brokers = served(leader, BROKERS, LIMIT + RESERVE)
    assert len(beside_brokers) <= LIMIT + RESERVE - 2 * SHARDS, len(beside_brokers)


@pytest.mark.cluster(max_connections=LIMIT)
def test_brokers_pass_the_limit_of_the_node(cluster):
    leader = cluster.nodes[0]
    clients = served(leader, CLIENTS, LIMIT + 5)
    assert LIMIT - 4 <= len(clients) <= LIMIT, len(clients)  # the controller's probes count too
    replicate(clients[0])
    assert not served(leader, CLIENTS, 1)


def test_idle_connections_close_while_settings_change(cluster, cli):
    """An idle connection may be dead without notice, and would then stall the next partition that a follower fetches on it."""
    leader = cluster.nodes[0]
    replicate(Client(leader.bootstrap))
    rates = itertools.count(10**9)

    def are_closed():
        cli("config", "set", "broker", "default", f"follower.replication.throttled.rate={next(rates)}")
        time.sleep(0.5)  # paces the changes
        return connections(leader) < 3 * SHARDS
    wait_until(are_closed, "the close of idle replication connections")
