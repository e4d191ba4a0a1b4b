# SPDX-License-Identifier: Apache-2.0
"""What store_release.py and stored_data_test.py share. An archive in stored/ has the log directory `data`, and `expected.json`
with the node's settings and what the release itself returned for that directory."""
import json
import re

from cairn_process import free_port
from group_wire import Group
from released import HERE
from share_streams_wire import NewerGroup
from wire import Client

STOPS = ("clean", "killed")
RECORDS = 1000
USER, PASSWORD = "alice", "wonder"


def archive_of(commit, stop):
    return HERE / f"stored/{commit}-{stop}.tar.xz"


def configure(node, settings):
    """Replaces the node's settings, and fills in its directory and ports."""
    node.sasl_port = free_port()
    node.settings = {key: str(value).format_map(vars(node)) for key, value in settings.items()}


def portable(node, outputs):
    """The JSON outputs without the node's directory and ports."""
    text = json.dumps(outputs).replace(str(node.directory), "DIRECTORY")
    return json.loads(re.sub(r'"port": \d+', '"port": 0', re.sub(r"127\.0\.0\.1:\d+", "ADDRESS", text)))


def newer_groups(node):
    """The consumer group, the share group and the streams group. All read the topic `jobs`."""
    client = Client(node.bootstrap, 60)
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
