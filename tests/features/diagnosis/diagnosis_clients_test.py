# SPDX-License-Identifier: Apache-2.0
"""Injects the problems of clients and wrong settings into real nodes, and expects each cause as the first finding of `cairn why`."""
import contextlib
import socket
import ssl
import struct
import subprocess
import time

import pytest

import wire
from cairn_process import free_port
from clusters import temporary_node
from findings import ALONE, LONG_TIMEOUT, SOON, USAGE_ERROR, Member, NamedClient, Operator
from left_open import Producer
from module_cluster import module_cluster
from protection import add_authorizer, client_settings, write_properties
from transaction_wire import Owner
from waiting import wait_until
from wire import record_batch, string

pytestmark = [pytest.mark.seconds(15),
              pytest.mark.cluster(shared=True, **ALONE, quota_window_num=2, transaction_partition_verification_enable="false",
                                  max_connections_per_ip_overrides="127.0.0.9:1")]


@pytest.fixture
def operator(cluster):
    return Operator(cluster.bootstrap, *LONG_TIMEOUT)


# ---- clients ----

def is_closed(connection):
    with contextlib.suppress(ConnectionError):
        while connection.recv(4096):
            pass
    return True


def test_tls_meets_a_plaintext_listener(operator):
    client = NamedClient(operator.bootstrap, "", source="127.0.0.8")
    with contextlib.suppress(OSError):
        ssl.create_default_context().wrap_socket(client.socket, server_hostname="localhost")
    operator.expect("client 127.0.0.8", "wrong_protocol", "TLS")


def test_an_address_has_too_many_connections(operator):
    first = NamedClient(operator.bootstrap, "first", source="127.0.0.9")
    first.call(wire.API_VERSIONS, 0, b"")
    assert is_closed(NamedClient(operator.bootstrap, "second", source="127.0.0.9").socket)
    operator.expect("client 127.0.0.9", "connection_limit", "max.connections.per.ip")


def test_an_api_version_is_too_old(operator):
    client = NamedClient(operator.bootstrap, "ancient")
    client.send(wire.FETCH, 0, struct.pack(">iiii", -1, 0, 0, 0))
    assert is_closed(client.socket)
    operator.expect("client ancient", "unsupported_api_version", "Fetch version 0")


def test_a_producer_is_throttled(operator):
    operator("topic", "create", "flood")
    operator("quota", "set", "--client-id", "flooder", "producer_byte_rate=1000")
    NamedClient(operator.bootstrap, "flooder").write("flood", values=[bytes(5000)])
    operator.expect("client flooder", "client_throttled", "producer_byte_rate", "flooder")


def test_records_are_rejected(operator):
    for name, setting, batch, code, cause in (
            ("large", "max.message.bytes=500", record_batch([bytes(1000)]), "record_too_large", "max.message.bytes"),
            ("dated", "message.timestamp.before.max.ms=1000", record_batch([b"x"], 1), "record_timestamp", "timestamp"),
            ("keyless", "cleanup.policy=compact", record_batch([b"x"]), "record_invalid", "key")):
        operator("topic", "create", name, "--config", setting)
        client = NamedClient(operator.bootstrap, f"{name}-writer")
        wait_until(lambda: client.produce(name, 0, batch)[0] != wire.NOT_LEADER_OR_FOLLOWER, "a rejection")
        operator.expect(f"client {name}-writer", code, cause)
        operator.expect(f"topic {name}", code, cause)


def test_a_sequence_has_a_gap(operator):
    operator.fill("gaps")
    client = NamedClient(operator.bootstrap, "skipper")
    assert client.produce("gaps", 0, record_batch([b"x"], producer=(900_000, 0, 0)))[0] == 0
    assert client.produce("gaps", 0, record_batch([b"x"], producer=(900_000, 0, 5)))[0] != 0
    operator.expect("client skipper", "sequence_gap", "sequence")


def test_the_events_of_all_data_shards_are_counted_together(operator):
    """The connections are open at the same time, so they are on different shards."""
    clients = [NamedClient(operator.bootstrap, "pooled") for _ in range(3)]
    for client in clients:
        client.call(wire.METADATA, 1, wire.array([string("no spaces")]))
    finding = operator.expect("client pooled", "repeated_error", "INVALID_TOPIC_EXCEPTION")
    assert "3 times" in finding["summary"] and "3 times" in finding["evidence"][0], finding


def test_a_producer_is_fenced(operator):
    operator.fill("fenced")
    zombie = Owner(operator.bootstrap, "payments", timeout_ms=900_000)
    zombie.client = NamedClient(operator.bootstrap, "zombie")
    assert zombie.write("fenced", b"x")[0] == 0
    operator("-X", "client.id=successor", "produce", "fenced", "--transactional-id", "payments", stdin="y\n")
    assert zombie.write("fenced", b"z")[0] != 0
    operator.expect("client zombie", "producer_fenced", "successor", "payments")


def test_control_characters_do_not_reach_the_terminal(operator):
    name = "red\x1b[31m\x07\r\nforged\x9b2J"
    operator.fill("escapes")
    Member(operator.bootstrap, name, "escapes\x1b[2J", "escapes").enter().commit_at(1)
    operator.expect("topic escapes", "owner_not_fetching", "forged", options=SOON)
    for words in (("topic", "escapes"), ("client", name), ("group", "escapes\x1b[2J"), ("group", "absent\x1b[2J")):
        done = operator.attempt("why", *words, "--sample", 0, "--stalled-after", 0)
        printed = done.stdout + done.stderr
        assert printed and printed.replace("\n", "").isprintable() and "\nforged" not in printed, printed


def test_unknown_subjects_and_bad_arguments_are_errors(operator):
    for subject in (("topic", "absent"), ("partition", "absent-0"), ("group", "absent"), ("broker", "9")):
        done = operator.attempt("why", *subject, "--sample", 0)
        assert done.returncode == 1 and "does not exist" in done.stderr and not done.stdout, done
    assert "absent" not in operator("topic", "list")
    assert "no findings for client absent" in operator("why", "client", "absent", "--sample", 0)
    for words in (("why",), ("why", "topic"), ("why", "topic", ""), ("why", "planet", "x"), ("why", "broker", "one"),
                  ("why", "partition", "orders"), ("doctor", "--sample", "-1"), ("doctor", "--stalled-after", "soon")):
        done = operator.attempt(*words)
        assert done.returncode == USAGE_ERROR and done.stderr and not done.stdout, done


# ---- a node with TLS, SASL and ACLs ----

def sign_again(folder, began_days_ago, days_left):
    """Gives the broker's certificate another validity period."""
    keystore, request = folder / "broker.pem", folder / "broker.csr"
    (folder / "index").touch()
    (folder / "ca.cnf").write_text("[any]\ndatabase=index\nserial=serial\npolicy=names\ncopy_extensions=copy\n[names]\nCN=supplied\n")

    def openssl(*arguments):
        return subprocess.run(["openssl", *map(str, arguments)], cwd=folder, check=True, capture_output=True, text=True).stdout
    openssl("x509", "-x509toreq", "-in", keystore, "-key", keystore, "-copy_extensions", "copy", "-out", request)
    began = time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() - began_days_ago * 86_400))
    signed = openssl("ca", "-config", "ca.cnf", "-name", "any", "-batch", "-notext", "-rand_serial", "-md", "sha256", "-outdir", ".",
                     "-cert", "authority.pem", "-keyfile", "authority-key.pem", "-in", request, "-startdate", began, "-days", days_left)
    keystore.write_text(openssl("pkey", "-in", keystore) + signed)


@pytest.fixture(scope="module")
def secured(request):
    """The operator of the node, with the addresses `sasl` and `tls`, and the node's `folder`."""
    with module_cluster(request, 1, **ALONE) as cluster:
        node, folder, operator = cluster.nodes[0], cluster.directory, Operator(cluster.bootstrap, *LONG_TIMEOUT)
        operator.sasl = add_authorizer(node, alice="wonder", bob="builder", carol="singer")
        operator.tls, operator.folder = f"127.0.0.1:{free_port()}", folder
        printed = operator("certificate", "broker", "--directory", folder / "certificates", "--host", "127.0.0.1", "--days", 5)
        sign_again(folder / "certificates", began_days_ago=85, days_left=5)
        node.settings.update(line.split("=", 1) for line in printed.splitlines() if not line.startswith("#"))
        node.settings["listeners"] += f",SSL://{operator.tls}"
        node.settings["listener.security.protocol.map"] += ",SSL:SSL"
        node.settings["cairn.audit.log"] = folder / "audit.log"
        cluster.start()
        yield operator


def as_user(operator, user, password):
    settings = client_settings("SASL_PLAINTEXT", "PLAIN", None, user, password)
    return Operator(operator.sasl, *LONG_TIMEOUT, "--command-config", write_properties(operator.folder / f"{user}.properties", settings))


def test_a_certificate_expires_soon(secured):
    secured.expect("broker 1", "certificate_expiring", "broker")


def test_a_user_without_cluster_permissions_gets_unknown(secured):
    secured.fill("visible")
    secured.fill("secret")
    Member(secured.bootstrap, "visible-worker", "visible", "visible").enter().commit_at(1)
    Member(secured.bootstrap, "secret-worker", "secret", "secret").enter().commit_at(1).exit()
    for resource in ("--topic", "--group"):
        secured("acl", "allow", "--principal", "bob", "--operation", "Read", resource, "visible")
    bob = as_user(secured, "bob", "builder")
    secured.expect("group visible", "owner_not_fetching", options=SOON)
    # Without the coordinator's history, a stall needs two surveys that are more than a commit interval apart.
    bob.expect("group visible", "group_stalled", "unknown", "visible-worker", options=(*SOON, "--sample", 5.2))
    result = bob.diagnose("", *SOON)
    assert any("DescribeConfigs" in line for line in result["unavailable"]) and "secret" not in str(result), result
    assert secured.diagnose("client bob")["findings"] == []
    denials = [line for line in (secured.folder / "audit.log").read_text().splitlines() if "User:bob" in line and "denied" in line.lower()]
    assert not denials, denials


def test_what_a_user_may_not_read_is_named(secured):
    secured.fill("undecided")
    Producer(secured.bootstrap).leave_open("undecided-writer", "undecided")
    for resource in (("--topic", "undecided"), ("--cluster",)):
        secured("acl", "allow", "--principal", "carol", "--operation", "Describe", *resource)
    carol = as_user(secured, "carol", "singer")
    wait_until(lambda: "the open transactions: they need the Read" in str(carol.diagnose("topic undecided")), "the missing permission")
    done = wait_until(lambda: (listed := carol.attempt("user", "list")).returncode == 0 and listed, "the list of users")
    assert "cannot list the users in the configuration of broker 1" in done.stderr


def test_a_login_fails(secured):
    client = NamedClient(secured.sasl, "mistyped", source="127.0.0.5")
    client.choose_mechanism("PLAIN")
    assert client.authenticate(b"\0carol\0not-the-password")[0] != 0
    assert "not-the-password" not in str(secured.expect("client 127.0.0.5", "login_failed", "password"))


def test_a_mechanism_is_not_enabled(secured):
    client = NamedClient(secured.sasl, "scrambler", source="127.0.0.6")
    assert client.call(wire.SASL_HANDSHAKE, 1, string("SCRAM-SHA-256")).number("h") != 0
    secured.expect("client 127.0.0.6", "login_failed", "mechanism")


def test_an_acl_denies_a_write(secured):
    secured.fill("ledger")
    secured("acl", "allow", "--principal", "alice", "--operation", "All", "--topic", "ledger")
    secured("acl", "deny", "--principal", "alice", "--operation", "Write", "--topic", "led", "--prefix")
    assert NamedClient(secured.sasl, "clerk").log_in("alice", "wonder").produce("ledger", 0, record_batch([b"x"]))[0] != 0
    for subject in ("client alice", "client clerk", "topic ledger"):
        secured.expect(subject, "access_denied", "Write", "ledger", "DENY")


def test_plaintext_meets_a_tls_listener(secured):
    client = NamedClient(secured.tls, "plain", source="127.0.0.7")
    client.send(wire.API_VERSIONS, 0, b"")
    assert is_closed(client.socket)
    secured.expect("client 127.0.0.7", "tls_handshake_failed", "plaintext")


def test_a_client_does_not_trust_the_certificate(secured):
    client = NamedClient(secured.tls, "", source="127.0.0.4")
    with contextlib.suppress(ssl.SSLError):
        ssl.create_default_context().wrap_socket(client.socket, server_hostname="127.0.0.1")
    secured.expect("client 127.0.0.4", "tls_handshake_failed", "truststore")


# ---- nodes with a wrong setting ----

def test_the_offsets_topic_needs_more_brokers():
    with temporary_node(offsets_topic_replication_factor=3) as node:
        operator = Operator(node.bootstrap)
        operator.expect("group any", "too_few_brokers_for_groups", "offsets.topic.replication.factor is 3")
        operator("topic", "create", "unaffected")
        operator.expect_none("topic unaffected", LONG_TIMEOUT)


def test_an_advertised_address_is_unreachable():
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", free_port()))
        address = f"127.0.0.1:{closed.getsockname()[1]}"
        with temporary_node(advertised_listeners=f"PLAINTEXT://{address}") as node:
            assert address in Operator(node.bootstrap).expect("", "broker_unreachable")["summary"]
