# SPDX-License-Identifier: Apache-2.0
"""Backups and restores that are interrupted, damaged, or run against a cluster that fails."""
import contextlib
import os
import shutil
import signal
import subprocess
import time
import types

import pytest
from backups import Backup, await_point, bounds, lines, records, refusal, values

import wire
from cairn_process import CAIRN, run
from chaos_cluster import SmallDisk
from findings import Operator
from mounts import private_mounts
from needs import skip
from transaction_wire import Owner, write_markers
from waiting import WAIT_SECONDS, wait_for_records, wait_until

pytestmark = [pytest.mark.seconds(30), pytest.mark.cluster(transaction_state_log_replication_factor=1, transaction_state_log_min_isr=1)]
LEADER_NOT_AVAILABLE, REPLICA_NOT_AVAILABLE = 5, 9


def fill_in_steps(cli, backup, steps=3):
    """Each step has a pack and a point."""
    cli("topic", "create", "t")
    for step in range(steps):
        cli("produce", "t", stdin=lines(10 * step, 10 * step + 10))
        backup.once()


def flip(path, at):
    content = bytearray(path.read_bytes())
    content[at] ^= 1
    path.write_bytes(content)


@pytest.mark.cluster(shared=True)
def test_a_wrong_location_has_one_message_with_the_remedy(cli, folder, s3, monkeypatch):
    assert "use s3://BUCKET/PREFIX" in refusal(cli, "backup", "run", "gs://bucket", code=2)
    assert "two slashes in a row" in refusal(cli, "backup", "run", f"s3://bucket//prefix?endpoint={s3.endpoint}", code=2)
    assert "does not exist; mount or create it" in refusal(cli, "backup", "run", folder / "unmounted/backup")
    assert "there is no backup at" in refusal(cli, "restore", folder)
    assert "create it, or correct the backup's URL" in refusal(cli, "backup", "run", f"s3://other?endpoint={s3.endpoint}")
    s3.policy = {"Statement": []}
    assert "s3:PutObject" in refusal(cli, "backup", "run", s3.url)
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", "mistyped")
    assert "the secret access key from the environment is wrong" in refusal(cli, "backup", "list", s3.url)
    assert "nope: the cluster has no such topic" in refusal(cli, "backup", "run", folder / "b", "--once", "-t", "nope", code=3)


def test_a_missing_pack_is_named_before_a_topic_is_created_and_a_new_copy_repairs_it(cli, backup, target):
    fill_in_steps(cli, backup)
    backup.files("packs")[1].unlink()
    result = cli.json("backup", "verify", backup.url, code=1)
    assert result["problems"] == ["the backup lacks the offsets 10 to 19 of t-0: packs/000000000002-* is missing"]
    assert result["newest_complete_exact"]["point"] == 1
    assert "packs/000000000002-* is missing" in refusal(target, "restore", backup.url) and target.json("topic", "list") == []
    assert "nothing is deleted" in refusal(cli, "backup", "prune", backup.url, "--keep", "0s")
    target("restore", backup.url, "--point", 1, "-t", "t", "--as", "first")
    assert values(target, "first") == lines(0, 10).split()
    assert "copies 1 partition anew" in refusal(cli, "backup", "run", backup.url, "--once", code=0)
    (backup.url / "clusters/.DS_Store").touch()
    target("restore", backup.url)
    assert records(target, "t") == records(cli, "t")


def test_a_new_copy_replaces_a_corrupt_pack(cli, backup, target):
    fill_in_steps(cli, backup)
    flip(backup.files("packs")[1], -3)
    backup.once("--recopy")
    target("restore", backup.url)
    assert records(target, "t") == records(cli, "t")


def test_a_flipped_bit_leaves_a_topic_that_no_client_can_use_until_the_restore_continues(cli, backup, target):
    fill_in_steps(cli, backup)
    pack = backup.files("packs")[2]
    flip(pack, -3)
    cli("backup", "verify", backup.url)
    assert pack.name in cli.json("backup", "verify", backup.url, "--read", code=1)["problems"][0]
    message = refusal(target, "restore", backup.url)
    assert f"{pack.name} is corrupt" in message and "Repeat the command" in message
    client = wire.Client(target.bootstrap)
    assert client.produce("t", 0, wire.record_batch([b"x"]))[0] == LEADER_NOT_AVAILABLE
    assert client.fetch("t", 0, 0)[0] == REPLICA_NOT_AVAILABLE and client.latest_offset("t") is None
    Operator(target.bootstrap).expect("", "topic_being_restored", "repeat its command")
    target("cluster", "health", "--wait", WAIT_SECONDS)
    flip(pack, -3)
    assert "another --config" in refusal(target, "restore", backup.url, "--config", "retention.ms=-1")
    cli("produce", "t", stdin="later\n")
    backup.once()
    assert "another restore" in refusal(target, "restore", backup.url, "--at", "now")
    assert target.json("restore", backup.url)["resumed"]
    assert values(target, "t") == lines(0, 30).split()


def test_a_marker_takes_no_offset_of_an_incomplete_topic(cli, backup, target):
    fill_in_steps(cli, backup)
    pack = backup.files("packs")[0]
    flip(pack, -3)
    refusal(target, "restore", backup.url)
    assert write_markers(wire.Client(target.bootstrap), [(7, 0, "t")]) == [0]
    flip(pack, -3)
    target("restore", backup.url)
    assert values(target, "t") == lines(0, 30).split()


def test_a_corrupt_point_is_named_and_the_backup_continues(cli, backup, target):
    fill_in_steps(cli, backup)
    flip(backup.files("points")[-1], 20)
    assert "points/000000000003 is corrupt" in refusal(target, "restore", backup.url)
    assert "is corrupt" in refusal(cli, "backup", "prune", backup.url, "--keep", "0s") and len(backup.files("points")) == 3
    assert cli.json("backup", "verify", backup.url, code=1)["newest_complete"]["point"] == 2
    backup.once()
    target("restore", backup.url)
    assert records(target, "t") == records(cli, "t")


def test_points_that_a_writer_has_skipped_restore_when_their_object_is_repaired(cli, backup, target):
    fill_in_steps(cli, backup)
    skipped_records, lost = records(cli, "t"), backup.files("points")[-1]
    content = lost.read_bytes()
    lost.write_bytes(b"")
    cli("produce", "t", stdin="later\n")
    assert "copies all partitions anew" in cli.attempt("backup", "run", backup.url, "--once").stderr
    numbers = [pack.name.partition("-")[0] for pack in backup.files("packs")]
    assert len(numbers) == len(set(numbers))

    cli("backup", "prune", backup.url)
    lost.write_bytes(content)
    assert "point 3 is not verified" in "".join(cli.json("backup", "verify", backup.url, code=1)["problems"])
    target("restore", backup.url, "--point", 3)
    assert records(target, "t") == skipped_records


def test_killed_writers_and_restores_repeat_no_record(cli, backup, target):
    cli("topic", "create", "t", "--partitions", 4)
    for step in range(1, 6):
        cli("perf", "produce", "t", "--records", 10_000, "--size", 1000)
        with cli.in_background("backup", "run", backup.url):
            time.sleep(0.02 * step)
    backup.once()
    cli("backup", "verify", backup.url, "--read")
    for step in range(1, 6):
        with target.in_background("restore", backup.url):
            time.sleep(0.04 * step)
    target("restore", backup.url, "--skip-existing")
    assert bounds(target, "t") == bounds(cli, "t")
    read = [sorted(one("consume", "t", "--exit", "-f", "%p %o %T %S\\n").splitlines()) for one in (cli, target)]
    assert len(read[0]) == 50_000 and read[0] == read[1]


def test_records_that_retention_took_first_are_named(cli, backup, target):
    fill_in_steps(cli, backup, 1)
    cli("produce", "t", stdin=lines(10, 30))
    cli("topic", "trim", "t", "--before", 25)
    loss = "the source deleted the offsets 10 to 24 of t-0"
    assert loss in refusal(cli, "backup", "run", backup.url, "--once", code=3)
    assert loss in cli("backup", "list", backup.url) and loss in cli("backup", "verify", backup.url)
    assert loss in target("restore", backup.url)
    assert values(target, "t") == lines(25, 30).split()


def test_prune_erases_deleted_records_and_every_kept_point_restores(cli, backup, target):
    for topic in ("t", "gone"):
        cli("topic", "create", topic)
        cli("produce", topic, stdin="secret\n")
    cli("produce", "t", stdin="kept\n")
    backup.once()
    cli("topic", "trim", "t", "--before", 1)
    cli("topic", "delete", "gone")
    while len(backup.files("points")) < 8:
        backup.once()
    assert cli.json("backup", "prune", backup.url)["deleted_points"] == 0
    for path in backup.files("points")[:-1]:
        os.utime(path, (1, 1))
    planned = cli.json("backup", "prune", backup.url, "--erase", "--dry-run")
    assert planned["deleted_points"] > 0 and len(backup.files("points")) == 8
    assert cli.json("backup", "prune", backup.url, "--erase")["deleted_points"] == planned["deleted_points"]
    assert not any(b"secret" in path.read_bytes() for path in backup.files("packs"))
    for point in backup.listed("--points")["points"]:
        target("restore", backup.url, "--point", point["point"], "-t", "t", "--as", f"at-{point['point']}")
        assert values(target, f"at-{point['point']}") == ["kept"]


def test_verify_and_prune_find_no_damage_beside_a_prune(cli, backup):
    for topic in ("t", "gone"):
        cli("topic", "create", topic)
    for _ in range(20):
        for topic in ("t", "gone"):
            cli("produce", topic, stdin="x\n")
        backup.once()
    cli("topic", "delete", "gone")
    while cli.json("backup", "prune", backup.url, "--keep", "0s", "--erase", "--dry-run")["rewritten_packs"] == 0:
        backup.once()
    with cli.in_background("backup", "prune", backup.url, "--keep", "0s", "--erase"):
        cli("backup", "verify", backup.url, "--read")
        cli("backup", "prune", backup.url, "--keep", "0s", "--erase")


def test_a_source_whose_files_were_replaced_is_not_taken_for_the_same(node, cli, backup, target, folder):
    def restart_with(snapshot):
        node.stop()
        shutil.rmtree(data)
        shutil.copytree(snapshot, data)
        node.start()
    data = node.directory / "data"
    cli("topic", "create", "t")
    cli("produce", "t", stdin="first\n")
    backup.once()
    node.stop()
    shutil.copytree(data, folder / "snapshot")
    node.start()
    cli("produce", "t", stdin="lost\n")
    backup.once()
    restart_with(folder / "snapshot")
    for value in ("kept", "last"):
        cli("produce", "t", stdin=value + "\n")
    backup.once(code=3)
    node.settings["cairn.cluster.id"] = backup.listed()["cluster_id"]
    (folder / "empty").mkdir()
    restart_with(folder / "empty")
    assert "has none of the backup's topics" in refusal(cli, "backup", "run", backup.url, "--once")
    target("restore", backup.url)
    assert values(target, "t") == ["first", "kept", "last"]
    backup.once("--drop-topics")
    assert "has no topics, because all were deleted" in refusal(cli, "restore", backup.url)


def test_a_replaced_log_of_the_same_length_and_epoch_is_copied_anew(node, cli, backup, target, folder):
    data = node.directory / "data"
    cli("topic", "create", "t")
    node.stop()
    shutil.copytree(data, folder / "snapshot")
    node.start()
    cli("produce", "t", stdin="lost\n")
    backup.once()
    node.stop()
    shutil.rmtree(data)
    shutil.copytree(folder / "snapshot", data)
    node.start()
    cli("produce", "t", stdin="kept\n")
    backup.once(code=3)
    target("restore", backup.url)
    assert values(target, "t") == ["kept"]


def test_a_writer_saves_its_progress_at_once_after_one_that_left_packs(cli, backup):
    """A point is what lets `prune` delete the packs of killed writers."""
    fill_in_steps(cli, backup, steps=2)
    backup.files("points")[-1].unlink()
    cli("produce", "t", stdin=("x" * 999_999 + "\n") * 40)
    backup.once()
    assert [one["kind"] for one in backup.listed("--points")["points"]] == ["exact", "partial", "exact"]


def test_a_failed_run_leaves_no_packs_in_a_full_folder(cli, folder):
    if not private_mounts():
        skip("needs root")
    cli("topic", "create", "t")
    cli("produce", "t", stdin=("x" * 999_999 + "\n") * 70)
    with contextlib.closing(SmallDisk(types.SimpleNamespace(directory=folder), "60m")) as disk:
        backup = Backup(cli, disk.root / "backup")
        assert "space" in refusal(cli, "backup", "run", backup.url, "--once")
        assert backup.files("packs") == []


@pytest.mark.staged
def test_a_restore_waits_for_the_quota_of_topic_creations(cli, backup, target):
    """The validation leaves a debt of 9 s, for which the broker mutes its connection."""
    cli("topic", "create", "a")
    cli("topic", "create", "b", "--partitions", 100)
    backup.once()
    target("quota", "set", "--user", "ANONYMOUS", "controller_mutation_rate=5")
    done = target.attempt("restore", backup.url, "--timeout", 5)
    assert done.returncode == 0 and "controller_mutation_rate delays" in done.stderr, done.stderr
    assert bounds(target, "b") == bounds(cli, "b")


def test_two_writers_and_two_clusters_overwrite_nothing(cli, backup, target, folder):
    cli("topic", "create", "t")
    with backup.running(folder / "a") as (_, first), backup.running(folder / "b") as (_, second):
        wait_until(lambda: cli("produce", "t", stdin="x\n") or "another `cairn backup run`" in (folder / "a").read_text()
                   + (folder / "b").read_text(), "the conflict")
        assert not {one["point"] for one in first()} & {one["point"] for one in second()}
    backup.once()
    cli("backup", "verify", backup.url, "--read")
    source = backup.listed()["cluster_id"]
    assert "also has the backup of another cluster" in refusal(target, "backup", "run", backup.url, "--once", code=0)
    assert f"--cluster={source}  (1 topic at" in refusal(target, "restore", backup.url)
    target("restore", backup.url, f"--cluster={source}")
    assert records(target, "t") == records(cli, "t")


def test_a_suspended_writer_does_not_fill_the_numbers_that_prune_has_freed(cli, backup, folder):
    cli("topic", "create", "t")
    with backup.running(folder / "log", interval="1s") as (process, points):
        await_point(points, 0)
        process.send_signal(signal.SIGSTOP)
        last = int(backup.files("points")[-1].name)
        for _ in range(2):
            cli("produce", "t", stdin="x\n")
            newest = backup.once()["point"]
        backup.files("points")[last].unlink()
        process.send_signal(signal.SIGCONT)
        cli("produce", "t", stdin="x\n")
        written = wait_until(lambda: [one["point"] for one in points() if one["point"] > last], "the next point")
    assert min(written) > newest


def test_root_writes_nothing_into_the_folder_of_another_user(cli, backup):
    if os.geteuid() != 0:
        skip("needs root")
    cli("topic", "create", "t")
    backup.once()
    run("chown", "-R", "1234", backup.url)
    for words in (("run", "--once"), ("prune", "--keep", "0s")):
        assert "belong to another user" in refusal(cli, "backup", *words, backup.url)
    cli("backup", "verify", backup.url)
    assert {path.stat().st_uid for path in backup.url.rglob("*")} == {1234}


def test_a_single_run_neither_stops_a_writer_nor_drops_its_topics(cli, backup, folder):
    for topic in ("t", "other"):
        cli("topic", "create", topic)
    with backup.running(folder / "log") as (_, points):
        await_point(points, 0)
        assert "has other, which --topic and --exclude would leave out" in refusal(cli, "backup", "run", backup.url, "--once", "-t", "t")
        single = backup.once()
        cli("produce", "t", stdin="x\n")
        wait_until(lambda: points()[-1]["point"] > single["point"], "the next point")
        assert "another" not in (folder / "log").read_text()
    assert backup.once("-t", "t", "--drop-topics")["topics"] == 1


def test_a_writer_outlasts_its_store_and_copies_anew_what_was_removed(cli, backup, target, folder):
    cli("topic", "create", "t")
    cli("produce", "t", stdin="before\n")
    with backup.running(folder / "log") as (process, points):
        await_point(points, 0)
        backup.url.rename(folder / "removed")
        shutil.rmtree(folder / "removed", ignore_errors=True)
        cli("produce", "t", stdin="after\n")
        await_point(points, time.time())
        assert "no restore point is written" in (folder / "log").read_text()
        process.terminate()
        assert process.wait(WAIT_SECONDS) == 0
    target("restore", backup.url)
    assert values(target, "t") == ["before", "after"]


@pytest.mark.cluster(size=3, broker_session_timeout_ms=90_000)
def test_an_offline_partition_is_named_and_an_unclean_election_begins_a_new_copy(cluster, cli, backup, target):
    first, second, _ = cluster.nodes
    cli("topic", "create", "t", "--assign", "1,2", "--config", "min.insync.replicas=1", "--config", "unclean.leader.election.enable=true")
    cli("topic", "create", "lonely", "--assign", "2", "--config", "min.insync.replicas=1")
    cli("produce", "t", stdin="a\n")
    backup.once()
    second.stop()
    cli("produce", "t", stdin="lost\n")
    offline = backup.once(code=3)
    assert offline["kind"] == "inexact" and "lonely-0: there is no leader" in offline["flaws"][0]
    assert "--inexact takes it" in target("restore", backup.url, "--dry-run")
    cli("topic", "create", "brief", "--assign", "1", "--config", "min.insync.replicas=1")
    backup.once(code=3)
    cli("topic", "delete", "brief")
    backup.once(code=3)
    assert "is not exact; add --inexact" in refusal(target, "restore", backup.url, "-t", "brief")
    first.stop()
    second.start()
    cli("produce", "t", stdin="b\n")
    first.start()
    cli("cluster", "health", "--wait", WAIT_SECONDS)
    wait_until(lambda: cli.attempt("backup", "run", backup.url, "--once").returncode == 0, "an exact point")
    target("restore", backup.url, "-t", "t")
    target("restore", backup.url, "-t", "t", "--as", "earlier", "--point", offline["point"], "--inexact")
    assert (values(target, "t"), values(target, "earlier")) == (["a", "b"], ["a", "lost"])


@pytest.mark.staged
def test_busy_transactions_are_whole_at_each_exact_point(cli, backup, target, folder):
    cli("topic", "create", "t", "--partitions", 3)
    command = [CAIRN, "-b", cli.bootstrap, "perf", "produce", "t", "--records", str(10**9), "--size", "10", "--linger", "0",
               "--partitioner", "round-robin", "--records-per-transaction", "3", "--transactional-id"]
    producers = [subprocess.Popen([*command, f"busy-{number}"], stdout=subprocess.DEVNULL) for number in range(4)]
    try:
        with backup.running(folder / "log", "1s") as (_, points):
            wait_until(lambda: sum(one["kind"] == "exact" and one["copied_bytes"] > 0 for one in points()) >= 3, "exact points")
    finally:
        for producer in producers:
            producer.kill()
            producer.wait()
    for point in (one["point"] for one in points() if one["kind"] == "exact"):
        target("restore", backup.url, "--point", point, "-t", "t", "--as", f"at-{point}")
        partitions = target("consume", f"at-{point}", "--exit", "-f", "%p\\n").split()
        assert partitions.count("0") == partitions.count("1") == partitions.count("2")


def test_a_hold_that_is_never_released_ends_by_itself(node, cli):
    cli("topic", "create", "t")
    owner, holder = Owner(node.bootstrap, "app", timeout_ms=900_000), wire.Client(node.bootstrap)
    assert owner.write("t", b"x")[0] == 0
    began = time.monotonic()
    holder.call(wire.LIST_TRANSACTIONS, 0, b"\1\1\1" + wire.uvarint(10000) + b"\1\1")
    assert owner.end(True) == 0 and time.monotonic() - began >= 0.25
    assert wait_for_records(lambda: values(cli, "t"), "the commit marker") == ["x"]
