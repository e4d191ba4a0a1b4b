# SPDX-License-Identifier: Apache-2.0
"""The cleaner in a real process. kill -9 in a loop while it works: the latest value of every key stays, a
record keeps its offset for ever, tombstones go after delete.retention.ms and not with them what they
deleted, the log's end and the last sequence of a producer stay. Then Kafka's dump-log reads every file, and
the same records leave the same survivors as in Kafka."""
import random
import struct
import time

import pytest

import kafka_process
from clusters import temporary_kafka
from crash_load import Writers, rounds, seed_random
from log_files import check_with_kafka
from needs import need_jars
from transcripts import assert_same_as_kafka, kafka_transcript
from waiting import WAIT_SECONDS, wait_for_records, wait_until
from wire import GZIP, INIT_PRODUCER_ID, NOT_LEADER_OR_FOLLOWER, Client, record_batch, records, string

KEYS = 60
ALWAYS_DUE = {"cleanup_policy": "compact", "min_cleanable_dirty_ratio": "0.0001", "segment_ms": 100}
EAGER_CLEANER = {"log_cleaner_backoff_ms": 100, "log_initial_task_delay_ms": 100}
CODECS = {"plain": 0, "gzip": GZIP}

pytestmark = pytest.mark.seconds(20)


def next_offset(data):
    """Behind the last whole batch, also where that is empty."""
    at, end = 0, None
    while at + 61 <= len(data):
        base, length = struct.unpack_from(">qi", data, at)
        if at + 12 + length > len(data):
            break
        end = base + struct.unpack_from(">i", data, at + 23)[0] + 1
        at += 12 + length
    return end


def read_all(client, topic, partition=0):
    """{offset: (key, value)} of the whole log, and where it ends."""
    found, offset = {}, 0
    deadline = time.monotonic() + WAIT_SECONDS
    while True:
        code, high_watermark, data = client.fetch(topic, partition, offset)
        if code == NOT_LEADER_OR_FOLLOWER and time.monotonic() < deadline:  # its log still recovers
            time.sleep(0.01)
            continue
        assert code == 0, code
        if offset >= high_watermark:
            return found, high_watermark
        for at, key, value in records(data):
            if at >= offset:
                found[at] = (key, value)
        offset = next_offset(data)


def read_snapshot(client, partition, seen, acknowledged, sent):
    """Reads until the cleaner has removed nothing between two reads. A read that takes longer than delete.retention.ms may
    get a value and miss its tombstone."""
    found, end = read_all(client, "load", partition)
    while True:
        check_origins(partition, found, seen, acknowledged, sent)
        again, later_end = read_all(client, "load", partition)
        returned = [offset for offset in again if offset < end and again[offset] != found.get(offset)]
        assert not returned and later_end >= end, f"partition {partition}: changed at {returned[:5]}, or ends at {later_end} < {end}"
        if again == found:
            return found, end
        found, end = again, later_end


def keyed_batch(pairs, producer=(-1, -1, -1), codec=0):
    return record_batch([value for _, value in pairs], keys=[key for key, _ in pairs], producer=producer,
                        attributes=codec)


def new_producer_id(client):
    def given():
        answer = client.call(INIT_PRODUCER_ID, 1, string(None) + struct.pack(">i", 60000))
        answer.take(4)
        code, producer = answer.number("h"), (answer.number("q"), answer.number("h"))
        return producer if code == 0 else None
    return wait_until(given, "a producer id")


def write_keys(client, partition, acknowledged, sent):
    """Overwrites and deletes keys; keeps what was acknowledged, by offset. It writes slower than the throttled cleaner
    reads, however fast the machine: else the cleaner falls ever further behind."""
    pairs = []
    for _ in range(random.randrange(1, 6)):
        value = b"%d-%s" % (random.getrandbits(60), b"x" * random.randrange(400))
        pairs.append((b"key-%d" % random.randrange(KEYS), None if random.random() < 0.1 else value))
    sent.update(pairs)
    code, base = client.produce("load", partition, keyed_batch(pairs, codec=random.choice((0, GZIP))))
    if code == 0:
        acknowledged.update({base + i: pair for i, pair in enumerate(pairs)})
    time.sleep(0.005)


def check_origins(partition, found, seen, acknowledged, sent):
    for offset, pair in found.items():
        known = acknowledged.get(offset, seen.get(offset))
        assert known is None or known == pair, f"partition {partition}: offset {offset} changed"
        assert known is not None or pair in sent, f"partition {partition}: {pair} was never sent"
    seen.update(found)


def check(client, partition, seen, acknowledged, sent):
    """What is read now against all that was ever read, acknowledged and sent. Returns the records."""
    found, end = read_snapshot(client, partition, seen, acknowledged, sent)
    assert end > max(acknowledged), f"partition {partition}: the log ends at {end}"
    latest, now = {}, {}
    for offset, (key, _) in sorted({**seen, **acknowledged}.items()):
        latest[key] = offset
    for offset, (key, _) in sorted(found.items()):
        now[key] = offset
    for key, offset in latest.items():
        value = seen[offset][1] if offset in seen else acknowledged[offset][1]
        if value is not None:
            assert now.get(key) == offset, f"partition {partition}: {key} is at {now.get(key)}, not {offset}"
        else:
            assert now.get(key, offset) == offset, f"partition {partition}: {key} came back at {now[key]}"
    return found


def cleanings(node):
    return node.log.read_text(errors="replace").count("cleaned: partition=load")


@pytest.mark.promise
@pytest.mark.cluster(log_cleaner_backoff_ms=5, log_cleaner_io_max_bytes_per_second=1 << 20)
def test_killed_while_it_cleans(node):
    """The cleaner is slow enough to be met in the middle of its work."""
    seed_random()
    partitions, kills = 2, rounds(8)
    acknowledged, seen = [{} for _ in range(partitions)], [{} for _ in range(partitions)]
    sent = [set() for _ in range(partitions)]
    client = Client(node.bootstrap)
    assert client.create_topic("load", partitions, delete_retention_ms=1500, **ALWAYS_DUE) == 0
    producer, epoch = new_producer_id(client)
    lone = keyed_batch([(b"lone", b"1")], (producer, epoch, 0))
    assert client.produce("load", 0, lone) == (0, 0)
    acknowledged[0][0] = (b"lone", b"1")
    for round_ in range(kills):
        writers = Writers(node.bootstrap, partitions, lambda own, p: write_keys(own, p, acknowledged[p], sent[p]))
        wait_for_records(lambda: all(acknowledged), "a record in each partition")
        if round_ % 2:  # else a loaded machine may never get to the end of one
            wait_until(lambda before=cleanings(node): cleanings(node) > before, "a log to be cleaned")
        time.sleep(random.uniform(0.1, 1.2))
        node.kill()
        writers.join()
        node.start()
        client = Client(node.bootstrap)
        for p in range(partitions):
            check(client, p, seen[p], acknowledged[p], sent[p])
    assert cleanings(node) >= kills // 2, "hardly anything was cleaned"
    assert client.produce("load", 0, lone) == (0, 0), "the producer's last sequence is forgotten"
    tombstones_go(client, seen, acknowledged, sent)
    node.stop()
    check_with_kafka(node.directory / "data")
    node.start()


def tombstones_go(client, seen, acknowledged, sent):
    """Those of before the last record of this moment; new records keep the cleaner busy."""
    bound = [max(each) for each in acknowledged]
    deadline = time.monotonic() + WAIT_SECONDS
    while True:
        old = 0
        for p, end in enumerate(bound):
            pair = (b"key-%d" % random.randrange(KEYS), b"late")
            sent[p].add(pair)
            code, base = client.produce("load", p, keyed_batch([pair]))
            assert code == 0
            acknowledged[p][base] = pair
            found = check(client, p, seen[p], acknowledged[p], sent[p])
            old += sum(value is None for offset, (_, value) in found.items() if offset <= end)
        if old == 0:
            return
        assert time.monotonic() < deadline, f"{old} tombstones are still there"
        time.sleep(0.3)


def write_rounds(client, topic, codec):
    """The last record is alone in the active segment, so all before it is compacted."""
    assert client.create_topic(topic, delete_retention_ms=600000, **ALWAYS_DUE) == 0
    producer, sequence = new_producer_id(client), 0
    wait_until(lambda: client.produce(topic, 0, keyed_batch([(b"first", b"")]))[0] == 0, "a leader")
    for round_ in range(4):
        pairs = [(b"key-%d" % (i * 7 % 23), None if i % 11 == 0 else b"%d-%d" % (round_, i)) for i in range(200)]
        for i in range(0, len(pairs), 10):
            part = pairs[i:i + 10]
            code, _ = client.produce(topic, 0, keyed_batch(part, (*producer, sequence), codec))
            assert code == 0, code
            sequence += len(part)
        time.sleep(0.3)  # more than segment.ms, so that the next batch begins a segment
    assert client.produce(topic, 0, keyed_batch([(b"roll", b"")]))[0] == 0


def survivors(node):
    """Writes a topic with each codec. {topic: (records, log end)}, once each key is left once and nothing changes any more."""
    client, history = Client(node.bootstrap), []
    for topic, codec in CODECS.items():
        write_rounds(client, topic, codec)

    def settled():
        time.sleep(0.5)
        history.append(now := {topic: read_all(client, topic) for topic in CODECS})
        return history[-3:] == [now] * 3 and all(len({key for key, _ in found.values()}) == len(found) for found, _ in now.values())
    wait_for_records(settled, "the compaction")
    return history[-1]


def consumed(node, left):
    """The survivors as Kafka's own consumer reads them."""
    lines = {}
    for topic, (found, _) in left.items():
        printed = kafka_process.tool(
            "console-consumer", "--bootstrap-server", node.bootstrap, "--topic", topic, "--partition", 0, "--offset", "earliest",
            "--max-messages", len(found), "--timeout-ms", WAIT_SECONDS * 1000,
            "--property", "print.key=true", "--property", "print.offset=true")
        lines[topic] = sorted(line for line in printed.splitlines() if line.startswith("Offset:"))
        assert len(lines[topic]) == len(found), printed
    return lines


@pytest.fixture(scope="module")
def in_kafka():
    def record():
        with temporary_kafka(**EAGER_CLEANER) as kafka:
            left = survivors(kafka)
            return {"fetched": left, "consumed": consumed(kafka, left)}
    return kafka_transcript("compaction", record)


@pytest.mark.cluster(**EAGER_CLEANER)
def test_same_survivors_as_kafka(in_kafka, node):
    assert_same_as_kafka(survivors(node), in_kafka["fetched"])


@pytest.mark.with_clients
@pytest.mark.cluster(**EAGER_CLEANER)
def test_kafkas_consumer_reads_the_same_survivors(in_kafka, node):
    need_jars()
    assert_same_as_kafka(consumed(node, survivors(node)), in_kafka["consumed"])
