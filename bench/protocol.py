# SPDX-License-Identifier: Apache-2.0
"""The Kafka requests that prepare and probe a measurement, sent with the hand-written client of the tests."""

import pathlib
import struct
import sys
import time
from collections.abc import Callable
from typing import TypeVar

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "packaging/python"))
import bit_flips  # noqa: E402
import cairn_testing  # noqa: E402
import loop_disk  # noqa: E402
import s3_mock  # noqa: E402
import steady_clients  # noqa: E402
import waiting  # noqa: E402
import wire  # noqa: E402
from cairn_process import free_port  # noqa: E402
from share_streams_wire import NewerGroup  # noqa: E402
from wire import Client, array, compact, compact_array, data, record_batch, string  # noqa: E402

__all__ = ["Client", "bit_flips", "cairn_testing", "free_port", "loop_disk", "record_batch", "s3_mock", "steady_clients", "waiting", "wire"]

ELECT_LEADERS, DESCRIBE_QUORUM = 43, 55
TOPIC_ALREADY_EXISTS = 36
LATEST = -1
GROUP, TRANSACTIONAL_ID = 0, 1  # key types of FindCoordinator
SMALL_BATCH = record_batch([b"x" * 100])

Value = TypeVar("Value")
Member = tuple[int, str]  # generation and member id
Partitions = dict[str, list[int]]  # by topic


def until(condition: Callable[[], Value | None], what: str, seconds: float = 120) -> Value:
    """Polls until the condition returns a true value. The pause is 1 % of the wait so far, at least 1 ms."""
    began = time.monotonic()
    while (waited := time.monotonic() - began) < seconds:
        try:
            if value := condition():
                return value
        except (OSError, AssertionError, struct.error):
            pass
        time.sleep(max(0.001, waited / 100))
    raise TimeoutError(f"timed out after {seconds} s waiting for {what}")


def create_topic(address: str, topic: str, partitions: int = 1, replicas: int = 1, **configs: object) -> None:
    """Retries, because a broker that has just started may still be fenced."""
    until(lambda: Client(address, 60).create_topic(topic, partitions, replicas, **configs) in (0, TOPIC_ALREADY_EXISTS), f"topic {topic}")


def create_assigned_topic(address: str, topic: str, replicas: list[int]) -> None:
    """One partition, led by the first of the replicas."""
    assignment = struct.pack(">i", 0) + array([struct.pack(">i", node) for node in replicas])
    body = array([string(topic) + struct.pack(">ih", -1, -1) + array([assignment]) + array([])]) + struct.pack(">ib", 10000, 0)

    def created() -> bool:
        response = Client(address).call(wire.CREATE_TOPICS, 2, body)
        response.take(8), response.string()
        return response.number("h") in (0, TOPIC_ALREADY_EXISTS)
    until(created, f"topic {topic}")


def count_successes(response: wire.Cursor) -> int:
    """Partitions without an error in a response to ListOffsets 1 or Produce 3."""
    count = 0
    for _ in range(response.number("i")):
        response.string()
        count += sum(code == 0 for _, code, _, _ in struct.iter_unpack(">ihqq", response.take(22 * response.number("i"))))
    return count


def count_served(address: str, partitions: Partitions) -> int:
    """How many of the partitions this node leads and has opened."""
    topics = [string(topic) + array([struct.pack(">iq", index, LATEST) for index in indexes]) for topic, indexes in partitions.items()]
    return count_successes(Client(address, 60).call(wire.LIST_OFFSETS, 1, struct.pack(">i", -1) + array(topics)))


def write_to_each(address: str, topic: str, partitions: int) -> bool:
    """Sends one record to each partition with acks=all. Returns whether all were acknowledged."""
    batches = array([struct.pack(">i", index) + data(SMALL_BATCH) for index in range(partitions)])
    body = string(None) + struct.pack(">hi", -1, 60_000) + array([string(topic) + batches])
    return count_successes(Client(address, 120).call(wire.PRODUCE, 3, body)) == partitions


def elect_preferred_leaders(address: str) -> None:
    Client(address, 60).call(ELECT_LEADERS, 1, struct.pack(">bii", 0, -1, 10000))


def coordinator(address: str, key_type: int, key: str) -> int | None:
    response = Client(address).call(wire.FIND_COORDINATOR, 1, string(key) + bytes([key_type]))
    response.take(4)
    code, _ = response.number("h"), response.string()
    return None if code else response.number("i")


def join_group(address: str, group: str) -> Member | None:
    """Joins as the only member. Returns None while the node is not the coordinator."""
    client, minute = Client(address), struct.pack(">i", 60000)
    protocols = array([string("range") + data(b"")])
    response = client.call(wire.JOIN_GROUP, 2, string(group) + 2 * minute + string("") + string("consumer") + protocols)
    response.take(4)
    if response.number("h"):
        return None
    generation = response.number("i")
    response.string(), response.string()
    member_id = response.string()
    assignments = array([string(member_id) + data(b"")])
    response = client.call(wire.SYNC_GROUP, 1, string(group) + struct.pack(">i", generation) + string(member_id) + assignments)
    response.take(4)
    return None if response.number("h") else (generation, member_id)


def commit_offset(client: Client, group: str, member: Member, topic: str) -> int:
    """Returns the error code."""
    generation, member_id = member
    offsets = array([string(topic) + array([struct.pack(">iq", 0, 1) + string("")])])
    body = string(group) + struct.pack(">i", generation) + string(member_id) + struct.pack(">q", -1) + offsets
    response = client.call(wire.OFFSET_COMMIT, 2, body)
    response.take(4), response.string(), response.take(8)
    return response.number("h")


def start_share_group(address: str, group: str, topic: str) -> None:
    """Creates the group at offset 0 of partition 0, because a share group starts at the end by default."""
    def is_set() -> bool:
        coordinator(address, GROUP, group)
        return bool(NewerGroup(Client(address, 60), group, topic).alter_share_offset(0) == (0, [(topic, [(0, 0)])]))
    until(is_set, f"share group {group}")


def active_controller(address: str) -> int | None:
    body = compact_array([compact("__cluster_metadata") + compact_array([struct.pack(">i", 0) + b"\0"]) + b"\0"]) + b"\0"
    header = struct.pack(">hhi", DESCRIBE_QUORUM, 0, 1) + string("bench") + b"\0"
    client = Client(address)
    client.socket.sendall(data(header + body))
    _, response = client.receive()
    response.tags()
    if response.number("h"):
        return None
    response.uvarint(), response.compact(), response.uvarint(), response.number("i")
    return None if response.number("h") else response.number("i")
