#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each request about a share group or a streams group, in each state of the group, gets the same response from Cairn as from
Kafka, and leaves the group in the same state. Cairn runs with Kafka's timing. COMPATIBILITY.md explains the exceptions."""
import itertools
import pathlib
import sys
import time

from clusters import temporary_node
from waiting import wait_until
from clusters import temporary_kafka
from needs import need_jars
from share_streams_wire import ACCEPT, REJECT, RELEASE, RENEW, NewerGroup
from wire import Client, record_batch


def part(source="t", changelog="log", partitions=0, copartitioned=()):
    return [("0", [source, *copartitioned], [], [(changelog, partitions, 0, [])], [], [], [([0, 1], [], [])] if copartitioned else [])]


class Case(NewerGroup):
    epoch = 2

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
        assert self.share_fetch("a", 0, records=10, wait=5000) == (0, [(0, 0, 0, [(0, 9, 1)])])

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
    "missing partition": lambda g: g.share_fetch("b", 0, partition=9),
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
CASES = [*itertools.product(["share"], ("unknown", "offsets_only", "empty_share", "share"), SHARE_REQUESTS),
         *itertools.product(["session"], ["acquired"], SESSION_REQUESTS),
         *itertools.product(["streams"], ("unknown", "offsets_only", "stable", "empty_streams", "not_ready", "static", "static_left"),
                            STREAMS_REQUESTS)]
DELIBERATE = {*(("session", "acquired", request) for request in ("accept", "each offset", "within a fetch")),
              ("streams", "not_ready", "endpoint")}


def outcomes_of(node):
    client = Client(node.bootstrap, 60)
    for name, partitions in (("t", 2), ("u", 3), ("log", 2), ("s", 1), ("__consumer_offsets", 1)):
        assert client.create_topic(name, partitions) == 0
    first = Case(client, "first", "s")
    for _ in range(3):
        wait_until(lambda: client.produce("s", 0, record_batch([b"x"] * 10))[0] == 0, 30, "the topic")
    first.learn_topic_id()
    wait_until(lambda: first.alter_share_offset(0) == (0, [("s", [(0, 0)])]), 60, "the coordinators")
    outcomes = {}
    for kind, state, request in CASES:
        group = Case(client, f"{kind}, {state}: {request}", "t" if kind == "streams" else "s")
        group.topic_id = first.topic_id
        getattr(group, state)()
        response = REQUESTS[kind][request](group)
        described = group.streams_describe() if kind == "streams" else (group.share_describe(), group.share_offsets())
        outcomes[kind, state, request] = (response, described, group.listed())
    return outcomes


def main():
    need_jars()
    settings = {"offsets.topic.num.partitions": 1, "share.coordinator.state.topic.num.partitions": 1,
                "group.share.assignment.interval.ms": 0, "group.streams.assignment.interval.ms": 0,
                "group.streams.initial.rebalance.delay.ms": 0}
    with temporary_kafka(**settings) as node:
        expected = outcomes_of(node)
    with temporary_node(**settings, **{"cairn.group.consumer.fast.rebalance.enable": "false", "cairn.group.share.fair.enable": "false"}) as node:
        found = outcomes_of(node)
    different = {case for case in CASES if found[case] != expected[case]}
    assert different == DELIBERATE, "\n".join(f"{case}\n  Cairn {found[case]}\n  Kafka {expected[case]}"
                                              for case in sorted(different ^ DELIBERATE))
    print(f"{len(CASES)} pairs, {len(different)} deliberately different")


if __name__ == "__main__":
    main()
