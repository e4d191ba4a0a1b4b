# SPDX-License-Identifier: Apache-2.0
"""The number of data shards is invisible to clients. Each script runs against nodes with 1, 3 and 16 shards, asserts what
Kafka's protocol demands, and returns what it saw, which must be the same for all three."""
import contextlib
import functools
import os
import pathlib
import re
import struct
import time
import zlib
from typing import NamedTuple

import pytest

import wire
from clusters import temporary_node
from command_line import Cli
from left_open import Producer
from transaction_wire import coordinator_of
from waiting import poll, wait_for_records, wait_until
from wire import Client, array, compact, compact_array, data, in_time, record_batch, string

SHARD_COUNTS = [int(count) for count in os.environ.get("CAIRN_SHARD_COUNTS", "1,3,16").split(",")]
MIB = 1 << 20
NOW = int(time.time() * 1000)
LIST_GROUPS, ALTER_REPLICA_LOG_DIRS, DELETE_GROUPS = 16, 34, 42
UNKNOWN_TOPIC_OR_PARTITION, SESSION_NOT_FOUND, INVALID_SESSION_EPOCH, UNKNOWN_TOPIC_ID = 3, 70, 71, 100
SHUFFLED = [5, 0, 7, 2, 1, 6, 3, 4]
RATE = 100_000
# A response reports the throttle time that remains. The quota window is stretched and the rate divided by this factor, so that
# a delay of seconds does not matter.
STRETCH = 100

pytestmark = pytest.mark.seconds(15)


@pytest.fixture(scope="module")
def nodes():
    """{shard count: node}"""
    with contextlib.ExitStack() as stack, pytest.MonkeyPatch.context() as patch:
        # AddressSanitizer would keep freed memory.
        patch.setenv("ASAN_OPTIONS", "quarantine_size_mb=1", prepend=":")
        yield {shards: stack.enter_context(temporary_node(
            cairn_data_shards=shards, quota_window_num=2, quota_window_size_seconds=STRETCH, auto_create_topics_enable="false",
            offsets_topic_num_partitions=16, transaction_state_log_num_partitions=16)) for shards in SHARD_COUNTS}


def on_every_node(script):
    """A test that compares what `script(node)` returns."""
    def check(nodes):
        seen = {}
        for shards, node in nodes.items():
            print(f"with {shards} shards")
            seen[shards] = script(node)
        first, *others = seen
        for shards in others:
            for step, (expected, found) in enumerate(zip(seen[first], seen[shards], strict=True)):
                assert found == expected, f"step {step} with {shards} shards: {found!r:.400}, with {first}: {expected!r:.400}"
    return check


def ints(values):
    return [struct.pack(">i", value) for value in values]


@functools.cache
def batch_of(size):
    return record_batch([bytes(size)], NOW)


def with_topics(node, partitions, *topics):
    client = Client(node.bootstrap)
    for topic in topics:
        assert client.create_topic(topic, partitions) == 0
        wait_until(lambda name=topic: all(client.latest_offset(name, i) == 0 for i in range(partitions)), "leaders")
    return client


def fill(client, topic, partitions, size, count=1):
    for partition in partitions:
        assert client.produce(topic, partition, batch_of(size))[0] == 0
        for _ in range(count - 1):
            assert client.produce(topic, partition, batch_of(size), acks=1)[0] == 0
        wait_for_records(lambda index=partition: client.latest_offset(topic, index) >= count, "the commit")


# ---- Fetch ----

class Partition(NamedTuple):
    index: int
    error: int
    offsets: tuple  # high watermark, last stable offset, log start offset
    size: int
    checksum: int


class Fetched(NamedTuple):
    throttle_ms: int
    error: int
    has_session: bool
    topics: list  # (name, [Partition])

    @property
    def partitions(self):
        return [partition for _, partitions in self.topics for partition in partitions]

    @property
    def with_records(self):
        return [partition.index for partition in self.partitions if partition.size]

    @property
    def size(self):
        return sum(partition.size for partition in self.partitions)


class Fetcher:
    """Fetch v12, or v13 if `ids` maps topic names to IDs. It remembers the session and the epoch of its next request."""

    def __init__(self, client, ids=None, client_id="wire"):
        self.client, self.ids, self.client_id, self.session, self.epoch = client, ids, client_id, 0, -1

    def open(self, wanted, **options):
        self.epoch = 0
        return self.fetch(wanted, **options)

    def name(self, topic):
        return self.ids[topic] if self.ids else compact(topic)

    def fetch(self, wanted=None, forget=None, max_bytes=50 * MIB, partition_max_bytes=MIB, min_bytes=1, wait_ms=0):
        """`wanted` is {topic: {partition: offset}}, and `forget` is {topic: [partition]}."""
        topics = [self.name(topic) + compact_array([struct.pack(">iiqiqib", index, -1, offset, -1, -1, partition_max_bytes, 0)
                                                    for index, offset in offsets.items()]) + b"\0"
                  for topic, offsets in (wanted or {}).items()]
        forgotten = [self.name(topic) + compact_array(ints(indexes)) + b"\0" for topic, indexes in (forget or {}).items()]
        body = struct.pack(">iiiibii", -1, wait_ms, min_bytes, max_bytes, 0, self.session, self.epoch)
        body += compact_array(topics) + compact_array(forgotten) + compact("") + b"\0"
        response = self.client.call(wire.FETCH, 13 if self.ids else 12, body, self.client_id)
        throttle_ms, error, session = struct.unpack(">ihi", response.take(10))
        if error == 0 and session != 0:
            assert self.epoch == 0 or session == self.session, "the session ID changed"
            self.session, self.epoch = session, self.epoch + 1
        return Fetched(throttle_ms, error, session != 0, [self.read_topic(response) for _ in range(response.uvarint() - 1)])

    def read_topic(self, response):
        name = {id_: name for name, id_ in self.ids.items()}[response.take(16)] if self.ids else response.compact().decode()
        partitions = []
        for _ in range(response.uvarint() - 1):
            index, error, *offsets = struct.unpack(">ihqqq", response.take(30))
            assert response.uvarint() <= 1, "no transaction was aborted"
            response.take(4)
            records = response.compact() or b""
            response.tags()
            partitions.append(Partition(index, error, tuple(offsets), len(records), zlib.crc32(records)))
        response.tags()
        return name, partitions


def from_start(partitions):
    return dict.fromkeys(partitions, 0)


def topic_id(client, topic):
    response = client.call(wire.METADATA, 10, compact_array([bytes(16) + compact(topic) + b"\0"]) + bytes(4))
    at = response.data.index(compact(topic)) + len(compact(topic))
    return response.data[at:at + 16]


@on_every_node
def test_only_the_first_batch_may_exceed_max_bytes(node):
    client = with_topics(node, 6, "large")
    fill(client, "large", range(6), 900_000)
    seen = [Fetcher(client).fetch({"large": from_start([4, 0, 5, 2, 1, 3])}, max_bytes=limit) for limit in (1_000_000, 1000)]
    for fetched in seen:
        whole = [partition.index for partition in fetched.partitions if partition.size >= len(batch_of(900_000))]
        assert whole == [4] and fetched.size <= 1_000_000, (whole, fetched.size)
    return seen


@on_every_node
def test_a_backlog_in_one_partition_gets_all_of_max_bytes(node):
    client = with_topics(node, 8, "backlog")
    fill(client, "backlog", [3], 30_000, count=50)
    fetched = Fetcher(client).fetch({"backlog": from_start(range(8))}, max_bytes=MIB)
    assert MIB - len(batch_of(30_000)) < fetched.size <= MIB, fetched.size
    return [fetched]


@on_every_node
def test_min_bytes_counts_all_partitions(node):
    client = with_topics(node, 8, "spread")
    fill(client, "spread", range(8), 2000)
    wanted = {"spread": from_start(range(8))}
    with in_time("the response to a fetch whose min_bytes are available"):
        enough = Fetcher(client).fetch(wanted, min_bytes=12_000, wait_ms=600_000)
    began = time.monotonic()
    too_few = Fetcher(client).fetch(wanted, min_bytes=20_000, wait_ms=300)
    assert time.monotonic() - began > 0.25, "it did not wait for min_bytes"
    assert enough.with_records == too_few.with_records == list(range(8)), (enough, too_few)
    return [enough, too_few]


@on_every_node
def test_a_full_fetch_keeps_the_order_of_its_request(node):
    client = with_topics(node, 8, "order-z", "order-a")
    fill(client, "order-a", range(8), 100)
    wanted = {"order-z": from_start(SHUFFLED), "order-a": from_start(reversed(SHUFFLED))}
    fetched = Fetcher(client).fetch(wanted)
    found = [(topic, [partition.index for partition in partitions]) for topic, partitions in fetched.topics]
    assert found == [(topic, list(offsets)) for topic, offsets in wanted.items()], found
    return [fetched]


@on_every_node
def test_a_session_continues_on_another_connection(node):
    client = with_topics(node, 8, "moved")
    fetcher = Fetcher(client)
    seen = [fetcher.open({"moved": from_start(range(8))}), fetcher.fetch()]
    assert seen[0].has_session and seen[1].topics == [], seen
    fill(client, "moved", [2, 6], 100)
    client.close()
    fetcher.client = Client(node.bootstrap)
    seen += [fetcher.fetch(), fetcher.fetch({"moved": {2: 1, 6: 1}})]
    assert (seen[2].error, seen[2].with_records) == (0, [2, 6]), seen[2]
    assert (seen[3].error, seen[3].topics) == (0, []), seen[3]
    return seen


@on_every_node
def test_a_session_serves_its_partitions_in_turn(node):
    client = with_topics(node, 8, "fair")
    fill(client, "fair", range(8), 1000, count=4)
    fetcher, offsets, room = Fetcher(client), from_start(range(8)), len(batch_of(1000))
    seen = [fetcher.open({"fair": offsets}, max_bytes=room)]
    for _ in range(16):
        assert len(seen[-1].with_records) == 1, seen[-1].with_records
        served = seen[-1].with_records[0]
        offsets[served] += 1
        seen.append(fetcher.fetch({"fair": {served: offsets[served]}}, max_bytes=room))
    turns = [fetched.with_records[0] for fetched in seen]
    assert all(set(turns[at:at + 9]) == set(range(8)) for at in range(len(turns) - 8)), turns
    return seen


@on_every_node
def test_a_wrong_epoch_or_session_is_rejected(node):
    fetcher = Fetcher(with_topics(node, 8, "epochs"))
    wanted = {"epochs": from_start(range(8))}
    seen = [fetcher.open(wanted), fetcher.fetch()]
    session = fetcher.session
    # Too old, too new, right, another session, close, closed.
    for fetcher.session, fetcher.epoch in ((session, 1), (session, 9), (session, 2), (session ^ 0x5555, 3), (session, -1),
                                           (session, 3)):
        seen.append(fetcher.fetch(wanted))
    errors = [fetched.error for fetched in seen[2:]]
    assert errors == [INVALID_SESSION_EPOCH, INVALID_SESSION_EPOCH, 0, SESSION_NOT_FOUND, 0, SESSION_NOT_FOUND], errors
    return seen


@on_every_node
def test_a_session_forgets_partitions_and_topics(node):
    client = with_topics(node, 4, "kept", "dropped")
    fetcher = Fetcher(client)
    seen = [fetcher.open({"kept": from_start(range(4)), "dropped": from_start(range(4))}),
            fetcher.fetch(forget={"dropped": range(4), "kept": [1]})]
    fill(client, "kept", range(4), 100)
    fill(client, "dropped", range(4), 100)
    seen.append(fetcher.fetch())
    assert [topic for topic, _ in seen[2].topics] == ["kept"] and seen[2].with_records == [0, 2, 3], seen[2]
    seen.append(fetcher.fetch({"dropped": {3: 0}}, forget={"kept": range(4)}))
    assert [topic for topic, _ in seen[3].topics] == ["dropped"] and seen[3].with_records == [3], seen[3]
    return seen + [fetcher.fetch(forget={"dropped": [3]}), fetcher.fetch()]


@on_every_node
def test_unknown_topics_fail_alone(node):
    client = with_topics(node, 4, "known")
    fill(client, "known", range(4), 100)
    wanted = {"missing": from_start([1, 0]), "known": from_start([3, 9, 0, 2, 1])}
    by_id = Fetcher(client, {"known": topic_id(client, "known"), "missing": bytes(range(1, 17))})
    seen = [Fetcher(client).fetch(wanted), by_id.fetch(wanted), by_id.open(wanted), by_id.fetch()]
    for fetched, unknown in zip(seen, [UNKNOWN_TOPIC_OR_PARTITION] + [UNKNOWN_TOPIC_ID] * 3, strict=True):
        errors = {(topic, one.index): one.error for topic, partitions in fetched.topics for one in partitions if one.error}
        assert errors == {("missing", 0): unknown, ("missing", 1): unknown, ("known", 9): UNKNOWN_TOPIC_OR_PARTITION}, fetched
    assert seen[2].has_session and seen[3].has_session, seen[2:]
    return seen


# ---- the other APIs that are split over shards ----

def rest(response):
    return response.data[response.at:]


def by_topic(topics, partition):
    """Partitions out of order, with one that does not exist, of each topic."""
    return array([string(topic) + array([partition(index) for index in [*SHUFFLED[:4], 99, *SHUFFLED[4:]]]) for topic in topics])


@on_every_node
def test_requests_for_partitions_get_the_same_responses(node):
    client = with_topics(node, 8, "split-z", "split-a")
    topics = ["split-z", "split-missing", "split-a"]
    flexible = compact_array([compact(topic) + compact_array(ints(SHUFFLED)) + b"\0" for topic in topics])
    markers = [struct.pack(">qh?", producer, 0, False) + flexible + bytes(5) for producer in (9000, 8000)]
    requests = [
        (wire.PRODUCE, 8, string(None) + struct.pack(">hi", -1, wire.REQUEST_TIMEOUT_MS) +
         by_topic(topics, lambda index: struct.pack(">i", index) + data(batch_of(100)))),
        (wire.LIST_OFFSETS, 5, struct.pack(">ib", -1, 0) + by_topic(topics, lambda index: struct.pack(">iiq", index, -1, -1))),
        (wire.OFFSET_FOR_LEADER_EPOCH, 3, struct.pack(">i", -1) + by_topic(topics, lambda index: struct.pack(">iii", index, -1, 0))),
        (wire.DESCRIBE_PRODUCERS, 0, flexible + b"\0"),
        (wire.DELETE_RECORDS, 1, by_topic(topics, lambda index: struct.pack(">iq", index, 1)) +
         struct.pack(">i", wire.REQUEST_TIMEOUT_MS)),
        (ALTER_REPLICA_LOG_DIRS, 1, array([string(str(node.directory / "data")) +
                                           by_topic(topics, lambda index: struct.pack(">i", index))])),
        (wire.WRITE_TXN_MARKERS, 1, compact_array(markers) + b"\0"),
    ]
    seen = [(key, rest(client.call(key, version, body))) for key, version, body in requests]
    assert [client.latest_offset("split-a", index) for index in range(8)] == [3] * 8, "a record and two markers"
    return seen + [log_dirs(client, topics)]


def log_dirs(client, topics):
    """Sorted: Kafka defines no order."""
    response = client.call(wire.DESCRIBE_LOG_DIRS, 1, by_topic(topics, lambda index: struct.pack(">i", index)))
    assert struct.unpack(">iih", response.take(10)) == (0, 1, 0)
    response.string()
    found = sorted((response.string(), sorted(response.take(21) for _ in range(response.number("i")))) for _ in range(response.number("i")))
    assert [len(partitions) for _, partitions in found] == [8, 8], found
    return found


@on_every_node
def test_requests_for_groups_get_the_same_responses(node):
    client = with_topics(node, 1, "committed")
    groups = [f"group-{index}" for index in SHUFFLED]
    wait_until(lambda: coordinator_of(client, groups[0], 0)[0] == 0, "a coordinator")
    for offset, group in enumerate(groups):
        body = string(group) + struct.pack(">i", -1) + string("") + struct.pack(">q", -1)
        body += array([string("committed") + array([struct.pack(">iq", 0, offset) + string("")])])
        wait_for_records(lambda commit=body: client.call(wire.OFFSET_COMMIT, 2, commit).data.endswith(bytes(2)), "the commit")
    wait_until(lambda: client.call(LIST_GROUPS, 0, b"").number("h") == 0, "loaded groups")
    response = client.call(LIST_GROUPS, 0, b"")
    response.take(2)
    listed = sorted((response.string(), response.string()) for _ in range(response.number("i")))  # Kafka defines no order
    assert [name for name, _ in listed] == sorted(groups), listed
    requested = [*groups[:4], "no-group", *groups[4:]]
    requests = [(wire.OFFSET_FETCH, 8, compact_array([compact(group) + bytes(2) for group in requested]) + bytes(2)),
                (wire.DESCRIBE_GROUPS, 2, array([string(group) for group in requested])),
                (DELETE_GROUPS, 1, array([string(group) for group in requested]))]
    return [listed] + [(key, rest(client.call(key, version, body))) for key, version, body in requests]


@on_every_node
def test_requests_for_transactions_get_the_same_responses(node):
    """Without producer IDs, which depend on the order in which blocks of them were allocated."""
    producer = Producer(node.bootstrap)
    ids = [f"id-{index}" for index in SHUFFLED]
    owners = {id_: producer.own(id_) for id_ in ids}
    assert len({producer_id for producer_id, _ in owners.values()}) == len(ids), owners
    client = with_topics(node, 1, "verified")
    list_all = functools.partial(client.call, wire.LIST_TRANSACTIONS, 0, b"\1\1\0")
    wait_until(lambda: list_all().take(6) == bytes(6), "loaded transactions")
    listed = sorted(re.findall(rb"id-\d", rest(list_all())))  # Kafka defines no order
    assert listed == sorted(id_.encode() for id_ in ids), listed
    response = client.call(wire.DESCRIBE_TRANSACTIONS, 0, compact_array([compact(id_) for id_ in [*ids, "no-id"]]) + b"\0")
    described = [response.number("i")]
    for _ in range(response.uvarint() - 1):
        error, id_, state, timeout = response.number("h"), response.compact(), response.compact(), response.number("i")
        response.take(16)
        described.append((error, id_, state, timeout, response.number("h"), response.uvarint(), response.tags()))
    partitions = compact_array([compact("verified") + compact_array(ints([0])) + b"\0"])
    verify = [compact(id_) + struct.pack(">qh?", *owner, True) + partitions + b"\0" for id_, owner in owners.items()]
    # wire.py sends this API with the header of its old versions, so the body begins with the header's tagged fields.
    return [listed, described, rest(client.call(wire.ADD_PARTITIONS_TO_TXN, 4, b"\0" + compact_array(verify) + b"\0"))]


# ---- throttle times and memory ----

def throttle_times(node):
    """Of a Produce and a Fetch over 8 partitions that exceed their quotas, in milliseconds, and the bytes fetched."""
    client = with_topics(node, 8, "throttled")
    Cli(node.bootstrap)("quota", "set", "--client-id", "slow", f"producer_byte_rate={RATE // STRETCH}",
                        f"consumer_byte_rate={RATE // STRETCH}")
    assert client.create_topic("after-the-quota") == 0  # metadata is applied in order
    wait_until(lambda: client.latest_offset("after-the-quota") == 0, "the quota")
    batches = array([struct.pack(">i", index) + data(batch_of(RATE // 2)) for index in range(8)])
    body = string(None) + struct.pack(">hi", -1, wire.REQUEST_TIMEOUT_MS) + array([string("throttled") + batches])
    produced = struct.unpack(">i", client.call(wire.PRODUCE, 8, body, "slow").data[-4:])[0]
    client = Client(node.bootstrap)
    fill(client, "after-the-quota", [0], 4 * RATE)
    fetched = Fetcher(client, client_id="slow").fetch({"after-the-quota": {0: 0}, "throttled": from_start(range(8))})
    return produced, fetched.throttle_ms, fetched.size


def test_throttle_times_are_the_same(nodes):
    seen = {shards: throttle_times(node) for shards, node in nodes.items()}
    expected = seen[SHARD_COUNTS[0]]
    assert min(expected[:2]) > 1000 * STRETCH and expected[2] > 1000, seen
    for found in seen.values():
        assert all(abs(one - other) <= other / 4 for one, other in zip(found, expected, strict=True)), seen


def anonymous_memory(node):
    return int(re.search(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{node.process.pid}/status").read_text())[1]) * 1024


def memory_before_reads(node):
    """Reads 7 MB from each of 16 partitions, and returns the memory that the node had before."""
    client = with_topics(node, 16, "read")
    fill(client, "read", range(16), 900_000, count=8)
    before = anonymous_memory(node)
    for index in range(16):
        for limit in (MIB, 2 * MIB, 4 * MIB, 8 * MIB):
            assert Fetcher(client).fetch({"read": {index: 0}}, partition_max_bytes=limit).with_records == [index]
    client.close()
    return before


def test_memory_is_the_same(nodes):
    before = {shards: memory_before_reads(node) for shards, node in nodes.items()}

    def grown():
        return {shards: (anonymous_memory(node) - before[shards]) // MIB for shards, node in nodes.items()}

    allowed = max(grown()[SHARD_COUNTS[0]], 0) + 64
    assert poll(lambda: max(grown().values()) <= allowed), f"idle buffers are kept; MiB grown, by shard count: {grown()}"
