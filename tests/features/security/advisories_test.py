#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Advisories of Kafka and its rivals that need a real node to be tried; tests/known_bugs/advisories.txt has all. And the
audit log, and what a host may hold before it has logged in."""
import contextlib
import gzip
import json
import pathlib
import socket
import struct
import sys
import urllib.error
import urllib.request

from cairn_process import CAIRN, CAIRND, Cairn, run
from waiting import wait_until
from checks import run_checks
from protection import ADMIN, PASSWORD, add_authorizer, cairn_as, client_settings, write_properties
from transaction_wire import Owner, coordinator_of, write_markers
from wire import (ADD_OFFSETS_TO_TXN, ADD_PARTITIONS_TO_TXN, API_VERSIONS, DESCRIBE_GROUPS, DESCRIBE_PRODUCERS,
                  DESCRIBE_TOPIC_PARTITIONS, DESCRIBE_TRANSACTIONS, END_TXN, GZIP, INCREMENTAL_ALTER_CONFIGS, INIT_PRODUCER_ID,
                  LIST_TRANSACTIONS, TXN_OFFSET_COMMIT, Client, array, compact, compact_array, record_batch, string, varint)

TOPIC_DENIED, GROUP_DENIED, CLUSTER_DENIED, ID_DENIED = 29, 30, 31, 53
TOPIC, BROKER = 2, 4


@contextlib.contextmanager
def guarded_node(folder, **overrides):
    """With the topic t, and alice, who may do nothing yet."""
    node = Cairn(folder, **overrides)
    node.address = add_authorizer(node, alice="wonder")
    node.start()
    try:
        node.cairn = lambda *words, **more: run(CAIRN, "-b", node.bootstrap, *words, **more)
        node.cairn("topic", "create", "t")
        yield node, Client(node.address).log_in("alice", "wonder")
        node.stop()
    except AssertionError:
        sys.stderr.write(node.log_tail())
        raise
    finally:
        node.kill()


def allow(node, operation, *resource, principal="alice"):
    node.cairn("acl", "allow", "--principal", principal, "--operation", operation, *resource)


def code_behind(answer, skipped):
    answer.take(skipped)
    return answer.number("h")


def no_request_of_transactions_is_served_without_a_right_CVE_2023_50976(folder):
    with guarded_node(folder / "transactions") as (node, alice):
        owner = Owner(node.bootstrap, "x")
        assert owner.write("t", b"open") == (0, 0)
        who = string("x") + struct.pack(">qh", owner.producer, owner.epoch)
        topics = lambda partition: array([string("t") + array([partition])])
        offsets = string("x") + string("g") + who[3:] + topics(struct.pack(">iq", 0, 5) + string(None))
        assert coordinator_of(alice, "x", 1)[0] == ID_DENIED
        for key, body, skipped in ((INIT_PRODUCER_ID, string("x") + struct.pack(">i", 1000), 4), (END_TXN, who + b"\0", 4),
                                   (ADD_PARTITIONS_TO_TXN, who + topics(bytes(4)), 19), (ADD_OFFSETS_TO_TXN, who + string("g"), 4),
                                   (TXN_OFFSET_COMMIT, offsets, 19)):
            assert code_behind(alice.call(key, 1, body), skipped) == ID_DENIED, key
        assert write_markers(alice, [(owner.producer, owner.epoch, "t")]) == [CLUSTER_DENIED]
        assert code_behind(alice.call(DESCRIBE_TRANSACTIONS, 0, compact_array([compact("x")]) + b"\0"), 5) == ID_DENIED
        partitions = compact_array([compact("t") + compact_array([bytes(4)]) + b"\0"]) + b"\0"
        assert code_behind(alice.call(DESCRIBE_PRODUCERS, 0, partitions), 12) == TOPIC_DENIED
        assert alice.call(LIST_TRANSACTIONS, 0, b"\1\1\0").take(8) == bytes(6) + b"\1\1", "she sees none"
        assert owner.end(True) == 0, "the transaction was still open"


def a_client_passes_neither_for_a_follower_nor_for_a_transaction_CVE_2018_1288_CVE_2018_17196(folder):
    with guarded_node(folder / "forged") as (node, alice):
        allow(node, "All", "--topic", "t")
        assert alice.produce("t", 0, record_batch([b"plain"])) == (0, 0)
        assert alice.fetch("t", 0, 0)[:2] == (0, 1)
        assert alice.fetch("t", 0, 0, replica=2)[::2] == (TOPIC_DENIED, b"")
        owner = Owner(node.bootstrap, "x")
        owner.client = alice
        assert owner.write("t", b"in her name")[0] == ID_DENIED
        hidden = record_batch([b"plain"]) + record_batch([b"behind it"], producer=(owner.producer, 0, 0), attributes=0x10)
        assert alice.produce("t", 0, hidden)[0] == ID_DENIED
        assert alice.latest_offset("t") == 1


def set_config(client, kind, name, key, value):
    """(error code, its text)"""
    change = bytes([kind]) + string(name) + array([string(key) + b"\0" + string(value)])
    answer = client.call(INCREMENTAL_ALTER_CONFIGS, 0, array([change]) + b"\0")
    return code_behind(answer, 8), answer.string() or ""


def no_value_of_a_request_makes_a_node_read_or_fetch_CVE_2025_27817_CVE_2023_25194_CVE_2026_112375(folder):
    secret = folder / "secret.properties"
    secret.write_text("key=31415926\n")
    providers = {"config_providers": "file", "config_providers_file_class": "org.apache.kafka.common.config.provider.FileConfigProvider"}
    with guarded_node(folder / "configs", **providers) as (node, alice), socket.create_server(("127.0.0.1", 0)) as bait:
        admin, url = Client(node.address).log_in(ADMIN, PASSWORD), f"127.0.0.1:{bait.getsockname()[1]}"
        for key, value in (("log.retention.ms", f"${{file:{secret}:key}}"), ("no.such.key", "x"), ("log.retention.ms", "no number")):
            assert set_config(alice, BROKER, "1", key, value)[0] == CLUSTER_DENIED, "permission comes before all else"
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
        bait.settimeout(4)  # what was set is looked at every three seconds
        with contextlib.suppress(TimeoutError):
            raise AssertionError(f"the node connected: {bait.accept()}")
        assert "31415926" not in node.log.read_text()


def a_record_that_claims_a_huge_size_ends_no_cleaner_CVE_2026_114349(folder):
    with guarded_node(folder / "cleaner", log_cleaner_backoff_ms=100) as (node, _):
        client = Client(node.bootstrap)
        settings = {"internal_segment_bytes": 200, "min_cleanable_dirty_ratio": 0.01}
        assert client.create_topic("bad", **settings) == 0 and client.create_topic("good", **settings) == 0
        huge = record_batch([b"v"], attributes=GZIP, payload=gzip.compress(varint(2**31 - 1) + bytes(20)))
        wait_until(lambda: client.produce("bad", 0, huge)[0] == 0 and client.latest_offset("good") is not None, 10, "the leaders")
        for topic in ("bad", "good"):
            for _ in range(10):
                assert client.produce(topic, 0, record_batch([b"v" * 50], keys=[b"k"]))[0] == 0
            assert set_config(client, TOPIC, topic, "cleanup.policy", "compact")[0] == 0
            if topic == "bad":
                wait_until(lambda: "bad-0" in node.log_tail(3) and "clean" in node.log_tail(3), 20, "the cleaner's complaint")
        wait_until(lambda: len(client.read_all("good")) < 10, 20, "the cleaning of the other topic")


def groups_are_described_by_the_right_to_describe_CVE_2026_41115(folder):
    with guarded_node(folder / "groups") as (node, alice):
        assert coordinator_of(Client(node.bootstrap), "g", 0)[0] == 0
        described = lambda: code_behind(alice.call(DESCRIBE_GROUPS, 1, array([string("g")])), 8)
        assert described() == GROUP_DENIED
        allow(node, "Describe", "--group", "g")
        assert described() == 0


def a_prefix_counts_for_its_own_type_of_principal_and_however_short_CVE_2026_118952(folder):
    with guarded_node(folder / "prefixes") as (node, alice):
        node.cairn("topic", "create", "team.orders")
        allow(node, "Write", "--topic", "team.", "--prefix", principal="Group:alice")
        allow(node, "Write", "--topic", "team.o", "--prefix", principal="bob")
        assert alice.produce("team.orders", 0, record_batch([b"x"]))[0] == TOPIC_DENIED
        allow(node, "Write", "--topic", "t", "--prefix")
        assert alice.produce("team.orders", 0, record_batch([b"x"]))[0] == 0


def http_is_on_loopback_and_changes_nothing_CVE_2026_82266(folder):
    node = Cairn(folder / "http")
    node.directory.mkdir()
    shown = [line for line in run(*node.command(), "--print-config").splitlines() if "cairn.http.listener" in line]
    assert len(shown) == 1 and "127.0.0.1:9404" in shown[0], shown
    with guarded_node(folder / "http", cairn_http_listener=f"127.0.0.1:{node.http_port}"):
        for method in ("POST", "PUT", "DELETE", "PATCH"):
            try:
                urllib.request.urlopen(urllib.request.Request(f"http://127.0.0.1:{node.http_port}/metrics", method=method))
                raise AssertionError(f"{method} is served")
            except urllib.error.HTTPError as refusal:
                assert refusal.code == 405, refusal


def the_audit_log_has_refusals_and_acts_and_no_secret(folder):
    file = folder / "audit.jsonl"
    with guarded_node(folder / "audit", cairn_audit_log=file) as (node, alice):
        admin = write_properties(folder / "admin.properties", client_settings("SASL_PLAINTEXT", "PLAIN"))
        for words, given in ((("user", "set", "bob"), "bobs-password\n"), (("config", "set", "topic", "t", "retention.ms=271828"), None),
                             (("acl", "deny", "--principal", "bob", "--operation", "Read", "--topic", "t"), None)):
            assert cairn_as(admin, node.address, *words, stdin=given)[0] == 0, words
        assert Client(node.bootstrap).create_topic("t") == 36
        odd = 'a"\n{"event":"forged"}'
        for _ in range(100):
            alice.call(DESCRIBE_GROUPS, 1, array([string("g")]), client_id=odd)
        stranger = Client(node.address)
        stranger.choose_mechanism("PLAIN")
        assert stranger.authenticate(b"\0alice\0guessed-password")[0] == 58
        text = file.read_text()
        events = [json.loads(line) for line in text.splitlines()]
        acts = [(one["principal"], one["api"], one["acts"], one["errors"]) for one in events if one["event"] == "administration"]
        assert acts == [("User:ANONYMOUS", "CreateTopics", ["t"], []), ("User:admin", "AlterUserScramCredentials", ["set bob"], []),
                        ("User:admin", "IncrementalAlterConfigs", ["topic t: retention.ms"], []),
                        ("User:admin", "CreateAcls", ["DENY Read of User:bob from * on Topic:t"], []),
                        ("User:ANONYMOUS", "CreateTopics", ["t"], ["TOPIC_ALREADY_EXISTS"])], acts
        denied, refused = [one for one in events if one["event"] != "administration"]
        assert (denied["event"], denied["client_id"], denied["name"], denied["host"]) == ("denied", odd, "g", "127.0.0.1"), denied
        assert "User:alice may not Describe Group:g" in denied["reason"] and denied["time"].endswith("Z"), denied
        assert refused["event"] == "login_refused" and "Invalid username or password" in refused["reason"], refused
        log = node.log.read_text()
        assert "-password" not in text + log and "271828" not in text
        assert "CreateAcls by User:admin from 127.0.0.1" in log and '\n{"event"' not in log, log
        assert file.stat().st_mode & 0o007 == 0
    refusal = run("sh", "-c", '"$0" "$@" 2>&1; true', CAIRND, "--override", f"cairn.audit.log={folder}/no/such/file")
    assert "cairn.audit.log" in refusal and "No such file" in refusal, refusal


def a_cursor_names_no_topic_that_is_hidden(folder):
    with guarded_node(folder / "cursor") as (node, alice):
        node.cairn("topic", "create", "first", "hidden", "last")
        for name in ("first", "last"):
            allow(node, "Describe", "--topic", name)

        def first_page():
            return alice.call(DESCRIBE_TOPIC_PARTITIONS, 0, compact_array([]) + struct.pack(">i", 1) + b"\xff\0").data
        page = wait_until(lambda: b"last" in (found := first_page()) and found, 10, "a cursor to the next visible topic")
        assert b"first" in page and b"hidden" not in page, page


def a_host_holds_few_connections_before_it_logs_in(folder):
    with guarded_node(folder / "strangers", cairn_max_connections_before_login_per_ip=6) as (node, _):
        def is_served(client):
            with contextlib.suppress(ConnectionError):
                return client.call(API_VERSIONS, 0, b"").number("h") == 0
            return False
        known = [Client(node.address).log_in("alice", "wonder") for _ in range(12)]
        strangers = [client for client in (Client(node.address) for _ in range(12)) if is_served(client)]
        assert len(strangers) == 6, len(strangers)
        assert is_served(Client(node.address, source="127.0.0.2")) and all(map(is_served, known))
        for client in strangers:
            client.close()
        wait_until(lambda: is_served(Client(node.address)), 5, "room for another")
        assert "cairn.max.connections.before.login.per.ip" in node.log_tail()


if __name__ == "__main__":
    run_checks(*[check for name, check in list(globals().items()) if "_CVE_" in name],
               the_audit_log_has_refusals_and_acts_and_no_secret, a_cursor_names_no_topic_that_is_hidden,
               a_host_holds_few_connections_before_it_logs_in)
