# SPDX-License-Identifier: Apache-2.0
"""Retention, compaction and the disks treat a restored log as they treated the source, and a restore names what it lacks."""
import contextlib
import json
import shutil
import time

import pytest
from backups import Backup, bounds, lines, records, refusal, values

import wire
from clusters import temporary_cluster
from command_line import Cli
from small_disks import cluster_on_small_disks
from waiting import wait_for_records, wait_until

pytestmark = pytest.mark.seconds(40)

MIB, HOUR_MS, DISK_BYTES = 1 << 20, 3_600_000, 24 << 20
PROMPT_RETENTION = {"log.retention.check.interval.ms": 100, "log.initial.task.delay.ms": 0}
NEVER_MS = 10 * HOUR_MS


def write_mebibytes(cli, topic, count, *options):
    cli("produce", topic, *options, stdin=("x" * (MIB // 8 - 1) + "\n") * 8 * count)


def write_at(node, topic, timestamps):
    """One batch for each."""
    with contextlib.closing(wire.Client(node.bootstrap)) as client:
        for timestamp in timestamps:
            assert client.produce(topic, 0, wire.record_batch([b"x"], timestamp))[0] == 0


def tiering(store):
    store.mkdir()
    return {"cairn.remote.storage.url": f"file://{store}", "rlmm.config.remote.log.metadata.topic.num.partitions": 1}


@pytest.mark.cluster(start=False)
@pytest.mark.parametrize(("size", "limit"), [(1, "local.retention.bytes=2097152"),
                                             pytest.param(3, "retention.ms=-1", marks=pytest.mark.staged)])
def test_a_tiered_topic_is_larger_than_the_disks(cluster, node, folder, size, limit):
    node.settings |= tiering(folder / "source")
    cli = Cli(cluster.start().bootstrap)
    cli("topic", "create", "t", "-c", "remote.storage.enable=true", "-c", f"segment.bytes={MIB}", "-c", limit)
    write_mebibytes(cli, "t", 32)
    cli("topic", "trim", "t", "--before", 3)
    backup = Backup(cli, folder / "backup")
    backup.once()
    with cluster_on_small_disks(size, DISK_BYTES) as (small, _):
        settings = tiering(folder / "target")
        for one in small.nodes:
            one.settings |= settings
        target = Cli(small.start().bootstrap)
        assert "on broker 1" in refusal(target, "restore", backup.url, "-r", size, "-c", "remote.storage.enable=false")
        with target.in_background("restore", backup.url, "-r", size):
            wait_until(lambda: len(list((folder / "target").rglob("*.log"))) >= 4, "the first uploads")
        target("restore", backup.url, "-r", size, "--skip-existing")
        assert bounds(target, "t") == bounds(cli, "t") and records(target, "t") == records(cli, "t")
        assert not any("is out of space" in one.log.read_text() for one in small.nodes)


def test_a_restore_that_does_not_fit_leaves_space_for_other_topics(folder):
    with cluster_on_small_disks(1, DISK_BYTES) as (cluster, (disk,)):
        cli = Cli(cluster.start().bootstrap)
        cli("topic", "create", "t")
        write_mebibytes(cli, "t", 11)
        backup = Backup(cli, folder / "backup")
        backup.once()
        words = ("restore", backup.url, "-t", "t", "--as", "copy")
        for more in (("--dry-run",), ()):
            message = refusal(cli, *words, *more)
            assert "on broker 1" in message and "No topic was created" in message
        impatient = Cli(cluster.bootstrap, "--timeout", 5)
        wait_until(lambda: "the restore stopped" in refusal(impatient, *words, "--skip-space-check"), "the stop")
        assert shutil.disk_usage(disk.root).free > DISK_BYTES // 8


def back_up_an_oversized_table(cli, backup):
    cli("topic", "create", "t", "-c", "cleanup.policy=compact,delete", "-c", f"retention.bytes={2 * MIB}", "-c", f"segment.bytes={MIB}")
    cli("produce", "t", "-K", ":", stdin=lines(0, 100, "live{0}:v"))
    write_mebibytes(cli, "t", 6, "-k", "busy")
    backup.once()


def await_two_passes_of_retention(cli, *options):
    for name in ("one-pass", "another-pass"):
        cli("topic", "create", name, "-c", "retention.ms=1", *options)
        cli("produce", name, stdin="x\n")
        wait_until(lambda name=name: bounds(cli, name) == [(1, 1)], "a pass of retention")


def assert_is_compacted_whole(cli):
    wait_for_records(lambda: len(records(cli, "t")) < 120, "the compaction")
    assert sum(one["key"].startswith("live") for one in records(cli, "t")) == 100


@pytest.mark.cluster(log_cleaner_backoff_ms=NEVER_MS, log_initial_task_delay_ms=NEVER_MS)
def test_retention_bytes_waits_for_the_cleaner_also_after_a_kill(cli, backup):
    back_up_an_oversized_table(cli, backup)
    with temporary_cluster(1, log_cleaner_backoff_ms=NEVER_MS) as cluster:
        target, node = Cli(cluster.bootstrap), cluster.nodes[0]
        assert "exceeds retention.bytes" in target("restore", backup.url)
        node.kill()
        node.settings |= PROMPT_RETENTION | {"log.cleaner.io.max.bytes.per.second": 1}
        node.start()
        await_two_passes_of_retention(target)
        assert bounds(target, "t") == bounds(cli, "t")
        assert "retention of t-0 waits" in target.attempt("why", "topic", "t").stdout
        node.stop()
        node.settings |= {"log.cleaner.io.max.bytes.per.second": 10**9}
        node.start()
        assert_is_compacted_whole(target)
        target("config", "set", "topic", "t", "retention.bytes=1")
        wait_until(lambda: bounds(target, "t")[0][0] > 0, "retention after the cleaning")


@pytest.mark.cluster(log_cleaner_backoff_ms=NEVER_MS, log_initial_task_delay_ms=NEVER_MS)
def test_retention_bytes_waits_for_the_cleaner_on_a_replica_that_missed_the_import(cli, backup):
    back_up_an_oversized_table(cli, backup)
    with temporary_cluster(2, log_cleaner_backoff_ms=NEVER_MS, log_retention_check_interval_ms=100, log_initial_task_delay_ms=0) as cluster:
        target = Cli(cluster.bootstrap)
        target("restore", backup.url, "-r", 1)
        other = str(3 - target.json("topic", "describe", "t")[0]["partitions"][0]["leader"])
        target("cluster", "reassign", "--topic", "t", "--partition", 0, "--replicas", other, "--wait")
        await_two_passes_of_retention(target, "--assign", other)
        assert bounds(target, "t") == bounds(cli, "t")
        target("config", "set", "broker", "default", "log.cleaner.backoff.ms=100")
        assert_is_compacted_whole(target)


@pytest.mark.cluster(log_initial_task_delay_ms=NEVER_MS)
def test_a_point_after_a_mistaken_retention_setting_is_not_restored_with_it(cli, backup, target):
    cli("topic", "create", "t", "-c", "retention.ms=-1")
    cli("produce", "t", "--timestamp", "-30d", stdin="old\n")
    backup.once()
    cli("config", "set", "topic", "t", "retention.ms=1000")
    backup.once()
    assert "add --config retention.ms=-1" in refusal(target, "restore", backup.url)
    target("restore", backup.url, "--config", "retention.ms=-1")
    assert values(target, "t") == ["old"]


@pytest.mark.cluster(log_retention_check_interval_ms=100, log_initial_task_delay_ms=0)
def test_retention_by_time_deletes_the_same_segments_after_a_trim(node, cli, backup):
    cli("topic", "create", "t", "-c", f"segment.ms={HOUR_MS}", "-c", "retention.ms=-1")
    now = int(time.time() * 1000)
    write_at(node, "t", [now - (40 - i) * 16 * 60_000 for i in range(40)])
    cli("topic", "trim", "t", "--before", 4)
    backup.once()
    cli("restore", backup.url, "-t", "t", "--as", "copy")
    for topic in ("t", "copy"):
        cli("config", "set", "topic", topic, f"retention.ms={5 * HOUR_MS}")
        wait_until(lambda topic=topic: bounds(cli, topic)[0][0] > 4, "retention")
    assert bounds(cli, "copy") == bounds(cli, "t") == [(20, 40)]


@pytest.mark.cluster(log_initial_task_delay_ms=NEVER_MS)
def test_a_cluster_that_is_older_than_its_retention_needs_no_option(node, cli, backup, target):
    cli("topic", "create", "t", "-c", f"retention.ms={HOUR_MS}")
    now = int(time.time() * 1000)
    write_at(node, "t", [now - minutes * 60_000 for minutes in range(90, -1, -1)])
    backup.once()
    assert "--allow-expired" in refusal(target, "restore", backup.url, "-c", "retention.ms=60000")
    assert "config set topic t retention.ms=3600000" in target("restore", backup.url, "--extend-retention", "--dry-run")
    target("restore", backup.url)
    assert records(target, "t") == records(cli, "t") and target("config", "get", "topic", "t") == cli("config", "get", "topic", "t")


@pytest.mark.cluster(size=3, broker_session_timeout_ms=90_000)
def test_partitions_without_a_copy_or_with_an_old_one_are_named(cluster, cli, backup, target, folder):
    for topic, broker in (("lonely", 2), ("whole", 1)):
        cli("topic", "create", topic, "--assign", broker, "-c", "min.insync.replicas=1")
        cli("produce", topic, stdin="a\n")
    cli("group", "reset", "billing", "--topic", "lonely", "--to", "end")
    backup.once()
    cluster.nodes[1].stop()
    first = Backup(cli, folder / "first")
    for one in (backup, first):
        one.once(code=3)
    assert "newer records of lonely-0" in refusal(target, "restore", backup.url, "--inexact", "--dry-run", code=3)
    target("restore", first.url, "--inexact", "-t", "whole")
    missing = json.loads(target("restore", first.url, "--inexact", "-t", "lonely", "--json", code=3))["not_restored"]
    assert "all records of lonely-0" in missing[0] and "group billing for lonely-0" in missing[1]
    assert values(target, "whole") == ["a"]


@pytest.mark.cluster(start=False)
def test_a_target_without_tiered_storage_is_named(cluster, node, folder, target):
    node.settings |= tiering(folder / "source")
    backup = Backup(Cli(cluster.start().bootstrap), folder / "backup")
    backup.cli("topic", "create", "t", "-c", "remote.storage.enable=true")
    backup.once()
    assert "--config remote.storage.enable=false" in refusal(target, "restore", backup.url)
    message = refusal(target, "restore", backup.url, "-c", "remote.storage.enable=false", "-c", "segment.ms=x")
    assert "--replication-factor change" in message


@pytest.mark.cluster(log_retention_check_interval_ms=NEVER_MS, log_initial_task_delay_ms=NEVER_MS)
def test_old_records_stay_with_the_later_ones_of_their_segment(node, cli, backup):
    """The source's segment has not rolled, because its trimmed first batch is new."""
    cli("topic", "create", "t", "-c", f"segment.ms={HOUR_MS}", "-c", f"retention.ms={HOUR_MS}")
    now = int(time.time() * 1000)
    write_at(node, "t", [now, now - 5 * HOUR_MS, now - 5 * HOUR_MS, now])
    cli("topic", "trim", "t", "--before", 1)
    backup.once()
    with temporary_cluster(1, log_retention_check_interval_ms=100, log_initial_task_delay_ms=0) as cluster:
        target = Cli(cluster.bootstrap)
        target("restore", backup.url)
        target("topic", "create", "pass", "-c", "retention.ms=1")
        target("produce", "pass", stdin="x\n")
        wait_until(lambda: bounds(target, "pass") == [(1, 1)], "a pass of retention")
        assert bounds(target, "t") == [(1, 4)]
