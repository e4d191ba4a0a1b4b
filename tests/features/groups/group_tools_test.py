#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Kafka's tools for consumer, share and streams groups print the same against Cairn as against Kafka."""
import pathlib
import re
import sys

from clusters import temporary_node
from waiting import wait_until
from kafka_process import Toolbox
from clusters import temporary_kafka
from needs import need_jars
from share_streams_wire import NewerGroup
from wire import Client, record_batch

TOPOLOGY = [("0", ["t"], [], [("streams-store-changelog", 0, 0, [])], [], [], [])]
VIEWS = ("", "--verbose", "--members", "--members --verbose", "--state", "--state --verbose")
WITH_MEMBERS = [
    "groups --list", "groups --list --share", "groups --list --streams", "groups --list --consumer",
    *(command for kind in ("consumer", "share", "streams") for command in (
        f"{kind}-groups --list", f"{kind}-groups --list --state",
        *(f"{kind}-groups --describe --group {kind} {view}" for view in VIEWS),
        f"{kind}-groups --describe --group missing", f"{kind}-groups --delete --group {kind}"))]
WITHOUT_MEMBERS = [
    *(command for kind, topic in (("consumer", "--topic"), ("share", "--topic"), ("streams", "--input-topic")) for command in (
        f"{kind}-groups --describe --group {kind} --state",
        f"{kind}-groups --reset-offsets --group {kind} {topic} t --to-earliest --execute",
        f"{kind}-groups --describe --group {kind}",
        f"{kind}-groups --delete-offsets --group {kind} {topic} t",
        f"{kind}-groups --delete --group {kind}")),
    "groups --list"]


def fill_groups(client):
    """One stable group of each type, with one member and an offset."""
    for name, partitions in (("t", 1), ("streams-store-changelog", 1), ("__consumer_offsets", 1)):
        assert client.create_topic(name, partitions) == 0
    wait_until(lambda: client.produce("t", 0, record_batch([b"x"] * 10))[0] == 0, 30, "the topic")
    consumer, share, streams = groups = [NewerGroup(client, name) for name in ("consumer", "share", "streams")]
    share.learn_topic_id()
    wait_until(lambda: share.alter_share_offset(4) == (0, [("t", [(0, 0)])]), 60, "the coordinators")
    share.share_heartbeat("a", 0, ["t"])
    assert consumer.commit("a", consumer.heartbeat("a", 0, [], ["t"], timeout=60_000)["epoch"], 0) == 0
    epoch = streams.streams_heartbeat("a", 0, [], TOPOLOGY, process="p")[1]
    assert streams.streams_heartbeat("a", epoch, [0])[0] == 0
    assert streams.commit("a", epoch, 0) == 0
    return groups


def outputs_of(node, tools):
    def printed(command):
        name, *words = command.split()
        status, text = tools.run(name, "--bootstrap-server", node.bootstrap, *words)
        return status, sorted(" ".join(line.split()) for line in re.sub(r"127.0.0.1:\d+", "ADDRESS", text).splitlines())

    consumer, share, streams = fill_groups(Client(node.bootstrap, 60))
    outputs = [printed(command) for command in WITH_MEMBERS]
    consumer.heartbeat("a", -1), share.share_heartbeat("a", -1), streams.streams_heartbeat("a", -1)
    return outputs + [printed(command) for command in WITHOUT_MEMBERS]


def main():
    need_jars()
    settings = {"offsets.topic.num.partitions": 1, "share.coordinator.state.topic.num.partitions": 1,
                "group.share.assignment.interval.ms": 0, "group.streams.initial.rebalance.delay.ms": 0}
    outputs = []
    for server in (kafka, cairn):
        with server(**settings) as node:
            tools = Toolbox(node.directory / "tools.log")
            try:
                outputs.append(outputs_of(node, tools))
            finally:
                tools.close()
    different = [f"{command}\n  Kafka {expected}\n  Cairn {found}"
                 for command, expected, found in zip(WITH_MEMBERS + WITHOUT_MEMBERS, *outputs, strict=True) if found != expected]
    assert not different, "\n".join(different)
    assert outputs[1][0] == (0, ["GROUP TYPE PROTOCOL", "consumer Consumer consumer", "share Share share", "streams Streams streams"])
    print(f"{len(outputs[0])} commands print the same")


if __name__ == "__main__":
    main()
