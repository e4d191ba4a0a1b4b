# SPDX-License-Identifier: Apache-2.0
"""Each request about a consumer group (KIP-848), in each state of the group, gets the same response from Cairn as from
Kafka, and leaves the group in the same state. COMPATIBILITY.md explains the deliberate differences."""
import itertools

import pytest

from clusters import temporary_kafka
from group_differences import differences
from group_wire import Group
from transcripts import assert_same_as_kafka, kafka_transcript
from waiting import wait_until
from wire import Client

ALL, KEPT = [0, 1, 2, 3], [0, 1]


class Case(Group):
    """The requests are those of `member`, whose epoch or generation is `epoch`."""
    member, epoch = "a", 2

    def unknown(self):
        pass

    def offsets_only(self):
        assert self.commit("", -1, 0) == 0

    def stable(self, **more):
        assert self.full("a", 0, **more)["assigned"] == ALL
        assert self.commit("a", 2, 0) == 0

    def empty(self):
        self.stable()
        self.heartbeat("a", -1)

    def joined(self):
        self.stable()
        self.full("b", 0)

    def revoking(self):
        self.joined()
        assert self.heartbeat("a", 2)["assigned"] == KEPT

    def released(self):
        self.revoking()
        self.epoch = self.heartbeat("a", 2, KEPT)["epoch"]

    def waiting(self):
        self.revoking()
        self.member, self.epoch = "b", 3

    def static(self):
        self.stable(instance="i")

    def static_left(self):
        self.static()
        self.heartbeat("a", -2, instance="i")

    def full_group(self):
        self.static()
        self.full("b", 0), self.full("c", 0)

    def classic(self):
        self.member = self.join()[3]
        self.epoch = self.join(self.member)[1]
        assert self.sync(self.member, self.epoch, ALL)[0] == 0

    def upgraded(self):
        self.classic()
        assert self.full("z", 0)["error"] == 0

    def mixed(self):
        self.static()
        self.member = self.join()[3]
        self.epoch = self.join(self.member)[1]

    def downgraded(self):
        self.mixed()
        self.heartbeat("a", -1)


STATES = ("unknown", "offsets_only", "stable", "empty", "joined", "revoking", "released", "waiting", "static", "static_left",
          "full_group", "classic", "upgraded", "mixed", "downgraded")
REQUESTS = {
    "heartbeat": lambda g: g.heartbeat(g.member, g.epoch),
    "full heartbeat": lambda g: g.full(g.member, g.epoch, KEPT),
    "owns all": lambda g: g.heartbeat(g.member, g.epoch, ALL),
    "owns nothing": lambda g: g.heartbeat(g.member, g.epoch, []),
    "next epoch": lambda g: g.heartbeat(g.member, g.epoch + 1, []),
    "previous epoch": lambda g: g.heartbeat(g.member, g.epoch - 1, KEPT),
    "previous epoch, owns all": lambda g: g.heartbeat(g.member, g.epoch - 1, ALL),
    "unsubscribe": lambda g: g.heartbeat(g.member, g.epoch, topics=[]),
    "rack": lambda g: g.heartbeat(g.member, g.epoch, rack="r"),
    "unknown member": lambda g: g.heartbeat("x", g.epoch),
    "other instance": lambda g: g.heartbeat(g.member, g.epoch, instance="j"),
    "other member of the instance": lambda g: g.heartbeat("x", g.epoch, instance="i"),
    "rejoin": lambda g: g.full(g.member, 0),
    "rejoin with instance": lambda g: g.full(g.member, 0, instance="i"),
    "join": lambda g: g.full("zz", 0),
    "join without topics": lambda g: g.full("zz", 0, topics=[]),
    "join for a missing topic": lambda g: g.full("zz", 0, topics=["missing"]),
    "join with instance": lambda g: g.full("zz", 0, instance="i"),
    "join with a bad expression": lambda g: g.full("zz", 0, regex="("),
    "join with a bad assignor": lambda g: g.full("zz", 0, assignor="x"),
    "short join": lambda g: g.heartbeat("zz", 0),
    "leave": lambda g: g.heartbeat(g.member, -1),
    "static leave": lambda g: g.heartbeat(g.member, -2, instance="i"),
    "commit": lambda g: g.commit(g.member, g.epoch, 3),
    "commit, version 8": lambda g: g.commit(g.member, g.epoch, 0, 8),
    "commit, next epoch": lambda g: g.commit(g.member, g.epoch + 1, 0),
    "commit, previous epoch": lambda g: g.commit(g.member, g.epoch - 1, 0),
    "commit, previous epoch, moved": lambda g: g.commit(g.member, g.epoch - 1, 3),
    "commit by an administrator": lambda g: g.commit("", -1, 0),
    "fetch": lambda g: g.fetch(g.member, g.epoch, 0),
    "fetch, previous epoch": lambda g: g.fetch(g.member, g.epoch - 1, 0),
    "fetch by an administrator": lambda g: g.fetch(None, -1, 0),
    "delete": lambda g: g.delete(),
    "delete an offset": lambda g: g.delete_offset(0),
    "classic join": lambda g: g.join()[:3],
    "classic rejoin": lambda g: g.join(g.member, KEPT)[:3],
    "classic join, other protocol": lambda g: g.join(protocol="other")[:3],
    "classic sync": lambda g: g.sync(g.member, g.epoch) if g.member in "ab" or g.describe()[0] == 0 else None,
    "classic heartbeat": lambda g: g.classic_heartbeat(g.member, g.epoch),
    "classic heartbeat, next generation": lambda g: g.classic_heartbeat(g.member, g.epoch + 1),
    "classic leave": lambda g: g.leave(g.member),
    "removal of an instance": lambda g: g.leave("", "i"),
}
UNCHANGED = "unchanged"
SETTINGS = {"offsets.topic.num.partitions": 1, "group.initial.rebalance.delay.ms": 0, "group.consumer.max.size": 3,
            "group.consumer.assignment.interval.ms": 0, "group.consumer.assignors": "range"}


def outcomes_of(node):
    """{(state, request): (response, the group afterwards)}, and {(state, None): the group in that state}."""
    client = Client(node.bootstrap)
    assert client.create_topic("t", 4) == 0 and client.create_topic("__consumer_offsets") == 0
    first = Group(client, "first")
    wait_until(lambda: first.full("a", 0).get("assigned") == ALL, "the coordinator and the topic")
    outcomes = {}
    for state, request in itertools.product(STATES, (None, *REQUESTS)):
        group = Case(client, f"{state}: {request}")
        group.topic_id = first.topic_id
        getattr(group, state)()
        response = request and REQUESTS[request](group)
        if request and request.startswith("classic"):
            # Kafka can respond before its records are committed, and describes the committed state. This waits for them.
            assert Group(client, "barrier").commit("", -1, 0) == 0
        after = group.describe(), group.listed()
        outcomes[state, request] = (response, UNCHANGED if after == outcomes[state, None] else after) if request else after
    return outcomes


def fields_of(outcomes):
    """{(state, request, field): value}, so that a deliberate difference pins only the fields that differ."""
    def partitions(rows):
        return rows[0][1] if [topic for topic, _ in rows] == ["t"] else rows

    found = {}
    for (state, request), outcome in outcomes.items():
        response, after = outcome if request else (None, outcome)
        (error, name, epoch, assignment_epoch, assignor, members), listed = outcomes[state, None] if after == UNCHANGED else after
        fields = dict(response) if isinstance(response, dict) else {"response": response}
        fields |= {"group": (error, assignor), "state": name, "epochs": (epoch, assignment_epoch), "listed": listed}
        for id_, instance, rack, epoch, client, topics, regex, owned, target, protocol in members:
            while id_ in fields:  # several members have generated IDs
                id_ += "'"
            fields |= {id_: (instance, rack, client, topics, regex, protocol), f"{id_} epoch": epoch, f"{id_} owns": partitions(owned),
                       f"{id_} target": partitions(target)}
        found |= {(state, request, field): value for field, value in fields.items()}
    return found


@pytest.fixture(scope="module")
def on_kafka():
    def record():
        with temporary_kafka(**SETTINGS) as kafka:
            return outcomes_of(kafka)
    return fields_of(kafka_transcript("group_states", record))


def compare(node, on_kafka, is_fast):
    found = fields_of(outcomes_of(node))
    absent = dict.fromkeys(found | on_kafka)
    assert_same_as_kafka(absent | found, absent | on_kafka, differences(on_kafka, is_fast))


@pytest.mark.promise
@pytest.mark.cluster(**SETTINGS)
def test_with_the_defaults(node, on_kafka):
    compare(node, on_kafka, is_fast=True)


@pytest.mark.cluster(**SETTINGS, cairn_group_consumer_fast_rebalance_enable="false")
def test_with_kafkas_timing(node, on_kafka):
    compare(node, on_kafka, is_fast=False)
