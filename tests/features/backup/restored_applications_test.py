# SPDX-License-Identifier: Apache-2.0
"""Applications cannot tell a restored cluster from its source: the same programs run on both, and what they see is compared."""
import collections
import contextlib
import os
import subprocess
import tempfile
import time

import pytest
from backups import Backup, bounds, committed, lines, records

from cairn_process import CACHE, GO_CLIENT, PYTHON, ROOT, run
from clusters import temporary_cluster
from command_line import Cli
from kafka_process import java
from left_open import AN_HOUR_MS, Producer
from needs import need_clients, need_jars
from waiting import WAIT_SECONDS, wait_for_records, wait_until
from wire import Client, record_batch

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(180)]

CLIENTS = ROOT / "tests/clients"
QUIX = CACHE / "quix"
TOPICS = ("transactional", "compacted", "trimmed", "tiered")
FREQUENT_UPKEEP = {"log_initial_task_delay_ms": 100, "log_retention_check_interval_ms": 200, "log_cleaner_backoff_ms": 200,
                   "remote_log_manager_task_interval_ms": 200, "log_segment_delete_delay_ms": 100,
                   "rlmm_config_remote_log_metadata_topic_num_partitions": 2, "group_initial_rebalance_delay_ms": 0,
                   "offsets_topic_num_partitions": 2, "transaction_state_log_num_partitions": 2}
ROLL_MS = 100
CONSUMERS = {"librdkafka": lambda bootstrap: [PYTHON, CLIENTS / "python/read_to_end.py", bootstrap],
             "java": lambda bootstrap: java(CLIENTS / "kafka/ReadToEnd.java", bootstrap),
             "franz-go": lambda bootstrap: [GO_CLIENT, bootstrap, "read"]}


@contextlib.contextmanager
def cluster_with_store(store, size):
    store.mkdir()
    with temporary_cluster(size, cairn_remote_storage_url=f"file://{store}", **FREQUENT_UPKEEP) as cluster:
        yield cluster, Cli(cluster.bootstrap)


def commit(cli, topic, text, *options):
    """Returns when the markers are written, so that the end offsets stay as they are."""
    began = int(time.time() * 1000)
    cli("produce", topic, "-K", ":", "--transactional-id", "writer", *options, stdin=text)
    wait_for_records(lambda: sum(one["timestamp"] >= began for one in records(cli, topic)) >= text.count("\n"), "the commit markers")


def abort(cli, topic, partition=0):
    producer = Producer(cli.bootstrap)
    producer.leave_open("aborted", topic, partition)
    producer.own("aborted")


def write_aged(cli, topic, hours):
    """Ten batches of ten records, which are that old."""
    with contextlib.closing(Client(cli.bootstrap)) as client:
        for batch in range(10):
            values = [f"{hours}-{batch}-{number}".encode() for number in range(10)]
            assert client.produce(topic, 0, record_batch(values, int(time.time() * 1000) - hours * AN_HOUR_MS))[0] == 0


def compact(cli, key):
    """Closes the active segment with a record of a new key, and waits for the cleaner."""
    def is_clean():
        keys = [one["key"] for one in records(cli, "compacted")]
        return len(keys) == len(set(keys))
    cli("topic", "alter", "compacted", "-c", "min.compaction.lag.ms=0")
    time.sleep(2 * ROLL_MS / 1000)
    commit(cli, "compacted", f"{key}:last\n")
    wait_until(is_clean, "the compaction")


def await_remote(cluster):
    wait_until(lambda: not any(cluster.directory.glob(f"**/tiered-0/{0:020}.log")), "the deletion of the first local segment")


def create_topics(cli):
    hourly = ("-c", f"segment.ms={AN_HOUR_MS}")
    cli("topic", "create", "transactional", "--partitions", 4)
    cli("topic", "create", "compacted", "-c", "cleanup.policy=compact", "-c", f"segment.ms={ROLL_MS}",
        "-c", "min.cleanable.dirty.ratio=0", "-c", f"min.compaction.lag.ms={AN_HOUR_MS}")
    cli("topic", "create", "trimmed", "--partitions", 2, *hourly)
    cli("topic", "create", "tiered", *hourly, "-c", "remote.storage.enable=true", "-c", f"local.retention.ms={AN_HOUR_MS}")


def fill(cli):
    """The transactional partitions end in a commit, end in an abort, have only an abort, and are empty."""
    abort(cli, "transactional", 0)
    for partition in (0, 1):
        commit(cli, "transactional", lines(0, 30, "k{0}:{0}"), "--partition", partition, "--header", "origin=source")
    abort(cli, "transactional", 1)
    abort(cli, "transactional", 2)
    for step in range(3):
        commit(cli, "compacted", lines(step, 20, f"k{{}}:{step}"))
    compact(cli, "first")
    cli("topic", "alter", "compacted", "-c", f"min.compaction.lag.ms={AN_HOUR_MS}")
    commit(cli, "compacted", lines(5, 10, "k{}:later"))
    with contextlib.closing(Client(cli.bootstrap)) as client:
        assert client.produce("compacted", 0, record_batch([None], keys=[b"k3"]))[0] == 0
    for topic in ("trimmed", "tiered"):
        for hours in (10, 8, 3):
            write_aged(cli, topic, hours)
        commit(cli, topic, lines(0, 10, "k{0}:{0}"), "--partition", 0)
    commit(cli, "trimmed", lines(0, 10, "k{0}:{0}"), "--partition", 1)
    cli("topic", "trim", "trimmed", "--partition", 0, "--before", 45)  # inside a batch
    cli("topic", "trim", "trimmed", "--partition", 1, "--before", "end")


def go_on(cli):
    """The same later life for both clusters: new records, a shorter retention, and a compaction."""
    cli("topic", "alter", "trimmed", "tiered", "-c", f"retention.ms={5 * AN_HOUR_MS}")
    commit(cli, "transactional", lines(30, 40, "k{0}:{0}"), "--partition", 0)
    compact(cli, "second")
    for topic in ("trimmed", "tiered"):
        wait_until(lambda: bounds(cli, topic)[0][0] >= 200, f"the retention of {topic}")


def seen_by(client, cli, group):
    """The records of each partition, and its start offset, position, committed offset and end offset."""
    read, offsets = collections.defaultdict(list), {}
    for line in run(*CONSUMERS[client](cli.bootstrap), WAIT_SECONDS, group, *TOPICS, seconds=2 * WAIT_SECONDS).splitlines():
        kind, topic, partition, *words = line.split()
        if kind == "record":
            read[topic, partition].append(words)
        else:
            offsets[topic, partition] = dict(zip(("start", "position", "committed", "end"), map(int, words), strict=True))
    assert all(one["position"] == one["end"] for one in offsets.values()), offsets
    return read, offsets


def without_new_timestamps(seen, ends):
    """Each cluster has given its own timestamps to the records that were written after the restore."""
    read, offsets = seen
    return {where: [one if int(one[0]) < ends[where]["end"] else one[:1] + one[2:] for one in some]
            for where, some in read.items()}, offsets


@pytest.mark.parametrize("client", CONSUMERS)
def test_a_consumer_sees_the_same_records_and_offsets(client, folder):
    need_jars() if client == "java" else need_clients(GO_CLIENT)
    with (cluster_with_store(folder / "first", 1) as (original, source), cluster_with_store(folder / "second", 1) as (copy, target)):
        create_topics(source)
        fill(source)
        await_remote(original)
        seen_by(client, source, "finished")
        source("group", "reset", "halfway", *(word for topic in TOPICS for word in ("--topic", topic)), "--to", -5)
        backup = Backup(source, folder / "backup")
        backup.once()
        target("restore", backup.url)
        await_remote(copy)
        read, ends = seen_by(client, source, "new")
        assert {topic for topic, _ in read} == set(TOPICS)
        assert seen_by(client, target, "new") == (read, ends)
        for group in ("halfway", "finished"):
            assert seen_by(client, target, group) == seen_by(client, source, group)
        for cli in (source, target):
            go_on(cli)
        for group in ("later", "finished"):
            expected, actual = (without_new_timestamps(seen_by(client, cli, group), ends) for cli in (source, target))
            assert actual == expected


def kafka_streams(cli, state):
    need_jars()
    return subprocess.Popen(java(CLIENTS / "kafka/WordCount.java", cli.bootstrap, state))


def quix_streams(cli, state):
    need_clients(QUIX)
    return subprocess.Popen([PYTHON, CLIENTS / "quix/word_count.py", cli.bootstrap, state], env=os.environ | {"PYTHONPATH": str(QUIX)})


def count_words(application, cli, folder):
    """Adds five of each word. The application begins without local state, so it reads its changelog to the end."""
    def totals():
        return {one["key"]: int(one["value"]) for one in records(cli, "counts")}
    commit(cli, "words", 5 * lines(0, 20, "w{0}:w{0}"))
    expected = collections.Counter(one["value"] for one in records(cli, "words"))
    with application(cli, tempfile.mkdtemp(dir=folder)) as process:
        try:
            wait_for_records(lambda: totals() == expected, "exact counts")
            process.terminate()
            process.wait(WAIT_SECONDS)
        finally:
            process.kill()
    return totals(), {where: offset for where, offset in committed(cli, "counter").items() if where[0] == "words"}, bounds(cli, "words")


@pytest.mark.parametrize("application", [kafka_streams, quix_streams])
def test_an_exactly_once_application_rebuilds_its_state_and_continues(application, folder):
    with cluster_with_store(folder / "first", 3) as (_, source), cluster_with_store(folder / "second", 3) as (_, target):
        source("topic", "create", "words", "counts", "--partitions", 2)
        count_words(application, source, folder)
        backup = Backup(source, folder / "backup")
        backup.once()
        target("restore", backup.url)
        assert committed(target, "counter") == committed(source, "counter")
        assert count_words(application, target, folder) == count_words(application, source, folder)
