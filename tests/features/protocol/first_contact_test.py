# SPDX-License-Identifier: Apache-2.0
"""Clients send requests as soon as a node's port accepts connections: while three new nodes start, when all restart
after kill -9, and when one does. Every response must name a controller (librdkafka does not retry, and kafkajs fails),
and a topic can be created at once."""
import concurrent.futures
import os
import time

import pytest

from waiting import WAIT_SECONDS, TimedOut
from wire import DESCRIBE_CLUSTER, METADATA, Client, array, in_time

ROUNDS = int(os.environ.get("CAIRN_ROUNDS", 4))


def connect(node):
    """Polls more often than wait_until(), to connect as early as possible."""
    deadline = time.monotonic() + WAIT_SECONDS
    while time.monotonic() < deadline:
        try:
            return Client(node.bootstrap)
        except ConnectionRefusedError:
            time.sleep(0.001)
    raise TimedOut(f"{node.bootstrap} accepted no connection within {WAIT_SECONDS} s")


def named_in_metadata(client):
    """(the controller, the brokers) by Metadata 1."""
    response = client.call(METADATA, 1, array([]))
    brokers = set()
    for _ in range(response.number("i")):
        brokers.add(response.number("i"))
        response.string(), response.take(4), response.string()
    return response.number("i"), brokers


def named_in_description(client):
    """The same by DescribeCluster 0."""
    response = client.call(DESCRIBE_CLUSTER, 0, b"\0\0")
    response.take(4)
    assert response.number("h") == 0
    response.compact(), response.compact()
    controller, brokers = response.number("i"), set()
    for _ in range(response.uvarint() - 1):
        brokers.add(response.number("i"))
        response.compact(), response.take(4), response.compact(), response.tags()
    return controller, brokers


def first_requests(node, topic):
    client = connect(node)
    with in_time(f"a response before the creation of {topic}"):
        for controller, brokers in (named_in_metadata(client), named_in_description(client)):
            assert controller in brokers, f"{topic}: controller {controller} of brokers {brokers}"
        code = client.create_topic(topic)
    assert code == 0, f"{topic} was rejected with {code}"


def start_with_waiting_clients(nodes, name):
    with concurrent.futures.ThreadPoolExecutor(len(nodes)) as pool:
        clients = [pool.submit(first_requests, node, f"{name}-{node.directory.name}") for node in nodes]
        for node in nodes:
            node.spawn()
    # A timeout of one client must not hide the failure of another.
    for client in sorted(clients, key=lambda one: isinstance(one.exception(), TimedOut)):
        client.result()
    for node in nodes:
        node.await_ready()


@pytest.mark.cluster(size=3, start=False)
@pytest.mark.parametrize("round_", range(ROUNDS))
def test_the_first_response_of_a_node_names_a_controller(cluster, round_):
    start_with_waiting_clients(cluster.nodes, "new")
    cluster.kill()
    start_with_waiting_clients(cluster.nodes, "all-restarted")
    cluster.nodes[round_ % 3].kill()
    start_with_waiting_clients([cluster.nodes[round_ % 3]], "one-restarted")
