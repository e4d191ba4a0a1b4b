# SPDX-License-Identifier: Apache-2.0
"""`cairn` applies a client property or names it in a warning, and does not guess which cluster is meant."""
import os
import subprocess

import pytest

from cairn_process import CAIRN
from clusters import temporary_node
from command_line import Cli
from protection import add_all_kinds, client_settings, running, write_properties
from transaction_wire import Owner
from waiting import WAIT_SECONDS, wait_for_records
from wire import Client

pytestmark = pytest.mark.cluster(shared=True, transaction_state_log_num_partitions=1, offsets_topic_num_partitions=1)


def cairn(*words, variable=None):
    environment = {**os.environ, "CAIRN_BOOTSTRAP": variable or ""}
    return subprocess.run([CAIRN, *map(str, words)], env=environment, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)


def test_the_cluster_is_never_guessed(node, cli, folder):
    with temporary_node() as other:
        both = (cli, Cli(other.bootstrap))
        for each in both:
            each("topic", "create", "t")
        file = write_properties(folder / "client.properties", {"bootstrap.servers": other.bootstrap})
        refused = cairn("topic", "delete", "t", "--command-config", file, variable=node.bootstrap)
        assert refused.returncode == 2 and node.bootstrap in refused.stderr and other.bootstrap in refused.stderr, refused
        decided = cairn("topic", "list", "--command-config", file, "-b", node.bootstrap)
        assert decided.returncode == 0 and "bootstrap.servers (overridden by --bootstrap)" in decided.stderr, decided
        for variable in (None, f"localhost:{other.port}"):
            assert cairn("topic", "describe", "t", "--command-config", file, variable=variable).returncode == 0
        assert cairn("topic", "delete", "t", "-X", f"bootstrap.servers={other.bootstrap}", variable=node.bootstrap).returncode == 0
        assert [each.attempt("topic", "describe", "t").returncode for each in both] == [0, 1]


def test_consumer_and_producer_properties_are_applied(node, cli):
    cli("topic", "create", "mixed", "--partitions", 1)
    producer = Owner(node.bootstrap, "aborting")
    assert producer.write("mixed", b"aborted")[0] == 0 and producer.end(commits=False) == 0
    wait_for_records(lambda: producer.client.latest_offset("mixed") == 2, "the abort marker")
    cli("produce", "mixed", "-X", "compression.type=gzip", "-X", "enable.idempotence=FALSE ", stdin="plain\n")
    assert Client(node.bootstrap).fetch("mixed", 0, 2)[2][22] == 1, "the attributes name gzip"
    assert cli("consume", "mixed", "--exit", "-X", "isolation.level=read_committed") == "plain\n"
    done = cli.attempt("consume", "mixed", "--exit", "-X", "isolation.level=read_committed", "--isolation", "uncommitted")
    assert done.stdout == "aborted\nplain\n" and "isolation.level (overridden by --isolation)" in done.stderr
    wrong = cli.attempt("consume", "mixed", "--exit", "-X", "isolation.level=committed")
    assert wrong.returncode == 2 and "isolation.level" in wrong.stderr


def test_a_property_without_effect_is_named(cli):
    cli("topic", "create", "quiet")
    assert cli.attempt("consume", "quiet", "--exit", "-X", "client.id=me", "-X", "fetch.min.bytes=1").stderr == ""
    keys = ("group.id", "acks", "sasl.username", "ssl.truststore.location", "no.such.key")
    done = cli.attempt("consume", "quiet", "--exit", *(word for key in keys for word in ("-X", f"{key}=1")))
    assert done.returncode == 0 and all(key in done.stderr for key in keys) and "group.id (use --group)" in done.stderr, done


def test_an_option_with_an_empty_value_does_not_take_the_next_word(cli):
    cli("topic", "create", "keys", "--partitions", 1)
    cli("produce", "keys", "--key=", "--null", stdin="\n")
    cli("produce", "keys", "--key", "--header=", stdin="v\n")
    assert cli("consume", "keys", "--exit", "--format", "%k/%K/%S;") == "/0/-1;--header=/9/1;"


def test_bootstrap_servers_are_read_as_by_java(node):
    assert cairn("topic", "list", "-b", f"PLAINTEXT://{node.bootstrap} , {node.bootstrap},").returncode == 0


@pytest.mark.parametrize(("protocol", "listener"), [("SSL", "SASL_SSL"), ("PLAINTEXT", "SASL_PLAINTEXT")])
def test_a_missing_login_is_named(folder, protocol, listener):
    with temporary_node(start=False) as node:
        addresses, trust = add_all_kinds(node, folder)
        file = write_properties(folder / "client.properties", client_settings(protocol, ssl=trust))
        with running(node):
            own = cairn("topic", "list", "-b", addresses[listener], "--command-config", file)
            emulated = cairn("kafka-topics", "--list", "--bootstrap-server", addresses[listener], "--command-config", file)
    for done in (own, emulated):
        assert done.returncode == 1 and f"security.protocol={listener}" in done.stderr and "SCRAM-SHA-512" in done.stderr, done
