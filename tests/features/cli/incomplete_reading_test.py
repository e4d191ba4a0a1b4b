# SPDX-License-Identifier: Apache-2.0
"""`cairn consume` says so when it prints less than it was asked for."""
import contextlib
import signal
import subprocess

import pytest

from command_line import Cli
from left_open import Producer
from waiting import WAIT_SECONDS, wait_until

pytestmark = [pytest.mark.cluster(shared=True, auto_create_topics_enable="false", offsets_topic_num_partitions=1,
                                  transaction_state_log_num_partitions=1), pytest.mark.seconds(20)]
RECORDS = 20_000


@contextlib.contextmanager
def reading(cli, *words):
    """A consumer that has printed its first line, and whose output is not read further."""
    with subprocess.Popen(cli.command("consume", *words), text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        try:
            assert process.stdout.readline()
            yield process
        finally:
            process.kill()


def fill(cli, topic):
    cli("topic", "create", topic)
    cli("produce", topic, stdin="".join(f"{n:0400}\n" for n in range(RECORDS)))


def test_records_are_trimmed_during_an_export(cli):
    fill(cli, "trimmed")
    with reading(cli, "trimmed", "--exit") as export:
        cli("topic", "trim", "trimmed", "--before", RECORDS - 10)
        numbers = [int(line) for line in export.stdout]
        assert f"skipped offsets {numbers[-11] + 1} to {RECORDS - 11}" in export.stderr.read() and export.wait(WAIT_SECONDS) == 1


def test_the_topic_is_deleted_during_an_export(cli):
    fill(cli, "deleted")
    with reading(cli, "deleted", "--exit") as export:
        cli("topic", "delete", "deleted")
        assert "was deleted before" in export.communicate(timeout=WAIT_SECONDS)[1] and export.returncode == 1


def test_a_topic_that_is_created_again_is_read_from_its_start(cli):
    cli("topic", "create", "again")
    cli("produce", "again", stdin="old\n")
    with reading(cli, "again", "--count", 4) as follower:
        follower.send_signal(signal.SIGSTOP)
        cli("topic", "delete", "again")
        cli("topic", "create", "again")
        cli("produce", "again", stdin="a\nb\nc\n")
        follower.send_signal(signal.SIGCONT)
        printed, said = follower.communicate(timeout=WAIT_SECONDS)
        assert printed.split() == ["a", "b", "c"] and "created again" in said


def test_an_open_transaction_hides_later_records(cli):
    cli("topic", "create", "hidden")
    cli("produce", "hidden", stdin="before\n")
    assert cli.attempt("consume", "hidden", "-e", "--isolation", "committed").stderr == ""
    Producer(cli.bootstrap).leave_open("open", "hidden", timeout_ms=900_000)
    cli("produce", "hidden", stdin="after\n")
    done = cli.attempt("consume", "hidden", "-e", "--isolation", "committed")
    assert done.stdout == "before\n" and "an open transaction hides offsets 1 to" in done.stderr, done


def test_a_group_is_not_moved_outside_the_log_silently(cli):
    cli("topic", "create", "short")
    assert "so its end is used" in cli.attempt("group", "reset", "g", "--topic", "short", "--to", 5).stderr
    done = cli.attempt("group", "reset", "g", "--to", 1_798_800_000_000)
    assert done.returncode == 1 and "--to @1798800000000" in done.stderr, done


def test_a_reset_names_the_partitions_that_it_leaves_out(cli):
    cli("topic", "create", "half", "--partitions", 2)
    cli("group", "reset", "halfway", "--topic", "half:0", "--to", 0)
    assert "1 partition of topic half had no committed offset" in cli.attempt("group", "reset", "halfway", "--to", "end").stderr


def test_a_group_that_has_read_a_transaction_has_no_lag(cli):
    cli("topic", "create", "marked")
    cli("produce", "marked", "--transactional-id", "marking", stdin="a\nb\n")
    assert cli("consume", "marked", "--isolation", "committed", "--count", 2) == "a\nb\n"
    assert cli("consume", "marked", "-e", "-g", "marked") == "a\nb\n"
    assert cli.json("group", "describe", "marked")[0]["partitions"][0]["lag"] == 0


@pytest.mark.cluster(shared=False, authorizer_class_name="org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                     allow_everyone_if_no_acl_found="true")
def test_a_reset_that_fails_in_part_prints_what_it_has_changed(cli):
    for topic in ("free", "guarded"):
        cli("topic", "create", topic)
        cli("produce", topic, stdin="a\n")
    cli("consume", "free", "guarded", "-e", "-g", "g")
    cli("acl", "allow", "--principal", "ANONYMOUS", "--topic", "guarded", "--operation", "Describe")
    wait_until(lambda: "guarded" in cli("acl", "list"), "the ACL")
    assert cli.json("group", "reset", "g", "--to", "beginning", code=1) == [{"topic": "free", "partition": 0, "from": 1, "to": 0}]


@pytest.mark.cluster(shared=False, size=3, broker_session_timeout_ms=90_000)
def test_a_partition_without_a_leader_is_not_idle(cluster, cli):
    cli("topic", "create", "spread", "--assign", 1, "--assign", 3)
    cli("produce", "spread", "--partitioner", "round-robin", stdin="a\nb\n")
    assert sorted(cli("consume", "spread", "--idle", 0.5).split()) == ["a", "b"]
    cluster.nodes[2].kill()
    done = Cli(cluster.nodes[0].bootstrap, "--timeout", 4).attempt("consume", "spread", "--idle", 0.5)
    assert done.returncode == 1, done
