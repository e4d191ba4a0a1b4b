# SPDX-License-Identifier: Apache-2.0
"""A command does what its input means, or changes nothing."""
import contextlib
import json
import os
import signal
import subprocess

import pytest

import wire
from cairn_process import CAIRN
from waiting import WAIT_SECONDS, wait_for_records

pytestmark = [pytest.mark.seconds(10), pytest.mark.cluster(
    shared=True, offsets_topic_num_partitions=1, transaction_state_log_num_partitions=1, transaction_state_log_replication_factor=1,
    transaction_state_log_min_isr=1, share_coordinator_state_topic_replication_factor=1, share_coordinator_state_topic_min_isr=1)]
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
    committed = wait_for_records(lambda: "later" in (read := cli("consume", topic, "--exit", "--isolation", "committed")) and read, "the abort")
    assert committed.split() == [*"ab"[:size], "later"]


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
    people = [{"name": "Müller"}, {"name": "a/b \U0001F600"}, {"name": "M\\u00fcller"}]
    cli("produce", "people", stdin="".join(json.dumps(one).replace("/", "\\/") + "\n" for one in people) + "M\\u00fcller\n")
    for text, offsets in (("Müller", "0"), ("a/b \U0001F600", "1"), ("u00fc", "023")):
        assert cli("consume", "people", "-e", "--filter-value", text, "-f", "%o") == offsets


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
