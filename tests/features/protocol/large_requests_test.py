# SPDX-License-Identifier: Apache-2.0
"""No request takes more than the node's memory budget or blocks a shard. Each array of each API is filled with one element
repeated, and with distinct ones. The node must respond, or close the connection and log the reason."""
import contextlib
import os
import pathlib
import re
import resource
import select
import struct

import pytest
from schema_requests import Variant, all_apis

from clusters import temporary_cluster
from cmake_projects import has_asan
from command_line import Cli
from share_streams_wire import NewerGroup
from transaction_wire import Owner
from waiting import wait_until
from wire import API_VERSIONS, DESCRIBE_LOG_DIRS, FIRST_FLEXIBLE, Client, compact_array

pytestmark = [pytest.mark.staged, pytest.mark.seconds(60)]
REQUEST_BYTES = int(os.environ.get("CAIRN_REQUEST_BYTES", "300000"))
BUDGET = 64 << 20  # for requests, and the same for responses
MEMORY_LIMIT = 2 << 30  # ends a node before it exhausts the machine
LONGEST_BLOCK = 1.0  # in seconds of the node's CPU time; a broker is fenced after 2 s
PARTITIONS = 200
APIS = sorted((api for api in all_apis() if any(api.arrays())), key=lambda api: api.name.startswith("Delete"))
RESOURCES = [{"ResourceType": 2, "ResourceName": "t"}, {"ResourceType": 4, "ResourceName": "1"}, {"ResourceType": 32, "ResourceName": "g"}]


def populate(node, stack):
    """Makes each name in a request stand for a large response. Returns the ID of the topic."""
    cli = Cli(node.bootstrap)
    cli("topic", "create", "t", "--partitions", PARTITIONS)
    cli("produce", "t", "--partitioner", "round-robin", stdin="v\n" * PARTITIONS)
    producer = Owner(node.bootstrap, "x")
    assert all(producer.write("t", b"v", partition=index)[0] == 0 for index in range(PARTITIONS))
    cli("group", "reset", "g", "--topic", "t", "--to", "beginning")
    cli("group", "reset", "shared", "--share", "--topic", "t", "--to", "beginning")
    cli("acl", "allow", "--principal", "t", "--topic", "t", "--operation", "All")
    client = stack.enter_context(contextlib.closing(Client(node.bootstrap)))
    consumers, shared = NewerGroup(client, "g"), NewerGroup(client, "shared")
    for number in range(50):
        assert consumers.full(f"m{number}", 0)["error"] == 0 and shared.share_heartbeat(f"m{number}", 0, ["t"])[0] == 0
    for _ in range(200):
        stack.enter_context(contextlib.closing(Client(node.bootstrap))).call(API_VERSIONS, 0, b"")
    shared.learn_topic_id()
    return shared.topic_id


@contextlib.contextmanager
def populated_node():
    settings = {"queued_max_request_bytes": BUDGET, "socket_request_max_bytes": BUDGET,
                "offsets_topic_num_partitions": 2, "transaction_state_log_num_partitions": 2,
                "share_coordinator_state_topic_num_partitions": 2, "auto_create_topics_enable": "false",
                "authorizer_class_name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super_users": "User:ANONYMOUS",
                "group_consumer_session_timeout_ms": 900_000, "group_consumer_max_session_timeout_ms": 900_000,
                "group_share_session_timeout_ms": 900_000, "group_share_max_session_timeout_ms": 900_000}
    with contextlib.ExitStack() as stack:
        with pytest.MonkeyPatch.context() as patch:
            # AddressSanitizer would keep freed memory. Its shadow memory exceeds any RLIMIT_DATA, so it applies the limit itself.
            patch.setenv("ASAN_OPTIONS", f"quarantine_size_mb=1:hard_rss_limit_mb={MEMORY_LIMIT >> 20}", prepend=":")
            node = stack.enter_context(temporary_cluster(1, **settings)).nodes[0]
        if not has_asan():
            resource.prlimit(node.process.pid, resource.RLIMIT_DATA, (MEMORY_LIMIT, MEMORY_LIMIT))
        yield node, populate(node, stack)


@pytest.fixture(scope="module")
def populated():
    """Returns the running node and its topic's ID. A node that a request has ended is replaced."""
    with contextlib.ExitStack() as stack:
        nodes = []

        def current():
            if not nodes or nodes[-1][0].process.poll() is not None:
                nodes.append(stack.enter_context(populated_node()))
            return nodes[-1]
        yield current


class Watch:
    """The memory and CPU time of a node."""

    def __init__(self, node):
        self.process = pathlib.Path(f"/proc/{node.process.pid}")
        (self.process / "clear_refs").write_text("5")
        self.memory_before = self.peak_memory()

    def peak_memory(self):
        return int(re.search(r"VmHWM:\s+(\d+)", (self.process / "status").read_text())[1]) << 10

    def cpu_seconds(self):
        return sum(map(int, (self.process / "stat").read_text().rpartition(")")[2].split()[11:13])) / os.sysconf("SC_CLK_TCK")


def send(node, api, body):
    """Returns the growth of the node's memory, and the longest time in which a shard served no other request."""
    watch, longest = Watch(node), 0
    address = node.bootstrap if "broker" in api.listeners else f"127.0.0.1:{node.controller_port}"
    with contextlib.ExitStack() as stack:
        client, to_broker, to_controller = (stack.enter_context(contextlib.closing(Client(one)))
                                            for one in (address, node.bootstrap, f"127.0.0.1:{node.controller_port}"))
        logged = node.log.stat().st_size
        client.send(api.key, api.version, body)
        while not select.select([client.socket], [], [], 0.002)[0]:
            before = watch.cpu_seconds()
            to_broker.call(DESCRIBE_LOG_DIRS, 2, compact_array([]) + b"\0")  # all data shards take part
            to_controller.call(API_VERSIONS, 0, b"")
            longest = max(longest, watch.cpu_seconds() - before)
        try:
            client.read(struct.unpack(">i", client.read(4))[0])
        except ConnectionError:
            wait_until(lambda: node.log.stat().st_size > logged, "a log line with the reason")
    return watch.peak_memory() - watch.memory_before, longest


def variants_of(api, topic_id):
    group = "shared" if "Share" in api.name else "g"
    values = {"TopicId": topic_id, "ConfigurationKeys": "cairn.status.connections", "TransactionalIds": "x", "TransactionalId": "x",
              **dict.fromkeys(("GroupId", "GroupIds", "Groups", "GroupsNames"), group), "MemberEpoch": 0, "Acks": 1, "ValidateOnly": 1,
              **dict.fromkeys(("MaxBytes", "PartitionMaxBytes", "ResponsePartitionLimit"), 2**31 - 1), "ReplicaId": -1,
              **dict.fromkeys(("TimeoutMs", "RebalanceTimeoutMs", "SessionTimeoutMs"), 6000), "NumPartitions": PARTITIONS,
              "ReplicationFactor": 1, "IncludeSynonyms": 1, "IncludeDocumentation": 1, "Count": 2 * PARTITIONS}
    seen = set()
    for path in api.arrays():
        for resource_values in RESOURCES if "Configs" in api.name else [{}]:
            for is_distinct in (False, True):
                for prefers_null in (False, True):
                    variant = Variant(path, is_distinct, values | resource_values, prefers_null)
                    if (sample := api.request(variant, 200)) not in seen:
                        seen.add(sample)
                        yield variant, f"{'.'.join(path)} distinct={is_distinct} null={prefers_null} {resource_values or ''}"


@pytest.mark.parametrize("api", APIS, ids=lambda api: api.name)
def test_a_large_request_harms_no_other_client(populated, api):
    node, topic_id = populated()
    if api.is_flexible:
        FIRST_FLEXIBLE.setdefault(api.key, api.version)
    harms = []
    for variant, name in variants_of(api, topic_id):
        memory, blocked = send(node, api, api.request(variant, REQUEST_BYTES))
        if memory > 2 * BUDGET or blocked > LONGEST_BLOCK:
            harms.append(f"{name}: {memory >> 20} MiB, blocked for {blocked:.2f} s")
    assert not harms, "\n".join(harms)
