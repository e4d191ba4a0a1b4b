# SPDX-License-Identifier: Apache-2.0
"""What a restore brings back, into a new cluster and into a running one."""
import contextlib
import json
import shutil
import stat
import time
import urllib.request

import pytest
from backups import Backup, await_point, bounds, committed, lines, records, refusal, values

import wire
from cairn_process import ROOT
from clusters import temporary_cluster
from command_line import Cli
from findings import LONG_TIMEOUT, Operator
from transaction_wire import READ_COMMITTED, Owner, offset_at
from waiting import WAIT_SECONDS, eventually, wait_for_records, wait_until

pytestmark = [pytest.mark.seconds(20),
              pytest.mark.cluster(transaction_state_log_replication_factor=1, transaction_state_log_min_isr=1, log_cleaner_backoff_ms=100,
                                  share_coordinator_state_topic_replication_factor=1, share_coordinator_state_topic_min_isr=1,
                                  log_initial_task_delay_ms=0)]
COMPACTED = ("--config", "cleanup.policy=compact", "--config", "segment.ms=50", "--config", "min.cleanable.dirty.ratio=0.01")


@pytest.mark.promise
def test_a_new_cluster_gets_the_same_records_offsets_and_groups(cli, backup, target):
    cli("topic", "create", "orders", "--partitions", 3, "--config", "retention.ms=-1")
    cli("topic", "create", "stamped", "--config", "message.timestamp.type=LogAppendTime", "--config", "compression.type=zstd")
    cli("topic", "create", "empty", "--partitions", 2)
    cli("produce", "orders", "-K", ":", "-H", "a=b", stdin=lines(0, 300, "k{0}:v{0}"))
    odd = [{"key": None, "value": None, "timestamp": 1}, {"key": "", "value": "", "timestamp": 10**12, "partition": 0}]
    cli("produce", "orders", "--json", stdin="".join(json.dumps(one) + "\n" for one in odd))
    cli("produce", "stamped", stdin=lines(0, 50))
    cli("topic", "trim", "orders", "--before", 7)
    cli("group", "reset", "billing", "--topic", "orders", "--to", 20)
    cli("group", "reset", "workers", "--share", "--topic", "stamped", "--to", 30)
    assert backup.once()["kind"] == "exact"
    assert all(stat.S_IMODE(path.stat().st_mode) == 0o600 for path in backup.files("points"))

    assert target.json("restore", backup.url, "--dry-run")["dry_run"] and target.json("topic", "list") == []
    assert target.json("restore", backup.url)["groups"] == ["billing", "workers"]
    for topic in ("orders", "stamped", "empty"):
        assert records(target, topic) == records(cli, topic) and bounds(target, topic) == bounds(cli, topic)
        assert target("config", "get", "topic", topic) == cli("config", "get", "topic", topic)
    assert committed(target, "billing") == committed(cli, "billing")
    assert target("consume", "stamped", "--share", "workers", "--count", 20).split() == lines(30, 50).split()
    target("produce", "stamped", stdin="new\n")
    assert records(target, "stamped")[-1]["offset"] == 50
    assert "never overwrites a topic" in refusal(target, "restore", backup.url)


@pytest.mark.promise
def test_aborted_and_open_transactions_are_absent_and_their_offsets_too(node, cli, backup, target):
    cli("topic", "create", "t")
    cli("group", "reset", "app", "--topic", "t", "--to", 0)
    first, second = (Owner(node.bootstrap, name, timeout_ms=900_000) for name in ("first", "second"))

    def await_marker(offset):
        wait_for_records(lambda: first.client.latest_offset("t") > offset, f"the marker at offset {offset}")
    assert first.write("t", b"kept") == (0, 0) and first.commit_offset("app", "t", 1) == 0 and first.end(True) == 0
    await_marker(1)
    assert second.write("t", b"aborted")[0] == 0
    backup.once()
    assert second.end(False) == 0
    await_marker(3)
    assert first.write("t", b"open")[0] == 0 and first.commit_offset("app", "t", 3) == 0
    cli("produce", "t", stdin="plain\n")
    backup.once()
    target("restore", backup.url)
    assert target("consume", "t", "--exit", "-f", "%o %s\\n").splitlines() == ["0 kept", "5 plain"]
    assert committed(target, "app") == {("t", 0): 1}
    assert offset_at(wire.Client(target.bootstrap), "t", -1, READ_COMMITTED) == 6
    # Its producer ID may be the one that the source gave to `first`.
    assert wire.Client(target.bootstrap).produce("t", 0, wire.record_batch([b"new"], producer=(first.producer, 0, 0))) == (0, 6)


def test_a_compacted_topic_keeps_its_gaps_and_no_deleted_key_returns(cli, backup, target):
    def compact(until):
        def is_compacted():
            cli("produce", "table", "-k", "roll", stdin="x\n")
            time.sleep(0.06)  # longer than segment.ms
            return until([one["key"] for one in records(cli, "table")])
        wait_for_records(is_compacted, "the compaction")
    cli("topic", "create", "table", *COMPACTED, "--config", "delete.retention.ms=200")
    cli("produce", "table", "-K", ":", stdin="a:1\ngone:1\nb:1\na:2\nb:2\n")
    compact(lambda keys: keys.count("a") == 1)
    backup.once()
    cli("produce", "table", "-K", ":", "-Z", stdin="gone:\n")
    compact(lambda keys: "gone" not in keys)
    backup.once()
    target("restore", backup.url)
    assert [(one["offset"], one["key"]) for one in records(target, "table") if one["key"] != "roll"] == [(3, "a"), (4, "b")]
    assert bounds(target, "table") == bounds(cli, "table")


def test_a_topic_returns_as_it_was_before_bad_records_and_after_its_deletion(cli, backup, folder):
    cli("topic", "create", "orders")
    cli("produce", "orders", stdin="good\n")
    cli("group", "reset", "billing", "--topic", "orders", "--to", "end")
    with backup.running(folder / "log") as (_, points):
        good = await_point(points, 0)
        cli("produce", "orders", stdin="bad\n")
        wait_for_records(lambda: backup.listed()["topics"][0]["offsets"] == 2, "the copy")
        cli("restore", backup.url, "--topic", "orders", "--at", good["time"], "--as", "before")
        assert values(cli, "before") == ["good"] and committed(cli, "billing")["before", 0] == 1
        assert "choose a later time" in refusal(cli, "restore", backup.url, "--at", "10 minutes ago")
        cli("topic", "delete", "orders")
        wait_for_records(lambda: backup.listed()["deleted_topics"], "the deletion")
        assert "was deleted later" in cli("restore", backup.url, "--topic", "orders")
        assert values(cli, "orders") == ["good", "bad"] and committed(cli, "billing")["orders", 0] == 1
        listed = wait_for_records(lambda: len((found := backup.listed())["topics"]) == 2 and found, "the new topic's copy")
    old, = listed["deleted_topics"]
    assert old["name"] == "orders" and old["id"] not in [topic["id"] for topic in listed["topics"]]
    cli("topic", "delete", "orders")
    for _ in ("before the backup knows of the deletion", "after"):
        assert "several topics named orders" in refusal(cli, "restore", backup.url, "--topic", "orders")
        backup.once()


def test_a_printed_time_selects_its_point_in_any_time_zone(cli, backup, monkeypatch):
    monkeypatch.setenv("TZ", "WEST+5")
    cli("topic", "create", "t")
    printed = cli("backup", "run", backup.url, "--once").partition(" at ")[2].partition(" UTC")[0]
    assert cli.json("restore", backup.url, "-t", "t", "--as", "copy", "--at", printed)["point"] == 1


def test_a_group_with_members_is_named(cli, backup):
    cli("topic", "create", "t")
    cli("topic", "create", "other")
    cli("group", "reset", "live", "--topic", "t", "--to", 0)
    backup.once()
    with cli.in_background("consume", "other", "--group", "live"):
        wait_until(lambda: cli.json("group", "describe", "live")[0]["members"], "the member")
        assert "the offsets of live" in refusal(cli, "restore", backup.url, "-t", "t", "--as", "copy", code=3)
        cli("topic", "delete", "t")
        assert "No topic was created" in refusal(cli, "restore", backup.url, "-t", "t")
        assert "skipped: the offsets of live" in cli("restore", backup.url, "-t", "t", "--skip-active-groups")


def test_expired_records_and_the_sources_defaults_are_not_lost(cli, backup, target):
    cli("config", "set", "broker", "default", "log.retention.ms=-1")
    cli("topic", "create", "forever")
    cli("topic", "create", "short-changelog", "--config", "retention.ms=3600000")
    for topic in ("forever", "short-changelog"):
        cli("produce", topic, "--timestamp", "-30d", stdin="old\n")
    backup.once()
    assert "retention.ms=-1 was the source's default" in target("restore", backup.url, "-t", "forever")
    target("topic", "delete", "forever")
    assert "--extend-retention" in target("restore", backup.url, "-t", "*", "--dry-run")
    assert "delete the state.dir" in target("restore", backup.url, "-t", "*", "--extend-retention")
    assert "2764800000" in target("config", "get", "topic", "short-changelog")
    assert "2764800000" not in target("config", "get", "topic", "forever")


def test_a_single_run_reads_the_settings_of_all_topics(cli, backup, target):
    cli("topic", "create", *(f"t{number}" for number in range(210)))
    backup.once()
    cli("topic", "alter", "t99", "--config", "retention.ms=12345678")
    backup.once()
    target("restore", backup.url, "-t", "t99")
    assert "12345678" in target("config", "get", "topic", "t99")


def test_a_cluster_in_use_gets_settings_and_users_only_on_request(cli, backup, target):
    cli("config", "set", "broker", "default", "log.retention.ms=3600000")
    cli("user", "set", "alice", stdin="wonder\n")
    cli("topic", "create", "clicks")
    backup.once()
    target("topic", "create", "ledger")
    assert "would add log.retention.ms=3600000 for all brokers, the SCRAM user alice" in refusal(target, "restore", backup.url)
    target("restore", backup.url, "--add-settings", "--dry-run")
    target("restore", backup.url, "--topic", "*")
    assert "3600000" not in target("config", "get", "broker", "default") and "alice" not in target("user", "list")
    assert "adds: the SCRAM user alice" in target("restore", backup.url, "--skip-existing", "--add-settings")
    assert "alice" in target("user", "list")


def test_a_log_far_from_zero_has_its_start_on_all_replicas_after_a_restart(cli, backup):
    """--advance makes the source: its log ends at 10^10."""
    cli("topic", "create", "t")
    backup.once()
    cli("restore", backup.url, "-t", "t", "--as", "far", "--advance", 10**10)
    cli("produce", "far", stdin="a\nb\n")
    cli("topic", "trim", "far", "--before", 10**10 + 1)
    backup.once()
    with temporary_cluster(3) as three:
        target = Cli(three.bootstrap)
        target("restore", backup.url, "-t", "far", "-r", 3)
        for node in three.nodes:
            node.kill()
        three.start()
        target("cluster", "health", "--wait", WAIT_SECONDS)
        assert bounds(target, "far") == [(10**10 + 1, 10**10 + 2)] and values(target, "far") == ["b"]
        for node in three.nodes:
            with contextlib.closing(wire.Client(node.bootstrap)) as client:
                eventually(lambda client=client: assert_starts_at(client, 10**10 + 1))


def assert_starts_at(client, start):
    assert [client.fetch("far", 0, offset, replica=-2)[0] for offset in (start - 1, start)] == [1, 0]


@pytest.mark.cluster(start=False)
def test_doctor_and_the_metrics_show_the_age_of_a_backup(cluster, node, cli, backup, folder):
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    cluster.start()
    cli("topic", "create", "t")
    operator, heartbeats = Operator(cluster.bootstrap, *LONG_TIMEOUT), set()

    def count_heartbeats():
        heartbeats.update(one["last_exact_point"] for one in operator.diagnose("")["backups"])
        return len(heartbeats)
    with backup.running(folder / "log") as (_, points):
        wait_until(lambda: "has an exact restore point" in operator.attempt("doctor").stdout, "the heartbeat")
        wait_until(lambda: count_heartbeats() >= 5, "five rounds of the backup")
        assert len(points()) <= 2, "an idle cluster gets no further points"
        assert "unknown_topic" not in operator("why", "client", "cairn-backup")
    shown, = operator.expect_none(tolerates=lambda finding: finding["severity"] == "info")["backups"]
    assert shown["url"] == f"file://{backup.url}" and shown["continuous"] and shown["last_exact_point"] > points()[-1]["time"]
    wanted = f'cairn_backup_exact_point_timestamp_seconds{{url="{shown["url"]}",continuous="true"}}'
    wait_until(lambda: wanted in scrape(node), "the metric")
    group, = (one["group"] for one in cli.json("group", "list"))
    stale = wire.string("__consumer_offsets") + wire.array([bytes(12) + wire.string(f"1 1000 1000 10000 {shown['url']}")])
    body = wire.string(group) + b"\xff" * 4 + wire.string("") + b"\xff" * 8 + wire.array([stale])
    wire.Client(node.bootstrap).call(wire.OFFSET_COMMIT, 2, body)
    backup.once()
    Operator(cluster.bootstrap).expect("", "backup_overdue", "has stopped")


def scrape(node):
    with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/metrics", timeout=WAIT_SECONDS) as response:
        return response.read().decode()


def test_a_stored_backup_of_format_1_is_restored(cli, folder):
    """It has a base point and a change, an aborted and an open transaction, a trimmed log, a group, a quota and a user."""
    stored = Backup(cli, shutil.copytree(ROOT / "tests/features/backup/stored/format-1", folder / "backup"))
    cli("backup", "verify", stored.url, "--read")
    cli("restore", stored.url)
    assert cli("consume", "t", "--exit", "-f", "%o %k %s %T\\n").splitlines() == [
        "1 b 2 1700000000000", "2  kept 1700000000000", "7 c 3 1700000000000"]
    assert bounds(cli, "t") == [(1, 8)] and committed(cli, "billing") == {("t", 0): 2}
    assert "alice" in cli("user", "list") and "producer_byte_rate" in cli("quota", "list")


@pytest.mark.staged
def test_a_point_is_inexact_while_a_lost_segment_may_hide_an_abort(node, cli, backup, target):
    cli("topic", "create", "t", "--config", "segment.ms=50")
    owner = Owner(node.bootstrap, "app", timeout_ms=900_000)
    assert owner.write("t", b"aborted") == (0, 0)
    time.sleep(0.06)  # longer than segment.ms
    assert owner.end(False) == 0
    wait_for_records(lambda: owner.client.latest_offset("t") == 2, "the ABORT marker")
    time.sleep(0.06)
    assert owner.write("t", b"kept") == (0, 2) and owner.end(True) == 0
    wait_for_records(lambda: owner.client.latest_offset("t") == 4, "the COMMIT marker")
    node.stop()
    (node.directory / "data" / "t-0" / f"{1:020}.log").unlink()
    node.start()
    point = backup.once(code=3)
    assert point["kind"] == "inexact" and "t-0 below offset 2" in str(point)
    assert "--inexact" in refusal(target, "restore", backup.url)
    cli("topic", "trim", "t", "--before", 2)
    assert backup.once()["kind"] == "exact"
    target.attempt("restore", backup.url)
    assert values(target, "t") == ["kept"]
