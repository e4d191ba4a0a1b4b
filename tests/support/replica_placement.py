# SPDX-License-Identifier: Apache-2.0
"""Topics with chosen replicas, and the state of their partitions as all running nodes report it."""
import collections
import contextlib
import struct

from waiting import WAIT_SECONDS, wait_until
from wire import CREATE_TOPICS, METADATA, Client, array, string

Partition = collections.namedtuple("Partition", "leader replicas isr")
UNKNOWN = Partition(None, [], [])
# A setting for tests that expect certain leaders. A stalled broker is fenced after a ninth of this time instead of 1 s.
STABLE_LEADERS = {"broker_session_timeout_ms": WAIT_SECONDS * 1000 // 2}


def partitions_at(node, topic):
    """{index: Partition} by Metadata 5. Empty if the node is unreachable or does not know the topic."""
    try:
        with contextlib.closing(Client(node.bootstrap)) as client:
            response = client.call(METADATA, 5, array([string(topic)]) + b"\0")
    except OSError:
        return {}
    response.take(4)
    for _ in range(response.number("i")):
        response.take(4), response.string(), response.take(4), response.string()
    response.string(), response.take(10), response.string(), response.take(1)
    found = {}
    for _ in range(response.number("i")):
        response.take(2)
        index, leader = response.number("i"), response.number("i")
        replicas, isr, _ = ([response.number("i") for _ in range(response.number("i"))] for _ in range(3))
        found[index] = Partition(leader, replicas, isr)
    return found


def partitions(cluster, topic):
    """Empty while the running nodes disagree, so that a tool which runs next cannot get older metadata."""
    first, *others = [partitions_at(node, topic) for node in cluster.nodes if node.process and node.process.poll() is None]
    return first if all(other == first for other in others) else {}


def partition(cluster, topic, index=0):
    return partitions(cluster, topic).get(index, UNKNOWN)


def create(cluster, topic, places):
    """`places` has the replicas of each partition. The first replica is the leader."""
    assignments = array([struct.pack(f">ii{len(ids)}i", index, len(ids), *ids) for index, ids in enumerate(places)])
    wanted = string(topic) + struct.pack(">ih", -1, -1) + assignments + array([])
    with contextlib.closing(Client(cluster.nodes[0].bootstrap, 2 * WAIT_SECONDS)) as client:
        response = client.call(CREATE_TOPICS, 2, array([wanted]) + struct.pack(">ib", WAIT_SECONDS * 1000, 0))
    response.take(8), response.string()
    assert response.number("h") == 0, response.string()
    wait_until(lambda: partition(cluster, topic).leader == places[0][0], f"{topic} led by its first replica")
