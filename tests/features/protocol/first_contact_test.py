#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Clients that do not wait: each asks a node as soon as its port answers, while three new nodes start, when all come
back after a kill -9, and when one does. Nobody may meet a broker that names no controller (librdkafka never asks again,
kafkajs fails), and a topic can be made at once."""
import pathlib
import shutil
import struct
import sys
import tempfile
import threading
import time

from clusters import Cluster
from wire import DESCRIBE_CLUSTER, METADATA, Client, array

STARTS = 4
PATIENCE = 60


def connect(node):
    """As soon as there is somebody."""
    deadline = time.monotonic() + PATIENCE
    while time.monotonic() < deadline:
        try:
            return Client(node.bootstrap, PATIENCE)
        except ConnectionRefusedError:
            time.sleep(0.001)
    raise AssertionError(f"nobody listens at {node.bootstrap}")


def named_in_metadata(client):
    """(the controller, the brokers) by Metadata 1."""
    answer = client.call(METADATA, 1, array([]))
    brokers = set()
    for _ in range(answer.number("i")):
        brokers.add(answer.number("i"))
        answer.string(), answer.take(4), answer.string()
    return answer.number("i"), brokers


def named_in_description(client):
    """The same by DescribeCluster 0."""
    answer = client.call(DESCRIBE_CLUSTER, 0, b"\0\0")
    answer.take(4)
    assert answer.number("h") == 0
    answer.compact(), answer.compact()
    controller, brokers = answer.number("i"), set()
    for _ in range(answer.uvarint() - 1):
        brokers.add(answer.number("i"))
        answer.compact(), answer.take(4), answer.compact(), answer.tags()
    return controller, brokers


class Visitor(threading.Thread):
    """Asks one node at once, and makes a topic."""

    def __init__(self, node, topic):
        super().__init__(daemon=True)
        self.node, self.topic, self.failure = node, topic, "it never ended"
        self.start()

    def run(self):
        try:
            client = connect(self.node)
            for controller, brokers in (named_in_metadata(client), named_in_description(client)):
                assert controller in brokers, f"controller {controller} of brokers {brokers}"
            code = client.create_topic(self.topic)
            assert code == 0, f"the topic was refused with {code}"
            self.failure = None
        except (AssertionError, OSError, struct.error) as failure:
            self.failure = f"{type(failure).__name__} {failure}"


def visit(nodes, name):
    """Starts them while clients ask for them."""
    visitors = [Visitor(node, f"{name}-{node.directory.name}") for node in nodes]
    for node in nodes:
        node.spawn()
    for visitor in visitors:
        visitor.join(2 * PATIENCE)
        assert visitor.failure is None, f"{name}, node {visitor.node.directory.name}: {visitor.failure}"
    for node in nodes:
        node.await_ready()
    print(f"ok {name}", flush=True)


def main():
    for start in range(STARTS):
        directory = pathlib.Path(tempfile.mkdtemp(prefix="cairn-test-"))
        cluster = Cluster(directory)
        try:
            visit(cluster.nodes, f"new-{start}")
            cluster.kill()
            visit(cluster.nodes, f"all-back-{start}")
            cluster.nodes[start % 3].kill()
            visit([cluster.nodes[start % 3]], f"one-back-{start}")
        finally:
            cluster.kill()
            shutil.rmtree(directory, ignore_errors=True)


if __name__ == "__main__":
    main()
