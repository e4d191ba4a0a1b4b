# SPDX-License-Identifier: Apache-2.0
"""Copies that are renewed, slow, or no longer continued by their source."""
import re
import shutil
import threading
import time

import pytest
from backups import Backup, await_point, lines, records, refusal, values
from s3_mock import KEY_ID, SECRET, S3Mock

from waiting import WAIT_SECONDS, wait_for_records, wait_until

pytestmark = [pytest.mark.seconds(40), pytest.mark.cluster(log_cleaner_backoff_ms=100, log_initial_task_delay_ms=0)]
NOT_YET_COMPACTED = ("--config", "cleanup.policy=compact", "--config", "segment.ms=50", "--config", "min.cleanable.dirty.ratio=0.01",
                     "--config", f"min.compaction.lag.ms={10**9}")
KILOBYTE = "x" * 1000


def fill_table(cli, content, *options, partitions=1):
    """The content is in closed segments, so compaction needs no later record, and leaves no gap after a copy."""
    cli("topic", "create", "table", "--partitions", partitions, *NOT_YET_COMPACTED, *options)
    for text in (content, "last:x\n"):
        for partition in range(partitions):
            cli("produce", "table", "--partition", partition, "-K", ":", stdin=text)
        time.sleep(0.06)  # longer than segment.ms


def compact(cli, key, partitions=1):
    """Lets the cleaner run until each partition has the key once."""
    cli("topic", "alter", "table", "--config", "min.compaction.lag.ms=0")
    wait_for_records(lambda: cli("consume", "table", "--exit", "-f", "%k\\n").split().count(key) == partitions, "the compaction")


def restart_with(node, snapshot):
    node.stop()
    shutil.rmtree(node.directory / "data")
    shutil.copytree(snapshot, node.directory / "data")
    node.start()


def test_a_single_run_renews_all_compacted_partitions_that_are_due(cli, backup, target):
    fill_table(cli, "secret:old\nsecret:new\n", partitions=6)
    backup.once()
    compact(cli, "secret", partitions=6)
    assert backup.once("--recopy-compacted", "1ms")["kind"] == "exact"
    target("restore", backup.url, "--config", f"min.compaction.lag.ms={10**9}")
    assert [one["value"] for one in records(target, "table") if one["key"] == "secret"] == ["new"] * 6


def test_a_compacted_topic_returns_about_as_large_as_it_was_after_single_runs(cli, backup, target):
    fill_table(cli, lines(0, 500, "hot:{}" + KILOBYTE))
    backup.once()
    compact(cli, "hot")
    backup.once()
    assert backup.once()["copied_bytes"] == 0
    target("restore", backup.url, "--config", f"min.compaction.lag.ms={10**9}")
    assert records(target, "table") == records(cli, "table")


def test_exact_points_go_on_during_a_renewal_that_a_new_writer_continues(cli, backup, target, folder):
    fill_table(cli, lines(0, 12_000, "{}:" + KILOBYTE) + lines(0, 20_000, "hot:{}" + KILOBYTE))
    cli("topic", "create", "other")
    backup.once()
    compact(cli, "hot")
    cli("quota", "set", "--client-id", "cairn-backup", "consumer_byte_rate=1000000")
    with backup.running(folder / "first") as (_, points):
        during = wait_until(lambda: next((one for one in points() if one["copied_bytes"] > 500_000), None), "the renewal")
    assert during["kind"] == "exact" and during["copied_bytes"] < 12_000_000
    cli("quota", "set", "--client-id", "cairn-backup", f"consumer_byte_rate={10**12}")
    assert backup.once()["copied_bytes"] < 12_300_000 - during["copied_bytes"]
    cli("backup", "prune", backup.url, "--keep", "0s")
    target("restore", backup.url, "--config", f"min.compaction.lag.ms={10**9}")
    assert records(target, "table") == records(cli, "table")


def test_every_command_names_a_partition_that_has_lost_records_and_their_last_point(node, cli, backup, target, folder):
    for topic in ("t", "other"):
        cli("topic", "create", topic)
    cli("produce", "other", stdin="kept\n")
    backup.once()
    node.stop()
    shutil.copytree(node.directory / "data", folder / "snapshot")
    node.start()
    cli("produce", "t", stdin=lines(0, 10))
    with backup.running(folder / "log") as (_, points):
        await_point(points, time.time())
        restart_with(node, folder / "snapshot")
        cli("produce", "t", stdin="later\n")
        await_point(points, time.time())
    loss, point = re.findall(r"(the source lost records of t-0 .*? --point (\d+))", (folder / "log").read_text())[0]
    for printed in (cli("backup", "list", backup.url), cli("backup", "verify", backup.url), target.attempt("restore", backup.url).stdout):
        assert loss in printed and "records of other" not in printed
    target.attempt("restore", backup.url, "--point", point, "--inexact", "-t", "t", "--as", "before")
    assert (values(target, "t"), values(target, "before")) == (["later"], lines(0, 10).split())


def test_a_rebuilt_cluster_without_groups_is_refused_with_both_remedies(node, cli, backup, folder):
    cli("topic", "create", "t")
    cli("produce", "t", stdin="x\n")
    backup.once()
    node.settings["cairn.cluster.id"] = backup.listed()["cluster_id"]
    (folder / "empty").mkdir()
    restart_with(node, folder / "empty")
    cli("topic", "create", "t")
    message = refusal(cli, "backup", "run", backup.url, "--once")
    assert "cairn restore" in message and "--drop-topics" in message
    backup.once("--drop-topics")
    backup.once()


class StoreThatNeedsParallelUploads(S3Mock):
    """The first two packs are stored only together."""

    def __init__(self):
        super().__init__()
        self.packs, self.second_pack, self.has_waited_in_vain = [], threading.Event(), False

    def serve(self, method, key, query, span, body):
        if method == "PUT" and "/packs/" in key:
            self.packs.append(key)
            if len(self.packs) > 1:
                self.second_pack.set()
            self.has_waited_in_vain |= not self.second_pack.wait(WAIT_SECONDS / 2)
        return super().serve(method, key, query, span, body)


def test_several_packs_are_uploaded_at_once(cli, monkeypatch):
    monkeypatch.setenv("AWS_ACCESS_KEY_ID", KEY_ID)
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", SECRET)
    cli("topic", "create", "t")
    cli("perf", "produce", "t", "--records", 4_500, "--size", 10_000)
    with StoreThatNeedsParallelUploads() as store:
        Backup(cli, store.url).once()
        assert len(store.packs) == len(set(store.packs)) > 1 and not store.has_waited_in_vain
        cli("backup", "verify", store.url, "--read")


@pytest.mark.long
def test_a_slow_first_copy_with_old_gaps_ends_and_has_the_time_of_its_cut(cli, backup, target, folder):
    fill_table(cli, lines(0, 8_000, "{0}:" + 10 * KILOBYTE + "\nhot:{0}"), "--config", "delete.retention.ms=1000")
    compact(cli, "hot")
    cli("quota", "set", "--client-id", "cairn-backup", "consumer_byte_rate=1000000")
    with backup.running(folder / "log") as (_, points):
        doubtful = await_point(points, 0, "inexact")
        assert "delete.retention.ms to at least" in doubtful["flaws"][0]
        assert points()[0]["kind"] == "partial" and doubtful["time"] == points()[0]["time"] < (time.time() - 60) * 1000
        await_point(points, 0)
    assert "clock" not in (folder / "log").read_text()
    target("restore", backup.url)
    assert records(target, "table") == records(cli, "table")
