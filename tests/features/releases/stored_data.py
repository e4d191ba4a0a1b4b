# SPDX-License-Identifier: Apache-2.0
"""What store_release.py and stored_data_test.py share. An archive in stored/ has the log directory `data`, and `expected.json`
with the node's settings and what the release itself returned for that directory. From 0.3.0 on, it also has the remote store
`store`, and from 0.4.0 on the profiles in `config`. The archive `balancing` has the directories of two nodes instead."""
import json
import re
import struct

from cairn_process import free_port
from command_line import Cli
from findings import LONG_TIMEOUT
from group_wire import Group
from protection import client_settings, write_properties
from released import HERE, TIERED
from share_streams_wire import NewerGroup
from wire import Client

STOPS = ("clean", "killed")
RECORDS = 1000
USER, PASSWORD = "alice", "wonder"

MOVED_PARTITIONS = 4


def journaled_partitions(commit):
    """Enough for every shard to write to a shared journal."""
    return range(6 if commit in TIERED else 1)


def overlapping_records(node):
    """The journals' records whose write began before an earlier one was durable. Only version 4 has such records."""
    found = []
    for journal in (file.read_bytes() for file in node.directory.glob("data/cairn-journal-*")):
        magic, version, block_size, _, salt = struct.unpack_from(">8siiiq", journal)
        assert magic == b"CAIRNJNL" and version >= 4, (magic, version)
        for at in range(8192, len(journal), block_size):
            length, record_salt, overlap = struct.unpack_from(">iqB", journal, at + 4)
            if record_salt == salt and overlap:
                found.append(journal[at:at + length])
    return found


def remote_objects(node):
    """{name: content} of the segments in the node's folder store."""
    store = node.directory / "store"
    return {str(file.relative_to(store)): file.read_bytes() for file in store.glob("*/*/*")}


def tiers_of(cli):
    return cli.json("topic", "describe", "tiered")[0]["partitions"][0]["tiers"]


def read_tiered(cli):
    return {isolation: cli("consume", "tiered", "--exit", "--isolation", isolation, "-f", "%o %T %k %s\n").splitlines()
            for isolation in ("committed", "uncommitted")}


def check_security(node):
    def cli_with(password):
        settings = client_settings("SASL_PLAINTEXT", "SCRAM-SHA-512", user=USER, password=password)
        properties = write_properties(node.directory / "client.properties", settings)
        return Cli(f"127.0.0.1:{node.sasl_port}", *LONG_TIMEOUT, "--command-config", properties)
    cli_with(PASSWORD)("produce", "allowed", stdin="one\n")
    assert "TOPIC_AUTHORIZATION_FAILED" in cli_with(PASSWORD).attempt("produce", "rolled", stdin="one\n").stderr
    assert "SASL_AUTHENTICATION_FAILED" in cli_with("wrong").attempt("produce", "allowed", stdin="one\n").stderr


def form_pair(cluster):
    """The first of two nodes is the only controller."""
    first, second = cluster.nodes
    second.settings |= {"process.roles": "broker", "listeners": f"PLAINTEXT://{second.bootstrap}"}
    for node in cluster.nodes:
        node.settings |= {"controller.quorum.voters": f"1@127.0.0.1:{first.controller_port}", "default.replication.factor": 1,
                          "min.insync.replicas": 1, "cairn.data.shards": 2, "log.retention.ms": -1, "cairn.balancer.settle.ms": 1000}


def archive_of(commit, stop):
    return HERE / f"stored/{commit}-{stop}.tar.xz"


def configure(node, settings, **fields):
    """Replaces the node's settings, and fills in its directory and ports, or these fields."""
    node.sasl_port = free_port()
    node.settings = {key: str(value).format_map(vars(node) | fields) for key, value in settings.items()}


def portable(node, outputs):
    """The JSON outputs without the node's directory and ports."""
    text = json.dumps(outputs).replace(str(node.directory), "DIRECTORY")
    return json.loads(re.sub(r'"port": \d+', '"port": 0', re.sub(r"127\.0\.0\.1:\d+", "ADDRESS", text)))


def newer_groups(node):
    """The consumer group, the share group and the streams group. All read the topic `jobs`."""
    client = Client(node.bootstrap)
    groups = Group(client, "consumer", "jobs"), NewerGroup(client, "share", "jobs"), NewerGroup(client, "streams", "jobs")
    groups[1].learn_topic_id()
    for group in groups:
        group.topic_id = groups[1].topic_id
    return groups


def describe_groups(consumer, share, streams):
    """Members, epochs, assignments and offsets, as JSON values."""
    described = {"consumer": (consumer.describe(), consumer.fetch(None, -1, 0)), "share": (share.share_describe(), share.share_offsets()),
                 "streams": (streams.streams_describe(), streams.fetch(None, -1, 0))}
    return json.loads(json.dumps(described))
