# SPDX-License-Identifier: Apache-2.0
"""A command does what its input means, or changes nothing."""
import contextlib
import fcntl
import json
import os
import signal
import subprocess
import termios

import pytest

import wire
from cairn_process import CAIRN, CAIRND
from waiting import WAIT_SECONDS, wait_for_records, wait_until

pytestmark = [pytest.mark.seconds(10), pytest.mark.cluster(
    shared=True, offsets_topic_num_partitions=1, transaction_state_log_num_partitions=1, transaction_state_log_replication_factor=1,
    transaction_state_log_min_isr=1, share_coordinator_state_topic_replication_factor=1, share_coordinator_state_topic_min_isr=1)]
ALTER_CONFIGS, INVALID_REQUEST = 33, 42
OLD, NEW, UNDATED = 1_000_000_000_000, None, -1


@pytest.mark.parametrize("size", [0, 2])
def test_ctrl_c_commits_nothing_of_a_pipe_whose_writer_it_ends_too(cli, size):
    topic = f"piped-{size}"
    cli("topic", "create", topic)
    command = cli.command("produce", topic, "--transactional-id", topic, *(("--records-per-transaction", size) if size else ()))
    with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        process.stdin.write("a\nb\nc\n")
        process.stdin.flush()
        wait_for_records(lambda: cli("consume", topic, "--exit") == "a\nb\nc\n", "the records")
        process.send_signal(signal.SIGINT)
        errors = process.communicate(timeout=WAIT_SECONDS)[1]
    assert process.returncode == 1 and "was not committed" in errors, errors
    cli("produce", topic, stdin="later\n")
    committed = ("consume", topic, "--exit", "--isolation", "committed")
    wait_for_records(lambda: "later" in cli(*committed), "the abort")
    assert cli(*committed).split() == [*"ab"[:size], "later"]


def test_a_time_is_not_taken_for_an_offset(cli):
    cli("produce", "hours", stdin="x\n" * 48)
    cli("group", "reset", "billing", "--topic", "hours", "--to", 30)
    for time in (1769860800, 1769860800000, 20260131):
        for words in (("group", "seek", "billing", "--to", time), ("consume", "hours", "--until", time),
                      ("consume", "hours", "-o", f"3:{time}"), ("consume", "hours", "--share", "workers", "-o", time)):
            done = cli.attempt(*words)
            assert done.returncode == 1 and "looks like a time" in done.stderr and not done.stdout, done
    assert cli.json("group", "describe", "billing")[0]["partitions"][0]["committed"] == 30
    assert "needs a date" in cli.attempt("consume", "hours", "-e", "-o", "09:30").stderr
    done = cli.attempt("consume", "hours", "-o", "10:30")
    assert len(done.stdout.split()) == 20 and "is a range of offsets" in done.stderr


@pytest.mark.parametrize(("times", "start"), [
    ([UNDATED] * 5, 0), ([OLD, OLD, UNDATED, UNDATED], 2), ([OLD, UNDATED, NEW], 1), ([UNDATED, OLD, NEW], 2), ([UNDATED, NEW], 0),
    ([OLD] + [UNDATED] * 100, 1), ([OLD] * 3, 3)])
def test_a_trim_by_time_keeps_records_of_unknown_age(node, cli, times, start):
    topic = f"trimmed-{os.urandom(4).hex()}"
    cli("topic", "create", topic, "-c", "retention.ms=-1")
    with contextlib.closing(wire.Client(node.bootstrap)) as client:
        for time in times:
            assert client.produce(topic, 0, wire.record_batch([b"x"], time))[0] == 0
    done = cli.attempt("topic", "trim", topic, "--before", "-7d")
    assert done.returncode == 0 and ("no timestamp" in done.stderr) == (times[start:start + 1] == [UNDATED]), done
    assert cli("consume", topic, "--exit", "-f", "%o ").split() == [str(offset) for offset in range(start, len(times))]


def test_numbers_with_leading_zeros_are_decimal(cli):
    cli("topic", "create", "decimal", "--partitions", "012")
    cli("produce", "decimal", "-p", "010", "--timestamp", "01700000000000", stdin="x\n" * 12)
    assert cli("consume", "decimal", "-p", "09,010", "--count", "010", "-f", "%p@%T ") == "10@1700000000000 " * 10


def test_a_deletion_names_its_cluster(cli):
    cli("topic", "create", "named")
    for words in (("topic", "trim", "named", "--before", "end"), ("topic", "rm", "named"), ("group", "delete", "absent")):
        assert f"using the cluster at {cli.bootstrap}" in cli.attempt(*words).stderr


def test_a_filter_finds_text_however_json_spells_it(cli):
    people = [{"name": "Müller"}, {"name": "a/b \U0001F600"}, {"payload": json.dumps("Müller")}]
    cli("produce", "people", stdin="".join(json.dumps(one).replace("/", "\\/") + "\n" for one in people) + "M\\u00fcller\n")
    for text, offsets in (("Müller", "02"), ("a/b \U0001F600", "1"), ("u00fc", "023")):
        assert cli("consume", "people", "-e", "--filter-value", text, "-f", "%o") == offsets


def test_properties_in_a_pipe_are_not_taken_for_none(cli):
    done = cli.attempt("--command-config", "/dev/stdin", "topic", "list", stdin="security.protocol=SSL\n")
    assert done.returncode == 2 and "it is a pipe" in done.stderr, done
    cli("--command-config", "/dev/null", "topic", "list")


def test_a_date_is_not_taken_for_milliseconds(cli):
    for time in (20270103, 202701031200, -3600):
        assert "in ms since 1970" in cli.attempt("produce", "dated", f"--timestamp={time}", stdin="x\n").stderr


@pytest.mark.parametrize("words", [
    ("topic", "trim", "any", "--before", "@20260131120000"), ("acl", "remove", "--principal", "alice", "--topic", ""),
    ("quota", "set", "--user", "alice", "--client-id", "", "producer_byte_rate=1"), ("topic", "trim", "any", "--before", 1, "-p", ""),
    ("cluster", "reassign", "--topic", "any", "--brokers", "")])
def test_a_compact_date_or_an_empty_value_widens_no_command(cli, words):
    cli(*words, code=2)


def test_an_interrupted_input_sets_no_password(cli):
    with subprocess.Popen(cli.command("user", "set", "half"), stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as process:
        process.stdin.write(b"SECRETPA")
        process.stdin.flush()
        wait_until(lambda: fcntl.ioctl(process.stdin, termios.FIONREAD, bytes(4)) == bytes(4), "the read")
        process.send_signal(signal.SIGINT)
        assert process.wait(WAIT_SECONDS) > 0
    assert "half" not in cli("user", "list")


def test_a_trim_covers_more_partitions_than_one_request(cli):
    cli("topic", "create", "wide", "--partitions", 150)
    cli("produce", "wide", "--partitioner", "round-robin", stdin="x\n" * 150)
    assert sum(one["deleted"] for one in cli.json("topic", "trim", "wide", "--before", "end")) == 150
    assert cli("consume", "wide", "--exit") == ""


def test_the_largest_shift_moves_a_group_to_the_end(cli):
    cli("produce", "shifted", stdin="a\nb\nc\n")
    cli("group", "reset", "shifter", "--topic", "shifted", "--to", 1)
    assert cli.json("group", "reset", "shifter", "--by", 2**63 - 1)[0]["to"] == 3


def test_a_member_that_gets_no_partition_has_not_read_the_topic(cli):
    member = ("consume", "held", "--group", "holders", "--group-protocol", "consumer")
    cli("produce", "held", stdin="a\n")
    with subprocess.Popen(cli.command(*member), stdout=subprocess.PIPE) as killed:
        assert killed.stdout.readline() == b"a\n"
        killed.kill()
    cli("produce", "held", stdin="b\n")
    done = cli.attempt(*member, "--exit")
    assert done.stdout.endswith("b\n") or (done.returncode == 1 and "with unread records" in done.stderr), done


def test_a_group_that_begins_at_the_end_misses_nothing_between_two_runs(cli):
    member = ("consume", "quiet", "--group", "late", "--offset", "end", "--exit")
    cli("produce", "quiet", stdin="before\n")
    assert cli(*member) == ""
    cli("produce", "quiet", stdin="between\n")
    assert cli(*member) == "between\n"


def test_a_null_value_of_an_empty_key_is_rejected(node):
    entry = wire.string("") + b"\xff\xff"
    with contextlib.closing(wire.Client(node.bootstrap)) as client:
        response = client.call(ALTER_CONFIGS, 0, wire.array([b"\2" + wire.string("any") + wire.array([entry])]) + b"\0")
    response.take(8)
    assert response.number("h") == INVALID_REQUEST


@pytest.mark.parametrize("command", [(CAIRN, "--version"), (CAIRND, "--version"), (CAIRND, "--help"), (CAIRND, "--print-config")])
def test_a_text_that_is_not_written_is_a_failure(command):
    with open("/dev/full", "w") as full_disk:
        done = subprocess.run(command, stdout=full_disk, stderr=subprocess.PIPE, text=True, timeout=WAIT_SECONDS)
    assert done.returncode == 1 and "cannot write the output" in done.stderr, done


def test_the_printed_configuration_has_no_credentials_of_a_url():
    command = [CAIRND, "--print-config", "--override", "cairn.console.schema.registry.url=http://reader:s3cret@127.0.0.1:1/a@b"]
    printed = subprocess.run(command, capture_output=True, text=True, timeout=WAIT_SECONDS, check=True).stdout
    assert "http://[hidden]@127.0.0.1:1/a@b" in printed and "s3cret" not in printed


def test_a_table_shows_no_control_characters_of_a_client(cli):
    cli("produce", "escaped", "--transactional-id", "clear\x1b[2J", stdin="x\n")
    assert "clear\\x1b[2j" in cli("transaction", "list").lower()


def test_options_without_an_effect_are_named(cli):
    cli("produce", "options", stdin="x\n")
    assert "--format has no effect" in cli.attempt("consume", "options", "-e", "--json", "-f", "%k").stderr
    assert "--group is empty" in cli.attempt("consume", "options", "-e", "-g", "").stderr


def test_a_kafka_tool_exits_after_a_signal_as_java_does(cli):
    cli("produce", "console", stdin="x\n")
    command = [CAIRN, "kafka-console-consumer", "--bootstrap-server", cli.bootstrap, "--topic", "console", "--from-beginning"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
        assert process.stdout.readline() == b"x\n"
        process.send_signal(signal.SIGINT)
        assert process.wait(WAIT_SECONDS) == 130
