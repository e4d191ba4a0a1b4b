# SPDX-License-Identifier: Apache-2.0
"""A command that cannot do its whole job says so, and one that is only slow does it."""
import json
import os
import pty
import subprocess
import termios
import time

import pytest

from bit_flips import flip_bit
from cairn_process import CAIRN
from command_line import Cli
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
