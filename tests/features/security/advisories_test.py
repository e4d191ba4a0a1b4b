# SPDX-License-Identifier: Apache-2.0
"""Security advisories of Kafka and other brokers whose tests need a real node; tests/known_bugs/advisories.txt lists all of
them. Also the audit log, and the limit on a host's unauthenticated connections."""
import contextlib
import gzip
import json
import socket
import struct
import subprocess
import time
import urllib.error
import urllib.request

import pytest

from cairn_process import run
from command_line import Cli
from protection import ADMIN, PASSWORD, add_authorizer, cairn_as, client_settings, write_properties
from transaction_wire import Owner, coordinator_of, write_markers
from waiting import WAIT_SECONDS, wait_for_records, wait_until
from wire import (
    ADD_OFFSETS_TO_TXN,
    ADD_PARTITIONS_TO_TXN,
    API_VERSIONS,
    DESCRIBE_GROUPS,
    DESCRIBE_PRODUCERS,
    DESCRIBE_TOPIC_PARTITIONS,
    DESCRIBE_TRANSACTIONS,
    END_TXN,
    GZIP,
    INCREMENTAL_ALTER_CONFIGS,
    INIT_PRODUCER_ID,
    LIST_TRANSACTIONS,
    TXN_OFFSET_COMMIT,
    Client,
    array,
    compact,
    compact_array,
    record_batch,
    string,
    varint,
)

TOPIC_DENIED, GROUP_DENIED, CLUSTER_DENIED, ID_DENIED = 29, 30, 31, 53
INVALID_RECORD = 87
COORDINATOR_LOADING = (14, 15, 16)
TOPIC, BROKER = 2, 4

pytestmark = pytest.mark.cluster(start=False)


@contextlib.contextmanager
def acls_enabled(node):
    """Runs the node with an authorizer and the topic t. Yields a connection of alice, for whom there is no ACL yet."""
    node.address = add_authorizer(node, alice="wonder")
    node.start()
    Cli(node.bootstrap)("topic", "create", "t")
    yield Client(node.address).log_in("alice", "wonder")
    node.stop()


def allow(cli, operation, *resource, principal="alice"):
    cli("acl", "allow", "--principal", principal, "--operation", operation, *resource)


def error_code_after(response, skipped):
    response.take(skipped)
    return response.number("h")


def test_every_transaction_request_needs_an_acl_CVE_2023_50976(node):
    with acls_enabled(node) as alice:
        owner = Owner(node.bootstrap, "x", timeout_ms=900_000)
        assert owner.write("t", b"open") == (0, 0)
        ids = string("x") + struct.pack(">qh", owner.producer, owner.epoch)
        topics = lambda partition: array([string("t") + array([partition])])
        offsets = string("x") + string("g") + ids[3:] + topics(struct.pack(">iq", 0, 5) + string(None))
        assert coordinator_of(alice, "x", 1)[0] == ID_DENIED
        for key, body, skipped in ((INIT_PRODUCER_ID, string("x") + struct.pack(">i", 1000), 4), (END_TXN, ids + b"\0", 4),
                                   (ADD_PARTITIONS_TO_TXN, ids + topics(bytes(4)), 19), (ADD_OFFSETS_TO_TXN, ids + string("g"), 4),
                                   (TXN_OFFSET_COMMIT, offsets, 19)):
            assert error_code_after(alice.call(key, 1, body), skipped) == ID_DENIED, key
        assert write_markers(alice, [(owner.producer, owner.epoch, "t")]) == [CLUSTER_DENIED]
        assert error_code_after(alice.call(DESCRIBE_TRANSACTIONS, 0, compact_array([compact("x")]) + b"\0"), 5) == ID_DENIED
        partitions = compact_array([compact("t") + compact_array([bytes(4)]) + b"\0"]) + b"\0"
        assert error_code_after(alice.call(DESCRIBE_PRODUCERS, 0, partitions), 12) == TOPIC_DENIED
        assert alice.call(LIST_TRANSACTIONS, 0, b"\1\1\0").take(8) == bytes(6) + b"\1\1", "alice sees a transaction"
        assert owner.end(True) == 0, "the transaction was no longer open"


def test_a_client_cannot_impersonate_a_follower_or_a_transaction_CVE_2018_1288_CVE_2018_17196(node, cli):
    with acls_enabled(node) as alice:
        allow(cli, "All", "--topic", "t")
        assert alice.produce("t", 0, record_batch([b"plain"])) == (0, 0)
        assert alice.fetch("t", 0, 0)[:2] == (0, 1)
        assert alice.fetch("t", 0, 0, replica=2)[::2] == (TOPIC_DENIED, b"")
        owner = Owner(node.bootstrap, "x", timeout_ms=900_000)
        owner.client = alice
        assert owner.write("t", b"as the owner")[0] == ID_DENIED
        hidden = record_batch([b"plain"]) + record_batch([b"behind it"], producer=(owner.producer, 0, 0), attributes=0x10)
        assert alice.produce("t", 0, hidden)[0] == ID_DENIED
        assert alice.latest_offset("t") == 1


def set_config(client, kind, name, key, value):
    """(error code, error message)"""
    change = bytes([kind]) + string(name) + array([string(key) + b"\0" + string(value)])
    response = client.call(INCREMENTAL_ALTER_CONFIGS, 0, array([change]) + b"\0")
    return error_code_after(response, 8), response.string() or ""


def test_no_request_makes_a_node_read_a_file_or_fetch_a_url_CVE_2025_27817_CVE_2023_25194_CVE_2026_112375(node, folder):
    secret = folder / "secret.properties"
    secret.write_text("key=31415926\n")
    node.settings |= {"config.providers": "file",
                      "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider"}
    with acls_enabled(node) as alice, socket.create_server(("127.0.0.1", 0)) as listener:
        admin, url = Client(node.address).log_in(ADMIN, PASSWORD), f"127.0.0.1:{listener.getsockname()[1]}"
        for key, value in (("log.retention.ms", f"${{file:{secret}:key}}"), ("no.such.key", "x"), ("log.retention.ms", "no number")):
            assert set_config(alice, BROKER, "1", key, value)[0] == CLUSTER_DENIED, "authorization must precede validation"
        for kind, name, key in ((BROKER, "1", "log.retention.ms"), (TOPIC, "t", "retention.ms")):
            code, why = set_config(admin, kind, name, key, f"${{file:{secret}:key}}")
            assert code != 0 and "31415926" not in why, (code, why)
        prefix = "listener.name.sasl_plaintext."
        for key in ("sasl.oauthbearer.jwks.endpoint.url", "sasl.oauthbearer.token.endpoint.url"):
            for own in (key, prefix + key, f"{prefix}oauthbearer.{key}"):
                assert set_config(admin, BROKER, "1", own, f"http://{url}/")[0] != 0, own
        set_config(admin, BROKER, "1", prefix + "plain.sasl.jaas.config",
                   f'com.sun.security.auth.module.JndiLoginModule required user.provider.url="ldap://{url}/a";')
        Client(node.address).log_in("alice", "wonder")
        listener.settimeout(4)  # the node checks for changed settings every three seconds
        with pytest.raises(TimeoutError):
            listener.accept()
        assert "31415926" not in node.log.read_text()


@pytest.mark.cluster(log_cleaner_backoff_ms=100)
def test_a_record_with_a_huge_size_field_does_not_stop_the_cleaner_CVE_2026_114349(node):
    with acls_enabled(node):
        client = Client(node.bootstrap)
        settings = {"internal_segment_bytes": 200, "min_cleanable_dirty_ratio": 0.01}
        assert client.create_topic("bad", **settings) == 0 and client.create_topic("good", **settings) == 0
        huge = record_batch([b"v"], attributes=GZIP, payload=gzip.compress(varint(2**31 - 1) + bytes(20)))
        stand_in = record_batch([b"v" * 50])
        wait_until(lambda: client.produce("bad", 0, stand_in)[0] == 0 and client.latest_offset("good") is not None, "the leaders")
        assert client.produce("bad", 0, huge)[0] == INVALID_RECORD
        node.stop()  # Kafka and earlier releases can have stored such a batch
        (node.directory / "data/bad-0" / f"{0:020}.log").write_bytes(huge[:12] + bytes(4) + huge[16:])
        node.start()
        client, logged = Client(node.bootstrap), len(node.log.read_text())
        new_log_lines = lambda: node.log.read_text()[logged:].splitlines()
        for topic in ("bad", "good"):
            for _ in range(10):
                assert client.produce(topic, 0, record_batch([b"v" * 50], keys=[b"k"]))[0] == 0
            assert set_config(client, TOPIC, topic, "cleanup.policy", "compact")[0] == 0
            if topic == "bad":
                wait_until(lambda: any("bad-0" in line and "clean" in line for line in new_log_lines()), "the cleaner's error")
        wait_for_records(lambda: len(client.read_all("good")) < 10, "the cleaning of the other topic")


def test_describing_a_group_needs_the_describe_acl_CVE_2026_41115(node, cli):
    with acls_enabled(node) as alice:
        wait_until(lambda: coordinator_of(Client(node.bootstrap), "g", 0)[0] == 0, "the coordinator")
        described = lambda: error_code_after(alice.call(DESCRIBE_GROUPS, 1, array([string("g")])), 8)
        assert described() == GROUP_DENIED
        allow(cli, "Describe", "--group", "g")
        assert wait_until(lambda: (code := described()) not in COORDINATOR_LOADING and [code], "the load of the coordinator") == [0]


def test_a_prefix_of_any_length_applies_only_to_its_principal_type_CVE_2026_118952(node, cli):
    with acls_enabled(node) as alice:
        cli("topic", "create", "team.orders")
        allow(cli, "Write", "--topic", "team.", "--prefix", principal="Group:alice")
        allow(cli, "Write", "--topic", "team.o", "--prefix", principal="bob")
        assert alice.produce("team.orders", 0, record_batch([b"x"]))[0] == TOPIC_DENIED
        allow(cli, "Write", "--topic", "t", "--prefix")
        assert alice.produce("team.orders", 0, record_batch([b"x"]))[0] == 0


def test_http_is_on_loopback_and_changes_nothing_CVE_2026_82266(node):
    shown = [line for line in run(*node.command(), "--print-config").splitlines() if "cairn.http.listener" in line]
    assert len(shown) == 1 and "127.0.0.1:9404" in shown[0], shown
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    with acls_enabled(node):
        for method in ("POST", "PUT", "DELETE", "PATCH"):
            with pytest.raises(urllib.error.HTTPError) as rejection:
                urllib.request.urlopen(urllib.request.Request(f"http://127.0.0.1:{node.http_port}/metrics", method=method))
            assert rejection.value.code == 405, method


def test_the_audit_log_has_denials_and_changes_but_no_secret(node, folder):
    file = node.settings["cairn.audit.log"] = folder / "audit.jsonl"
    with acls_enabled(node) as alice:
        admin = write_properties(folder / "admin.properties", client_settings("SASL_PLAINTEXT", "PLAIN"))
        for words, given in ((("user", "set", "bob"), "bobs-password\n"), (("config", "set", "topic", "t", "retention.ms=271828"), None),
                             (("acl", "deny", "--principal", "bob", "--operation", "Read", "--topic", "t"), None)):
            assert cairn_as(admin, node.address, *words, stdin=given)[0] == 0, words
        assert Client(node.bootstrap).create_topic("t") == 36
        odd = 'a"\n{"event":"forged"}'
        began = time.monotonic()
        for _ in range(100):
            alice.call(DESCRIBE_GROUPS, 1, array([string("g")]), client_id=odd)
        most_repeats = (time.monotonic() - began) // 10  # identical denials get one entry in 10 s
        anonymous = Client(node.address)
        anonymous.choose_mechanism("PLAIN")
        assert anonymous.authenticate(b"\0alice\0guessed-password")[0] == 58
        text = file.read_text()
        events = [json.loads(line) for line in text.splitlines()]
        acts = [(one["principal"], one["api"], one["acts"], one["errors"]) for one in events if one["event"] == "administration"]
        assert acts == [("User:ANONYMOUS", "CreateTopics", ["t"], []), ("User:admin", "AlterUserScramCredentials", ["set bob"], []),
                        ("User:admin", "IncrementalAlterConfigs", ["topic t: retention.ms"], []),
                        ("User:admin", "CreateAcls", ["DENY Read of User:bob from * on Topic:t"], []),
                        ("User:ANONYMOUS", "CreateTopics", ["t"], ["TOPIC_ALREADY_EXISTS"])], acts
        denied, *repeats, rejected = [one for one in events if one["event"] != "administration"]
        assert len(repeats) <= most_repeats, repeats
        assert (denied["event"], denied["client_id"], denied["name"], denied["host"]) == ("denied", odd, "g", "127.0.0.1"), denied
        assert "User:alice may not Describe Group:g" in denied["reason"] and denied["time"].endswith("Z"), denied
        assert rejected["event"] == "login_refused" and "Invalid username or password" in rejected["reason"], rejected
        log = node.log.read_text()
        assert "-password" not in text + log and "271828" not in text
        assert "CreateAcls by User:admin from 127.0.0.1" in log and '\n{"event"' not in log, log
        assert file.stat().st_mode & 0o007 == 0
    failed = subprocess.run([*node.command(), "--override", f"cairn.audit.log={folder}/no/such/file"],
                            capture_output=True, text=True, timeout=WAIT_SECONDS)
    assert failed.returncode == 1 and "cairn.audit.log" in failed.stderr and "No such file" in failed.stderr, failed


def test_a_cursor_names_no_topic_that_is_hidden(node, cli):
    with acls_enabled(node) as alice:
        cli("topic", "create", "first", "hidden", "last")
        for name in ("first", "last"):
            allow(cli, "Describe", "--topic", name)

        def first_page():
            return alice.call(DESCRIBE_TOPIC_PARTITIONS, 0, compact_array([]) + struct.pack(">i", 1) + b"\xff\0").data
        page = wait_until(lambda: b"last" in (found := first_page()) and found, "a cursor to the next visible topic")
        assert b"first" in page and b"hidden" not in page, page


@pytest.mark.cluster(cairn_max_connections_before_login_per_ip=6)
def test_unauthenticated_connections_are_limited_per_host(node):
    with acls_enabled(node):
        def is_served(client):
            with contextlib.suppress(ConnectionError):
                return client.call(API_VERSIONS, 0, b"").number("h") == 0
            return False
        known = [Client(node.address).log_in("alice", "wonder") for _ in range(12)]
        anonymous = [client for client in (Client(node.address) for _ in range(12)) if is_served(client)]
        assert len(anonymous) == 6, len(anonymous)
        assert is_served(Client(node.address, source="127.0.0.2")) and all(map(is_served, known))
        for client in anonymous:
            client.close()
        wait_until(lambda: is_served(Client(node.address)), "the acceptance of a new connection")
        log = node.log.read_text()
        assert "cairn.max.connections.before.login.per.ip" in log
        assert "authentication timed out" not in log, "a closed connection counted until its login timed out"
