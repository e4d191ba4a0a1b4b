# SPDX-License-Identifier: Apache-2.0
"""The members of a streams group, on the wire, because Kafka Streams would take more processor time than all nodes together."""
import contextlib
import itertools

import wire
from share_streams_wire import NewerGroup
from transaction_wire import coordinator_of

UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, STALE_MEMBER_EPOCH = 25, 110, 113
COORDINATOR_ERRORS = (7, 14, 15, 16)  # a timeout, loading, not available, and moved
JOIN, LEAVE = 0, -1
MEMBERS, STEPS_PER_MEMBER = 2, 100


class Unavailable(Exception):
    """A fault has interrupted the step."""


class Member:
    def __init__(self, name):
        self.name, self.epoch, self.tasks = name, JOIN, []


class StreamsApplication:
    """Its members take turns, so a committed offset must never decrease. It prints records as the other groups' members do."""

    def __init__(self, cluster, group, topic):
        self.cluster, self.group, self.topic = cluster, group, topic
        self.log = cluster.directory / f"{group}.log"
        self.log.touch()
        self.names = (f"member-{number}" for number in itertools.count())
        self.members = [Member(next(self.names)) for _ in range(MEMBERS)]
        self.committed, self.steps = {}, 0

    def step(self):
        self.steps += 1
        with contextlib.suppress(OSError, Unavailable), contextlib.ExitStack() as connections:
            def connect(node):
                return connections.enter_context(contextlib.closing(wire.Client(self.cluster.nodes[node - 1].bootstrap)))
            any_node = connect(self.steps % 3 + 1)
            error, coordinator = coordinator_of(any_node, self.group, 0)
            check(error)
            group = NewerGroup(connect(coordinator), self.group, self.topic)
            if self.steps % STEPS_PER_MEMBER == 0:
                self.members.append(Member(next(self.names)))
                group.streams_heartbeat(self.members.pop(0).name, LEAVE)
            for member in self.members:
                self.heartbeat(group, member)
            partitions = any_node.partitions(self.topic)
            for member in self.members:
                for task in member.tasks:
                    if (leader := partitions[task][0]) > 0:
                        self.process(group, member, task, connect(leader))

    def heartbeat(self, group, member):
        joins = {"parts": [("0", [self.topic], [], [], [], [], [])], "process": member.name} if member.epoch == JOIN else {}
        error, *response = group.streams_heartbeat(member.name, member.epoch, member.tasks, **joins)
        if error in (UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH):
            member.epoch, member.tasks = JOIN, []
            return
        check(error)
        member.epoch, _, active, *_ = response
        if active is not None:
            member.tasks = [task for _, tasks in active for task in tasks]
        others = [task for other in self.members if other is not member and other.epoch >= member.epoch for task in other.tasks]
        assert not set(others) & set(member.tasks), f"two members have the tasks {set(others) & set(member.tasks)}"

    def process(self, group, member, task, leader):
        error, offsets = group.fetch(None, -1, task)
        check(error)
        start, acknowledged = max(offsets[0][0], 0), self.committed.pop(task, 0)
        assert start >= acknowledged, f"the committed offset of task {task} went back from {acknowledged} to {start}"
        self.committed[task] = start
        records = [record for record in wire.records(leader.fetch(self.topic, task, start, wait_ms=0)[2]) if record[0] >= start]
        if not records:
            return
        with self.log.open("a") as log:
            log.writelines(f"<{task} {offset} {value.decode()}>\n" for offset, _, value in records)
        end = records[-1][0] + 1
        request = ("s", "i", "s", "s", [("s", [("i", "q", "i", "s")])])
        values = (self.group, member.epoch, member.name, None, [(self.topic, [(task, end, -1, "")])])
        error = group.call(wire.OFFSET_COMMIT, 9, request, values, ([("s", [("i", "h")])],))[0][0][1][0][1]
        if error not in (UNKNOWN_MEMBER_ID, STALE_MEMBER_EPOCH):
            check(error)
            self.committed[task] = end


def check(error):
    if error in COORDINATOR_ERRORS:
        raise Unavailable
    assert error == 0, f"the coordinator returned error {error}"
