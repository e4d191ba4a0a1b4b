# SPDX-License-Identifier: Apache-2.0
"""A second member joins a consumer group, a share group and a streams group within the assignment interval, on Cairn and
on Kafka. GROUPS.md explains the deliberate differences."""
import time

import pytest

from clusters import temporary_kafka
from share_streams_wire import NewerGroup
from transaction_wire import coordinator_of
from transcripts import assert_same_as_kafka, kafka_transcript
from waiting import wait_until
from wire import Client

pytestmark = pytest.mark.seconds(20)

INTERVAL_MS = 15_000  # the default of group.*.max.assignment.interval.ms
# The members send no heartbeats while the interval passes.
TIMES = {"assignment.interval": INTERVAL_MS, "session.timeout": 600_000, "max.session.timeout": 600_000}
SETTINGS = {f"group.{kind}.{key}.ms": value for kind in ("consumer", "share", "streams") for key, value in TIMES.items()}
BOTH = [0, 1]
DELIBERATE = {
    # Members of a consumer group that waits for an assignment get a shorter heartbeat interval.
    **{("consumer", case): tuple({"error": 0, "epoch": 2, "interval": interval, "assigned": assigned} for interval in (250, 5000))
       for case, assigned in (("second member joins", []), ("heartbeat of the first member", None))},
    # Cairn computes the deferred assignment when the interval ends, and Kafka in the next heartbeat.
    ("consumer", "state after the interval"): (("Reconciling", 3, 3), ("Assigning", 3, 2))}


class Consumer(NewerGroup):
    def enter(self, member):
        return self.full(member, 0)

    def beat(self, member):
        return self.heartbeat(member, 2)

    def start(self):
        wait_until(lambda: self.enter("a").get("assigned") == BOTH, "the first assignment")

    def state(self):
        return self.describe()[1:4]


class Share(NewerGroup):
    def enter(self, member):
        return self.share_heartbeat(member, 0, ["t"])

    def beat(self, member):
        return self.share_heartbeat(member, 2)

    def start(self):
        # With initialized partitions, the first assignment is not empty.
        wait_until(lambda: self.alter_share_offset(0) == (0, [("t", [(0, 0)])]), "the share coordinator")
        assert self.alter_share_offset(0, partition=1) == (0, [("t", [(1, 0)])])
        assert self.enter("a")[4] == ([(BOTH,)],)

    def state(self):
        return self.share_describe()[2:5]


class Streams(NewerGroup):
    def call(self, *arguments):
        self.response = super().call(*arguments)
        return self.response

    def beat(self, member, epoch=2, **more):
        """The fields of streams_heartbeat(), and the heartbeat interval, which it omits."""
        return *self.streams_heartbeat(member, epoch, **more), self.response[3]

    def enter(self, member):
        return self.beat(member, 0, active=[], parts=[("0", ["t"], [], [], [], [], [])], process=member)

    def start(self):
        epoch = self.enter("a")[1]
        wait_until(lambda: self.beat("a", epoch)[3] == [("0", BOTH)], "the initial rebalance delay")

    def state(self):
        return self.streams_describe()[2:5]


def outcomes_of(node, await_deferred_assignment):
    """{(kind, case): response}. A state is (name, group epoch, assignment epoch)."""
    client = Client(node.bootstrap)
    assert client.create_topic("t", 2) == 0
    coordinator_of(client, "consumer", 0)  # FindCoordinator creates the offsets topic
    groups = [kind(client, kind.__name__.lower()) for kind in (Consumer, Share, Streams)]
    outcomes = {}
    for group in groups:
        group.start()
        outcomes[group.name, "second member joins"] = group.enter("b")
        outcomes[group.name, "heartbeat of the first member"] = group.beat("a")
        outcomes[group.name, "state within the interval"] = group.state()
    time.sleep(INTERVAL_MS / 1000 + 1)  # without heartbeats, so that only a timer can compute an assignment
    await_deferred_assignment(groups[0])
    return outcomes | {(group.name, "state after the interval"): group.state() for group in groups}


@pytest.mark.cluster(**SETTINGS)
def test_a_second_member_joins_within_the_interval(node):
    def record():
        with temporary_kafka(**SETTINGS) as kafka:
            return outcomes_of(kafka, lambda group: None)
    on_kafka = kafka_transcript("assignment_interval", record)
    on_cairn = outcomes_of(node, lambda group: wait_until(lambda: group.state()[0] != "Assigning", "the deferred assignment"))
    assert_same_as_kafka(on_cairn, on_kafka, DELIBERATE)
