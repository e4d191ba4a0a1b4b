# SPDX-License-Identifier: Apache-2.0
"""A directory with consumer groups (KIP-848) goes from Kafka to Cairn and back. A rebalance that one of them has begun is
continued by the other, and Kafka's tools print the same for both."""
import contextlib

import pytest

from cairn_process import Cairn
from group_wire import Group
from kafka_process import Toolbox
from protection import running
from waiting import wait_until
from wire import Client

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(30)]
NAMES = ("moving", "mixed", "matching", "expiring")
TIMES = {"min.session.timeout": 1000, "min.heartbeat.interval": 500, "session.timeout": 600_000, "max.session.timeout": 600_000,
         "assignment.interval": 0}


def groups_at(bootstrap, topic_id=bytes(16)):
    client = Client(bootstrap)
    groups = [Group(client, name) for name in NAMES]
    for group in groups:
        group.topic_id = topic_id
    wait_until(lambda: groups[0].describe()[0] in (0, 69), "the coordinator")
    return groups


def state_of(groups, tools, bootstrap):
    """Lines are sorted: the order of members is not defined."""
    server = ("--bootstrap-server", bootstrap)
    printed = [tools("groups", *server, "--list"), tools("consumer-groups", *server, "--list", "--state", "--type")]
    printed += [tools("consumer-groups", *server, "--describe", "--all-groups", what, "--verbose")
                for what in ("--state", "--members", "--offsets")]
    return [group.describe() for group in groups], [sorted(one.splitlines()) for one in printed]


@pytest.fixture
def tools(folder):
    with contextlib.closing(Toolbox(folder / "tools.log")) as toolbox:
        yield toolbox


@pytest.mark.kafka(offsets_topic_num_partitions=1, group_consumer_assignors="range",
                   **{f"group.consumer.{key}.ms": value for key, value in TIMES.items()})
def test_a_rebalance_continues_on_cairn_and_again_on_kafka(kafka, tools):
    peer = kafka.nodes[0]
    client = Client(peer.bootstrap)
    assert client.create_topic("t", 4) == 0 and client.create_topic("__consumer_offsets") == 0
    moving, mixed, matching, expiring = groups = groups_at(peer.bootstrap)
    wait_until(lambda: moving.full("a", 0).get("assigned"), "the topic")
    moving.full("b", 0, instance="i", rack="r"), moving.heartbeat("a", 2)
    mixed.full("a", 0), mixed.join(mixed.join()[3])
    wait_until(lambda: matching.full("a", 0, topics=[], regex="t.*")["assigned"], "the expression")
    assert expiring.full("a", 0)["epoch"] == 2 and expiring.commit("a", 2, 0) == 0
    on_kafka, topic_id = state_of(groups, tools, peer.bootstrap), moving.topic_id
    peer.stop()

    node = Cairn(peer.directory)
    node.port, node.settings = peer.port, peer.settings
    with running(node):
        moving, mixed, matching, expiring = groups = groups_at(peer.bootstrap, topic_id)
        found = state_of(groups, tools, peer.bootstrap)
        assert found == on_kafka, (found, on_kafka)
        assert moving.full("b", 3)["assigned"] == [], "a has not released them"
        epoch = moving.heartbeat("a", 2, [2, 3])["epoch"]
        assert moving.heartbeat("b", moving.describe()[5][1][3])["assigned"] == [0, 1]
        moving.full("c", 0), mixed.full("b", 0), matching.full("b", 0, topics=[], regex=".")
        tools("configs", "--bootstrap-server", peer.bootstrap, "--alter", "--entity-type", "groups", "--entity-name", "expiring",
              "--add-config", "consumer.session.timeout.ms=1000,consumer.heartbeat.interval.ms=500")
        wait_until(lambda: expiring.full("a", 0)["interval"] == 500, "the group's configuration")
        wait_until(lambda: expiring.describe()[1] == "Empty", "the expiry of the member")
        on_cairn = state_of(groups, tools, peer.bootstrap)
        node.stop()

    peer.start()
    moving, mixed, matching, expiring = groups = groups_at(peer.bootstrap, topic_id)
    found = state_of(groups, tools, peer.bootstrap)
    assert found == on_cairn, (found, on_cairn)
    assert moving.commit("a", 2, 3) == 0, "Kafka reads the epoch at which the partition was assigned"
    assert moving.heartbeat("a", epoch)["assigned"] == [2]
    assert expiring.fetch(None, -1, 0) == (0, [[1]])
