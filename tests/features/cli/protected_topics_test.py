# SPDX-License-Identifier: Apache-2.0
"""`cairn topic protect|unprotect`, and the question before an internal topic is deleted."""
import concurrent.futures
import os
import pty
import struct
import subprocess

import pytest

from cairn_process import Cairn
from command_line import Cli
from kafka_process import Kafka
from needs import need_jars
from waiting import WAIT_SECONDS, wait_until
from wire import DELETE_TOPICS, Client, array, string

KEY = "cairn.protected.topics"
OFFSETS = "__consumer_offsets"
POLICY_VIOLATION = 44


def protections(cli):
    return {one["topic"]: one["protected_by"] for one in cli.json("topic", "list")}


def test_a_protected_topic_is_deleted_by_no_client(node, cli):
    cli("topic", "create", "orders", "orders2", "billing.eu", "billing.us")
    cli("produce", "orders", stdin="kept\n")
    assert cli("topic", "protect", "orders", "billing.*", "billing.eu") == (
        "protected topic orders\nprotected topics billing.*\nprotected topic billing.eu\n")
    node.stop()
    node.start()
    assert protections(cli) == {"orders": "orders", "orders2": None, "billing.eu": "billing.*", "billing.us": "billing.*"}
    assert [line.split()[3] for line in cli("topic", "list").splitlines()] == ["PROTECTED", "yes", "yes", "yes", "no"]
    assert cli("topic", "describe", "billing.us").splitlines()[0].endswith("  protected by: billing.*")
    assert cli.json("topic", "describe", "orders")[0]["protected"] is True

    done = cli.attempt("topic", "delete", "orders", "orders2", "billing.us")
    assert (done.returncode, done.stdout, done.stderr.count(KEY)) == (1, "deleted topic orders2\n", 2), done
    response = Client(node.bootstrap).call(DELETE_TOPICS, 1, array([string("billing.eu")]) + struct.pack(">i", 5000))
    response.take(8), response.string()
    assert response.number("h") == POLICY_VIOLATION
    assert f"billing.eu is protected by the entry billing.* of {KEY}" in node.log.read_text()
    assert cli("consume", "orders", "--exit") == "kept\n"

    done = cli.attempt("topic", "unprotect", "orders", "billing.eu")
    assert (done.returncode, done.stdout) == (1, "unprotected topic orders\n") and "entry billing.*" in done.stderr, done
    assert cli.json("topic", "unprotect", "billing.*") == [{"topic": "billing.*", "protected": False, "protected_by": None}]
    cli("topic", "delete", "orders", "billing.eu", "billing.us")


def test_concurrent_changes_do_not_overwrite_each_other(cli):
    added, removed = ([f"{kind}{number}" for number in range(6)] for kind in ("added", "removed"))
    cli("topic", "create", *added, *removed)
    cli("topic", "protect", *removed)
    changes = [("protect", name) for name in added] + [("unprotect", name) for name in removed]
    with concurrent.futures.ThreadPoolExecutor(len(changes)) as pool:
        list(pool.map(lambda change: cli("topic", *change), changes))
    assert protections(cli) == {name: name for name in added} | dict.fromkeys(removed)


def test_a_mistake_does_not_pass_for_protection(node, cli):
    cli("topic", "create", "orders")
    assert "ordres matches no existing topic" in cli.attempt("topic", "protect", "ordres").stderr
    for wrong in ("orders,other", "*ders", ""):
        cli("topic", "protect", wrong, code=2)
    assert "whole cluster" in cli.attempt("config", "set", "broker", 1, f"{KEY}=orders").stderr
    assert cli("topic", "protect", "orders", "--dry-run") == "would protect topic orders\n"
    assert protections(cli) == {"orders": None}
    node.stop()
    node.settings[KEY] = "orders"
    done = subprocess.run(node.command(), capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
    assert done.returncode != 0 and "cairn topic protect" in done.stderr, done


def delete_on_a_terminal(cli, typed, *words):
    main, side = pty.openpty()
    try:
        os.write(main, typed)
        return subprocess.run(cli.command("topic", "delete", *words), stdin=side, capture_output=True, text=True, timeout=WAIT_SECONDS,
                              check=False)
    finally:
        os.close(main)
        os.close(side)


@pytest.mark.cluster(offsets_topic_num_partitions=1)
def test_only_a_terminal_is_asked_before_an_internal_topic_is_deleted(cli):
    def commit():
        cli("group", "reset", "billing", "--topic", "orders", "--to", "beginning")

    cli("topic", "create", "orders", "other")
    commit()
    for typed in (b"\n", b"no\n", b"\x04"):
        done = delete_on_a_terminal(cli, typed, "other", OFFSETS)
        assert done.returncode == 1 and "committed offsets" in done.stderr and "[y/N]" in done.stderr, done
    assert len(cli.json("topic", "list", "--internal")) == 3
    assert delete_on_a_terminal(cli, b"", "other").stderr == f"cairn: using the cluster at {cli.bootstrap}\n"
    assert delete_on_a_terminal(cli, b"Y\n", OFFSETS).stdout == f"deleted topic {OFFSETS}\n"
    for delete in (lambda: delete_on_a_terminal(cli, b"", OFFSETS, "--yes"), lambda: cli.attempt("topic", "delete", OFFSETS)):
        commit()
        done = delete()
        assert (done.returncode, done.stdout) == (0, f"deleted topic {OFFSETS}\n"), done
        assert "committed offsets" in done.stderr and "[y/N]" not in done.stderr, done


@pytest.mark.long
@pytest.mark.seconds(40)
def test_kafka_starts_on_metadata_with_protected_topics_and_is_not_said_to_protect_them(folder):
    need_jars()
    kafka, node = Kafka(folder, kraft_version=1), Cairn(folder)
    node.port, node.controller_port, node.settings = kafka.port, kafka.controller_port, dict(kafka.settings)
    cli = Cli(kafka.bootstrap)
    try:
        node.start()
        cli("topic", "create", "orders")
        cli("produce", "orders", stdin="kept\n")
        cli("topic", "protect", "orders")
        node.stop()
        kafka.start()
        assert cli("consume", "orders", "--exit") == "kept\n"
        assert protections(cli) == {"orders": None}
        for options in ((), ("--dry-run",)):
            done = cli.attempt("topic", "protect", "orders", *options)
            assert done.returncode == 1 and "Kafka and Cairn before 0.4.0 do not enforce" in done.stderr, done
        cli("config", "set", "broker", "default", "log.retention.ms=86400000")
        cli("topic", "delete", "orders")
        wait_until(lambda: not protections(cli), "the deletion")
    finally:
        kafka.kill()
        node.kill()
