# SPDX-License-Identifier: Apache-2.0
"""Each request about a share group or a streams group, in each state of the group, gets the same response from Cairn as from
Kafka, and leaves the group in the same state. COMPATIBILITY.md explains the deliberate differences."""
import itertools
import time

import pytest

from clusters import temporary_kafka
from share_streams_wire import ACCEPT, REJECT, RELEASE, RENEW, NewerGroup
from transcripts import assert_same_as_kafka, kafka_transcript
from waiting import WAIT_SECONDS, wait_until
from wire import Client, record_batch


def part(source="t", changelog="log", partitions=0, copartitioned=()):
    return [("0", [source, *copartitioned], [], [(changelog, partitions, 0, [])], [], [], [([0, 1], [], [])] if copartitioned else [])]


class Case(NewerGroup):
    epoch = 2

    def share_fetch(self, *arguments, wait=WAIT_SECONDS * 1000, **more):
        """Each fetch finds records or fails, so the wait does not expire."""
        return super().share_fetch(*arguments, wait=wait, **more)

    def unknown(self):
        pass

    def offsets_only(self):
        assert self.commit("", -1, 0) == 0

    def empty_share(self):
        assert self.alter_share_offset(0)[0] == 0

    def share(self):
        self.empty_share()
        self.epoch = self.share_heartbeat("a", 0, ["s"])[2]

    def acquired(self):
        self.share()
        assert self.share_fetch("a", 0, records=10) == (0, [(0, 0, 0, [(0, 9, 1)])])

    def stable(self, **more):
        self.epoch = self.enter("a", **more)[1]

    def enter(self, member, parts=None, **more):
        return self.streams_heartbeat(member, 0, [], parts or part(), **{"process": member} | more)

    def empty_streams(self):
        self.stable()
        self.streams_heartbeat("a", -1)

    def not_ready(self):
        self.stable(parts=part("missing"))

    def static(self):
        self.stable(instance="i")

    def static_left(self):
        self.static()
        self.streams_heartbeat("a", -2, instance="i")

    def acknowledge(self, *batches, renews=0, epoch=1):
        """The response, and what the member gets next."""
        return self.share_acknowledge("a", epoch, batches, renews), self.share_fetch("a", 2, records=1, strict=1)


SHARE_REQUESTS = {
    "heartbeat": lambda g: g.share_heartbeat("a", g.epoch),
    "full heartbeat": lambda g: g.share_heartbeat("a", g.epoch, ["s"], "r"),
    "next epoch": lambda g: g.share_heartbeat("a", g.epoch + 1),
    "unknown member": lambda g: g.share_heartbeat("x", g.epoch),
    "join for a missing topic": lambda g: g.share_heartbeat("b", 0, ["missing"]),
    "join without topics": lambda g: g.share_heartbeat("b", 0, []),
    "leave": lambda g: g.share_heartbeat("a", -1),
    "alter": lambda g: g.alter_share_offset(3),
    "alter a missing topic": lambda g: g.alter_share_offset(3, "missing"),
    "delete offsets": lambda g: g.delete_share_offsets(),
    "delete offsets of a missing topic": lambda g: g.delete_share_offsets("missing"),
    "named offsets": lambda g: g.share_offsets([("s", [0, 9]), ("missing", [0])]),
    "delete": lambda g: g.delete(),
    "commit": lambda g: g.commit("", -1, 0),
    "delete a committed offset": lambda g: g.delete_offset(0),
    "classic join": lambda g: g.join()[:1],
    "streams join": lambda g: g.enter("z")[:1],
}
SESSION_REQUESTS = {
    "accept": lambda g: g.acknowledge((0, 9, [ACCEPT])),
    "accept the middle": lambda g: g.acknowledge((3, 5, [ACCEPT])),
    "release": lambda g: g.acknowledge((0, 9, [RELEASE])),
    "each offset": lambda g: g.acknowledge((0, 3, [REJECT, 0, RELEASE, ACCEPT])),
    "renew": lambda g: g.acknowledge((0, 9, [RENEW]), renews=1),
    "renew without the flag": lambda g: g.acknowledge((0, 9, [RENEW])),
    "beyond the end": lambda g: g.acknowledge((0, 10, [ACCEPT])),
    "descending": lambda g: g.acknowledge((5, 6, [ACCEPT]), (0, 1, [ACCEPT])),
    "too few types": lambda g: g.acknowledge((0, 9, [ACCEPT, ACCEPT])),
    "wrong session epoch": lambda g: g.acknowledge((0, 9, [ACCEPT]), epoch=7),
    "opening epoch": lambda g: g.acknowledge((0, 9, [ACCEPT]), epoch=0),
    "twice": lambda g: (g.share_acknowledge("a", 1, [(3, 5, [ACCEPT])]), g.share_acknowledge("a", 2, [(3, 5, [ACCEPT])])),
    "of another member": lambda g: (g.share_fetch("b", 0, records=1), g.share_acknowledge("b", 1, [(0, 9, [ACCEPT])])),
    "within a fetch": lambda g: g.share_fetch("a", 1, [(0, 9, [ACCEPT])], records=4, strict=1),
    "within an opening fetch": lambda g: g.share_fetch("a", 0, [(0, 9, [ACCEPT])]),
    "without a session": lambda g: g.share_fetch("x", 1),
    "long member ID": lambda g: g.share_fetch("x" * 37, 0),
    "missing partition": lambda g: g.share_fetch("b", 0, partition=9, wait=200),
    # The pause lets Kafka release the records. It does so after its response, and no request shows the release.
    "close": lambda g: (g.share_acknowledge("a", -1, [(0, 1, [ACCEPT])]), time.sleep(0.3), g.share_fetch("b", 0, records=1, strict=1)),
}
STREAMS_REQUESTS = {
    "heartbeat": lambda g: g.streams_heartbeat("a", g.epoch),
    "owns all": lambda g: g.streams_heartbeat("a", g.epoch, [0, 1] if g.streams_describe()[2] == "Stable" else []),
    "owns an unknown task": lambda g: g.streams_heartbeat("a", g.epoch, [7])[:1],
    "next epoch": lambda g: g.streams_heartbeat("a", g.epoch + 1, []),
    "unknown member": lambda g: g.streams_heartbeat("x", g.epoch),
    "shutdown": lambda g: g.streams_heartbeat("a", g.epoch, shutdown=1),
    "endpoint": lambda g: g.streams_heartbeat("a", g.epoch, endpoint=("h", 1))[:5],
    "topology in a heartbeat": lambda g: g.streams_heartbeat("a", g.epoch, parts=part()),
    "rejoin": lambda g: g.enter("a"),
    "rejoin in version 0": lambda g: g.enter("a", version=0),
    "join with instance": lambda g: g.enter("z", instance="i", process="a")[:2] if "static" in g.name else None,
    "join with another topology": lambda g: g.enter("a", part("u"))[:3],
    "join with an internal topic": lambda g: g.enter("z", part("__consumer_offsets")),
    "join with a sized changelog": lambda g: g.enter("z", part(partitions=2)),
    "join with unequal sources": lambda g: g.enter("a", part(copartitioned=["u"])),
    "leave": lambda g: g.streams_heartbeat("a", -1),
    "static leave": lambda g: g.streams_heartbeat("a", -2, instance="i"),
    "commit": lambda g: g.commit("a", g.epoch, 0),
    "commit, previous epoch": lambda g: g.commit("a", g.epoch - 1, 0),
    "commit, next epoch": lambda g: g.commit("a", g.epoch + 1, 0),
    "commit by an administrator": lambda g: g.commit("", -1, 0),
    "fetch": lambda g: g.fetch("a", g.epoch + 1, 0),
    "delete": lambda g: g.delete(),
    "delete an offset": lambda g: g.delete_offset(0),
    "classic join": lambda g: g.join()[:1],
    "share join": lambda g: g.share_heartbeat("z", 0, ["missing"])[:1],
}
REQUESTS = {"share": SHARE_REQUESTS, "session": SESSION_REQUESTS, "streams": STREAMS_REQUESTS}
STATES = {"share": ("unknown", "offsets_only", "empty_share", "share"), "session": ("acquired",),
          "streams": ("unknown", "offsets_only", "stable", "empty_streams", "not_ready", "static", "static_left")}
CASES = [(kind, state, request) for kind in STATES for state, request in itertools.product(STATES[kind], (None, *REQUESTS[kind]))]
UNCHANGED = "unchanged"
NO_OPERATIONS = -(1 << 31)  # the authorized operations were not requested
SETTINGS = {"offsets.topic.num.partitions": 1, "share.coordinator.state.topic.num.partitions": 1,
            "group.share.assignment.interval.ms": 0, "group.streams.assignment.interval.ms": 0,
            "group.streams.initial.rebalance.delay.ms": 0}


def outcomes_of(node):
    """{(kind, state, request): (response, the group afterwards)}, and {(kind, state, None): the group in that state}."""
    client = Client(node.bootstrap)
    for name, partitions in (("t", 2), ("u", 3), ("log", 2), ("s", 1), ("__consumer_offsets", 1)):
        assert client.create_topic(name, partitions) == 0
    first = Case(client, "first", "s")
    for _ in range(3):
        wait_until(lambda: client.produce("s", 0, record_batch([b"x"] * 10))[0] == 0, "the topic")
    first.learn_topic_id()
    wait_until(lambda: first.alter_share_offset(0) == (0, [("s", [(0, 0)])]), "the coordinators")
    outcomes = {}
    for kind, state, request in CASES:
        group = Case(client, f"{kind}, {state}: {request}", "t" if kind == "streams" else "s")
        group.topic_id = first.topic_id
        getattr(group, state)()
        response = request and REQUESTS[kind][request](group)
        if request and request.startswith("classic"):
            # Kafka can respond before its records are committed, and describes the committed state. This waits for them.
            assert NewerGroup(client, "barrier").commit("", -1, 0) == 0
        described = group.streams_describe() if kind == "streams" else (group.share_describe(), group.share_offsets())
        after = described, group.listed()
        outcomes[kind, state, request] = (response, UNCHANGED if after == outcomes[kind, state, None] else after) if request else after
    return outcomes


@pytest.fixture(scope="module")
def on_kafka():
    def record():
        with temporary_kafka(**SETTINGS) as kafka:
            return outcomes_of(kafka)
    return kafka_transcript("share_streams_states", record)


def acknowledged(request, response, start, lag):
    """DescribeShareGroupOffsets has the current start offset on Cairn, and the previous one on Kafka."""
    member = ("a", None, 2, "wire", "/127.0.0.1", ["s"], ([("s", [0])],))
    group = (0, f"session, acquired: {request}", "Stable", 2, 2, "simple", [member], NO_OPERATIONS)
    return {("session", "acquired", request): tuple(
        (response, ((group, ([("s", [(0, offset, 0, lag, 0)])], 0)), ("share", "Stable", "share"))) for offset in (start, 0))}


def not_ready(epoch, endpoint):
    member = ("a", epoch, None, None, "wire", "/127.0.0.1", 0, "a", endpoint, [], [], [], ([], [], []), ([], [], []), 0)
    topology = (0, [("0", ["missing"], [], [("log", 0, [])], [])])
    group = (0, "streams, not_ready: endpoint", "NotReady", epoch, epoch, topology, [member], NO_OPERATIONS, None, 1, "sticky")
    return group, ("streams", "NotReady", "streams")


def deliberate_differences():
    """{case: (Cairn's outcome, Kafka's)}"""
    next_record = ((0, [0]), (0, [(0, 0, 0, [(10, 10, 1)])]))
    return {**acknowledged("accept", next_record, 10, 20),
            **acknowledged("each offset", ((0, [0]), (0, [(0, 0, 0, [(2, 2, 2)])])), 2, 27),
            **acknowledged("within a fetch", (0, [(0, 0, 0, [(10, 13, 1)])]), 10, 20),
            # Cairn admits a member with an endpoint while source topics are missing. Kafka returns UNKNOWN_SERVER_ERROR.
            ("streams", "not_ready", "endpoint"): (((0, 3, [(1,)], None, None), not_ready(3, ("h", 1))), ((-1,), not_ready(2, None)))}


def differences_of_fairness(on_kafka):
    """A shorter heartbeat interval, and no whole batch for a fetch of one record. The group's state is the same."""
    heartbeats = {("unknown", "join for a missing topic"): ("b", 2, ([],)), ("empty_share", "join for a missing topic"): ("b", 2, ([],)),
                  ("share", "join for a missing topic"): ("b", 3, ([],)), ("share", "heartbeat"): ("a", 2, None),
                  ("share", "full heartbeat"): ("a", 2, ([([0],)],))}
    responses = {("share", *case): [(0, member, epoch, interval, assignment) for interval in (1000, 5000)]
                 for case, (member, epoch, assignment) in heartbeats.items()}
    responses["session", "acquired", "of another member"] = [((0, [(0, 0, 0, [(10, last, 1)])]), (0, [121])) for last in (10, 19)]
    return {case: tuple((response, on_kafka[case][1]) for response in both) for case, both in responses.items()}


@pytest.mark.promise
@pytest.mark.cluster(**SETTINGS)
def test_with_the_defaults(node, on_kafka):
    assert_same_as_kafka(outcomes_of(node), on_kafka, deliberate_differences())


@pytest.mark.cluster(**SETTINGS, cairn_group_consumer_fast_rebalance_enable="false", cairn_group_share_fair_enable="true")
def test_with_kafkas_timing_and_with_fairness(node, on_kafka):
    assert_same_as_kafka(outcomes_of(node), on_kafka, deliberate_differences() | differences_of_fairness(on_kafka))
