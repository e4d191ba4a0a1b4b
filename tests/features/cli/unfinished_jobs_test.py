# SPDX-License-Identifier: Apache-2.0
"""A command that cannot do its whole job says so, and one that is only slow does it."""
import contextlib
import json
import os
import pty
import subprocess
import termios
import time

import pytest

import wire
from bit_flips import flip_bit
from cairn_process import CAIRN
from command_line import Cli
from group_wire import Group
from protection import add_authorizer, cairn_as, client_settings, write_properties
from waiting import WAIT_SECONDS, wait_until

LOCK_SECONDS = 4
ONE_NODE = {"offsets_topic_num_partitions": 1, "share_coordinator_state_topic_num_partitions": 1,
            "share_coordinator_state_topic_replication_factor": 1, "share_coordinator_state_topic_min_isr": 1}

pytestmark = [pytest.mark.seconds(15), pytest.mark.cluster(**ONE_NODE)]


def test_a_share_consumer_is_not_idle_at_a_corrupt_batch(node, cli):
    for value in ("first", "corrupted", "last"):
        cli("produce", "t", stdin=f"{value}\n")
    node.stop()
    node.start()
    flip_bit(node.directory.glob("data/t-0/*.log"), b"corrupted")
    done = Cli(cli.bootstrap, "--timeout", 3).attempt("consume", "t", "--share", "workers", "--idle", 1)
    assert done.returncode == 1 and "last" not in done.stdout, done


@pytest.mark.staged
@pytest.mark.cluster(group_share_min_record_lock_duration_ms=1000, **ONE_NODE)
def test_a_share_consumer_keeps_its_locks_for_a_slow_reader(cli):
    lines = [f"{number:01000}" for number in range(300)]
    cli("produce", "t", stdin="\n".join(lines))
    cli("config", "set", "group", "workers", f"share.record.lock.duration.ms={LOCK_SECONDS * 1000}")
    with subprocess.Popen(cli.command("consume", "t", "--share", "workers", "--idle", 1), stdout=subprocess.PIPE, text=True) as process:
        printed = process.stdout.readline()
        time.sleep(2 * LOCK_SECONDS)
        printed += process.stdout.read()
    assert process.returncode == 0 and printed.split() == lines


def test_a_member_with_a_pattern_that_gets_no_partition_has_not_read_the_topic(cli):
    member = ("consume", "--regex", "he.*", "--group", "holders", "--group-protocol", "consumer")
    cli("produce", "held", stdin="a\n")
    with subprocess.Popen(cli.command(*member), stdout=subprocess.PIPE) as killed:
        assert killed.stdout.readline() == b"a\n"
        killed.kill()
    cli("produce", "held", stdin="b\n")
    done = cli.attempt(*member, "--exit")
    assert done.stdout.endswith("b\n") or (done.returncode == 1 and "with unread records" in done.stderr), done


@pytest.mark.cluster(size=3, min_insync_replicas=1)
def test_the_wait_for_a_reassignment_names_a_broker_that_stays_down(cluster, cli):
    cli("topic", "create", "t", "--assign", 1)
    cluster.nodes[1].stop()
    done = Cli(cli.bootstrap, "--timeout", 5).attempt("cluster", "reassign", "--topic", "t", "--partition", 0, "--replicas", 2, "--wait")
    assert done.returncode == 1 and "broker 2 is down" in done.stderr, done


@pytest.mark.cluster(start=False)
def test_a_trim_by_time_that_may_not_read_the_timestamps_deletes_nothing(cluster, node, folder):
    secured = add_authorizer(node, janitor="secret")
    cli = Cli(cluster.start().bootstrap)
    cli("topic", "create", "t", "-c", "retention.ms=-1")
    cli("produce", "t", "--timestamp", 1_000_000_000_000, stdin="old\n")
    cli("acl", "allow", "--principal", "janitor", "--operation", "Delete", "--topic", "t")
    properties = folder / "janitor.properties"
    write_properties(properties, client_settings("SASL_PLAINTEXT", "PLAIN", user="janitor", password="secret"))
    wait_until(lambda: "needs Read" in cairn_as(properties, secured, "topic", "trim", "t", "--before", "-7d")[2], "the ACL")
    assert cli("consume", "t", "--exit") == "old\n"
    code, _, errors = cairn_as(properties, secured, "topic", "describe", "t")
    assert code == 0 and "without DescribeConfigs" in errors, errors


@pytest.mark.cluster(shared=True)
def test_a_field_filter_warns_of_values_that_it_cannot_search(cli):
    cli("produce", "floats", stdin='{"x": NaN, "n": 1}\n{"x": NaN, "n": 1}\n{"n": 1}\n')
    done = cli.attempt("consume", "floats", "--exit", "--filter-field", "n=1")
    assert done.stdout == '{"n": 1}\n' and done.stderr.count("not valid JSON") == 1, done


@pytest.mark.cluster(shared=True)
def test_an_empty_argument_or_a_huge_offset_changes_nothing(cli, folder):
    cli("produce", "kept", stdin="x\n")
    cli("produce", "kept", "", stdin="y\n", code=2)
    cli("config", "set", "broker", "", "log.retention.ms=1", code=2)
    marks = folder / "marks.json"
    marks.write_text(json.dumps({"partitions": [{"topic": "kept", "partition": 0, "offset": 2**64 - 1}]}))
    done = subprocess.run([CAIRN, "kafka-delete-records", "--bootstrap-server", cli.bootstrap, "--offset-json-file", marks],
                          capture_output=True, timeout=WAIT_SECONDS)
    assert done.returncode == 1 and cli("consume", "kept", "--exit") == "x\n", done


@pytest.mark.cluster(shared=True)
def test_a_terminal_does_not_show_a_password(cli):
    main, side = pty.openpty()

    def echoes():
        return bool(termios.tcgetattr(side)[3] & termios.ECHO)
    with open(main, "wb", buffering=0) as keyboard, open(side, "rb") as terminal, subprocess.Popen(
            cli.command("user", "set", "typist"), stdin=terminal, stdout=subprocess.DEVNULL) as process:
        try:
            wait_until(lambda: not echoes(), "the prompt")
        finally:
            keyboard.write(b"secret\n")
        assert process.wait(WAIT_SECONDS) == 0 and echoes()
        assert b"secret" not in os.read(main, 100)


@pytest.mark.cluster(shared=True)
@pytest.mark.parametrize("words", [
    ("acl", "remove", "--principal", "alice", "--topic", "orders", "--group", "billing"), ("acl", "remove", "--principal", "a", "--prefix"),
    ("cluster", "reassign", "--unthrottle", "--topic", "orders"), ("token", "create", "--owner", ""),
    ("--command-config", "", "topic", "delete", "orders"), ("quota", "set", "--user", "alice", "producer_byte_rate=1e999"),
    ("group", "reset", "billing", "--topic", "orders", "--to-offset", -1), ("topic", "create", "assigned", "--assign", 1, "-p", 3),
    ("config", "set", "topic", "orders", "retention.ms=-1", "--unset", "retention.ms")])
def test_an_option_that_would_be_ignored_or_misread_is_rejected(cli, words):
    cli(*words, code=2)


@pytest.mark.cluster(shared=True)
def test_a_topic_that_is_not_read_or_not_reset_is_named(cli):
    for words in (("typo",), ("--regex", "typo.*")):
        done = cli.attempt("consume", *words, "--idle", 0.2)
        assert done.returncode == 1 and "UNKNOWN_TOPIC" in done.stderr, done
    cli("topic", "create", "copied", "skipped")
    cli("group", "reset", "model", "--topic", "copied", "--to", 0)
    done = cli.attempt("group", "reset", "copy", "--to-group", "model", "--topic", "copied", "--topic", "skipped")
    assert done.returncode == 1 and "for topic skipped" in done.stderr, done


@pytest.mark.cluster(size=3, offsets_topic_num_partitions=3, offsets_topic_replication_factor=1, min_insync_replicas=1)
def test_a_list_that_lacks_the_groups_of_an_offline_partition_fails(cluster, cli):
    cli("topic", "create", "t", "--assign", 1)
    cli("group", "reset", "billing", "--topic", "t", "--to", 0)
    cli("group", "list")
    cluster.nodes[1].stop()
    wait_until(lambda: "have no coordinator" in cli.attempt("group", "list").stderr, "the offline partition")
    cli("group", "list", code=1)


@pytest.mark.cluster(start=False)
def test_the_wait_for_a_reassignment_covers_a_move_between_directories(cluster, node, folder):
    node.settings["log.dirs"] = f"{folder}/a,{folder}/b"
    cli = Cli(cluster.start().bootstrap)
    cli("topic", "create", "t")
    cli("produce", "t", stdin=("x" * 999 + "\n") * 3000)
    target = folder / ("b" if (folder / "a/t-0").exists() else "a")
    plan = folder / "plan.json"
    plan.write_text(json.dumps({"partitions": [{"topic": "t", "partition": 0, "replicas": [1], "log_dirs": [str(target)]}]}))
    cli("cluster", "reassign", "--file", plan, "--throttle", "1MB", "--wait")
    assert (target / "t-0").exists()
    wait_until(lambda: "bytes.per.second" not in cli("config", "get", "broker", 1), "the removal of the throttle")


@pytest.mark.cluster(start=False, **ONE_NODE)
def test_a_list_of_acls_has_only_the_named_operation(cluster, node):
    add_authorizer(node)
    cli = Cli(cluster.start().bootstrap)
    cli("acl", "allow", "--principal", "alice", "--operation", "Read", "--operation", "Write", "--topic", "t")
    listed = wait_until(lambda: cli.json("acl", "list", "--operation", "Write"), "the ACLs")
    assert [one["operation"].lower() for one in listed] == ["write"]


def test_a_group_beyond_the_log_end_misses_nothing_between_two_runs(node, cli):
    member = ("consume", "t", "--group", "ahead", "--offset", "end", "--exit")
    cli("topic", "create", "t")
    cli("group", "reset", "ahead", "--topic", "t", "--to", 0)
    with contextlib.closing(wire.Client(node.bootstrap)) as client:
        assert Group(client, "ahead").commit("", -1, 0) == 0  # the offset 1
    assert cli(*member) == ""
    cli("produce", "t", stdin="between\n")
    assert cli(*member) == "between\n"


@pytest.mark.cluster(shared=True)
def test_a_file_that_shrinks_is_not_sent_in_part(cli, folder):
    lines = folder / "lines"
    lines.write_text(("x" * 9999 + "\n") * 100)
    cli("topic", "create", "shrunk")
    with subprocess.Popen(cli.command("produce", "shrunk", lines, "--rate", 10), stderr=subprocess.PIPE, text=True) as process:
        wait_until(lambda: cli("consume", "shrunk", "--exit"), "the first record")
        os.truncate(lines, 15_000)
        errors = process.communicate(timeout=WAIT_SECONDS)[1]
    assert process.returncode == 1 and "was truncated" in errors, errors
    assert set(cli("consume", "shrunk", "--exit", "-f", "%S ").split()) == {"9999"}


def test_a_broker_id_is_decimal_and_a_mistyped_key_is_named(cli):
    cli("config", "set", "broker", "01", "log.retention.ms=-1")
    wait_until(lambda: "broker (dynamic)" in cli("config", "get", "broker", 1, "log.retention.ms"), "the setting")
    assert "names no known key" in cli.attempt("config", "set", "broker", 1, "--unset", "log_retention_ms").stderr
