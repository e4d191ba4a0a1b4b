# SPDX-License-Identifier: Apache-2.0
"""Kafka's tools for consumer, share and streams groups print the same against Cairn as against Kafka."""
import contextlib
import re

import pytest

from clusters import temporary_kafka
from kafka_process import Toolbox
from needs import need_jars
from share_streams_wire import NewerGroup
from transcripts import assert_same_as_kafka, kafka_transcript
from waiting import wait_until
from wire import Client, record_batch

pytestmark = [pytest.mark.with_clients, pytest.mark.seconds(15)]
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
SETTINGS = {"offsets.topic.num.partitions": 1, "share.coordinator.state.topic.num.partitions": 1,
            "group.share.assignment.interval.ms": 0, "group.streams.initial.rebalance.delay.ms": 0,
            # The members send no heartbeats while the tools run.
            **{f"group.{kind}.{key}.timeout.ms": 600_000
               for kind in ("consumer", "share", "streams") for key in ("session", "max.session")}}


def fill_groups(client):
    """One stable group of each type, with one member and an offset."""
    for name, partitions in (("t", 1), ("streams-store-changelog", 1), ("__consumer_offsets", 1)):
        assert client.create_topic(name, partitions) == 0
    wait_until(lambda: client.produce("t", 0, record_batch([b"x"] * 10))[0] == 0, "the topic")
    consumer, share, streams = groups = [NewerGroup(client, name) for name in ("consumer", "share", "streams")]
    share.learn_topic_id()
    wait_until(lambda: share.alter_share_offset(4) == (0, [("t", [(0, 0)])]), "the coordinators")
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

    consumer, share, streams = fill_groups(Client(node.bootstrap))
    outputs = {("with members", command): printed(command) for command in WITH_MEMBERS}
    consumer.heartbeat("a", -1), share.share_heartbeat("a", -1), streams.streams_heartbeat("a", -1)
    return outputs | {("without members", command): printed(command) for command in WITHOUT_MEMBERS}


@pytest.mark.cluster(**SETTINGS)
def test_kafkas_group_tools_print_the_same(node):
    need_jars()
    with contextlib.closing(Toolbox(node.directory / "tools.log")) as tools:
        def record():
            with temporary_kafka(**SETTINGS) as kafka:
                return outputs_of(kafka, tools)
        expected = kafka_transcript("group_tools", record)
        found = outputs_of(node, tools)
    assert_same_as_kafka(found, expected)
    assert found["with members", "groups --list"] == (
        0, ["GROUP TYPE PROTOCOL", "consumer Consumer consumer", "share Share share", "streams Streams streams"])
