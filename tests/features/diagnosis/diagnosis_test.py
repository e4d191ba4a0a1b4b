#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Injects causes into real nodes and expects each as the first finding of `cairn why`. A healthy cluster has none.
diagnosis_faults_test.py has the causes that need time or a faulty disk."""
import contextlib
import pathlib
import socket
import ssl
import struct
import sys

import wire
from cairn_process import Cairn, free_port
from clusters import temporary_node, temporary_cluster
from waiting import wait_until
from findings import (AN_HOUR_MS, SOON, USAGE_ERROR, Cases, Member, NamedClient, Operator, now_ms, repeating,
                      temporary_folder)
from left_open import Producer
from protection import add_authorizer, client_settings, running, write_properties
from transaction_wire import Owner
from wire import array, record_batch, string

SMALL = {"offsets.topic.num.partitions": 2, "transaction.state.log.num.partitions": 2, "cairn.data.shards": 2}
ALONE = SMALL | {"transaction.state.log.replication.factor": 1, "transaction.state.log.min.isr": 1}


@contextlib.contextmanager
def one_node():
    with temporary_node(**ALONE, group_min_session_timeout_ms=100, quota_window_num=2, transaction_partition_verification_enable="false",
               max_connections_per_ip_overrides="127.0.0.9:1") as node:
        yield Operator(node.bootstrap)


def member_of(operator, name, role="worker"):
    """A member of the group `name`, which reads the topic `name`."""
    return Member(operator.bootstrap, f"{name}-{role}", name, name)


# ---- lag ----

def a_group_has_no_members(operator):
    operator.fill("abandoned")
    member_of(operator, "abandoned").enter().commit_at(3).exit()
    finding = operator.expect("group abandoned", "group_without_members", "no members", options=SOON)
    assert "7 records" in finding["summary"] and finding["since"], finding
    operator.expect("topic abandoned", "group_without_members", options=SOON)
    operator.expect("partition abandoned-0", "group_without_members", options=SOON)


def a_partition_is_unassigned(operator):
    operator.fill("partial", 2)
    member_of(operator, "partial").enter([0]).commit_at(10).commit_at(1, partition=1)
    operator.expect("group partial", "partition_unassigned", "partial-1", options=SOON)


def an_owner_does_not_fetch(operator):
    operator.fill("stuck")
    member = member_of(operator, "stuck").enter().commit_at(2)
    operator.expect("group stuck", "owner_not_fetching", "stuck-worker (127.0.0.1)", "stuck-0", options=SOON)
    assert member.client.fetch("stuck", 0, 2)[0] == 0
    operator.expect("client stuck-worker", "owner_not_fetching", "has not fetched since", options=SOON)


def an_owner_stops_before_its_first_commit(operator):
    operator.fill("poisoned")
    member = member_of(operator, "poisoned").enter()
    assert member.client.fetch("poisoned", 0, 4)[0] == 0
    assert "no committed offset" in operator.expect("group poisoned", "owner_not_fetching", "poisoned-worker", options=SOON)["summary"]
    member.client.fetch("poisoned", 0, 10)
    operator.expect_none("group poisoned", ("--stalled-after", 0))


def an_owner_does_not_commit(operator):
    operator.fill("uncommitted")
    member = member_of(operator, "uncommitted").enter().commit_at(2)
    with repeating(lambda: member.client.fetch("uncommitted", 0, 10)):
        operator.expect("group uncommitted", "owner_not_committing", "uncommitted-worker", "offset 10", options=SOON)
    member.commit_at(10)
    operator.expect_none("group uncommitted", SOON)


def a_fetch_quota_causes_lag(operator):
    operator.fill("limited")
    operator("quota", "set", "--client-id", "limited-worker", "consumer_byte_rate=1000")
    member = member_of(operator, "limited").enter().commit_at(2)
    member.client.write("limited", values=[bytes(5000)])
    with repeating(lambda: member.client.fetch("limited", 0, 10)):
        operator.expect("group limited", "lag_fetch_quota", "limited-worker", "consumer_byte_rate", options=SOON)


# ---- transactions ----

def an_open_transaction_blocks_readers(operator):
    operator.fill("blocked")
    member_of(operator, "blocked").enter().commit_at(10)
    Producer(operator.bootstrap).leave_open("slow-writer", "blocked")
    for subject in ("group blocked", "partition blocked-0"):
        finding = operator.expect(subject, "transaction_blocks_readers", "slow-writer", options=SOON)
        assert "offset 10" in finding["summary"] and finding["since"], finding


def a_transaction_hangs(operator):
    operator.fill("hanging")
    Producer(operator.bootstrap).leave_hanging(4711, "hanging")
    operator.expect("topic hanging", "transaction_hanging", "4711")


def a_lag_of_markers_is_none(operator):
    operator("topic", "create", "markers")
    operator("produce", "markers", "--transactional-id", "markers", "--timestamp", now_ms() - AN_HOUR_MS, stdin="a\nb\n")
    member = member_of(operator, "markers").enter().commit_at(2)
    wait_until(lambda: member.client.latest_offset("markers") == 3, 30, "the commit marker")
    member.exit()
    assert operator.diagnose("group markers", "--stalled-after", 0)["findings"] == []


# ---- rebalances ----

def repeat_until(operator, action, name, code, cause):
    with repeating(action, 0.3):
        finding = operator.expect(f"group {name}", code, f"{name}-worker", cause, options=SOON, after=["rebalance_waits_for_sync"])
    assert finding["since"] and finding["evidence"], finding


def sessions_expire(operator):
    member = member_of(operator, "crashing")

    def crash():
        member.id = ""
        member.send_join(session_ms=200)
        assert member.receive_join() == 0
    repeat_until(operator, crash, "crashing", "rebalances_session_expired", "heartbeats")


def the_poll_interval_is_exceeded(operator):
    member = member_of(operator, "sluggish")
    repeat_until(operator, lambda: member.enter().exit("consumer poll timeout has expired."), "sluggish", "rebalances_poll_interval",
                 "max.poll.interval.ms")


def a_subscription_keeps_changing(operator):
    member = member_of(operator, "changing")
    repeat_until(operator, lambda: member.enter(topics=["changing", f"other-{member.generation}"]), "changing", "rebalances_subscription",
                 "subscription")


def a_member_keeps_restarting(operator):
    """The group has another member: a group whose only member leaves does not rebalance."""
    steady, member = (member_of(operator, "restarting", role) for role in ("steady", "worker"))
    assert steady.full("steady", 0)["error"] == 0

    def restart():
        assert member.full("restarting", 0)["error"] == 0 and member.heartbeat("restarting", -1)["error"] == 0
    repeat_until(operator, restart, "restarting", "rebalances_member_restarts", "leaving")


def a_member_does_not_rejoin(operator):
    member_of(operator, "unjoined").enter()
    newcomer = member_of(operator, "unjoined", "newcomer")
    newcomer.send_join()
    operator.expect("group unjoined", "rebalance_waits_for_join", "unjoined-worker", options=SOON)


def a_leader_does_not_sync(operator):
    member = member_of(operator, "unsynced")
    member.send_join()
    assert member.receive_join() == 0
    operator.expect("group unsynced", "rebalance_waits_for_sync", "unsynced-worker", options=SOON)


def a_member_does_not_revoke(operator):
    operator("topic", "create", "unrevoked", "--partitions", 2)
    member, newcomer = (member_of(operator, "unrevoked", role) for role in ("worker", "newcomer"))
    state = member.full("first", 0)

    def is_assigned(count, owned):
        state.update(member.full("first", state["epoch"], owned))
        return len(state["assigned"] or ()) == count
    wait_until(lambda: is_assigned(2, []), 30, "the first assignment")
    assert newcomer.full("second", 0)["error"] == 0
    wait_until(lambda: is_assigned(1, [0, 1]), 30, "the request to revoke")
    operator.expect("group unrevoked", "rebalance_waits_for_revocation", "unrevoked-worker", options=SOON)


# ---- members and positions ----

def a_member_is_idle(operator):
    operator("topic", "create", "crowded")
    with operator.in_background("consume", "crowded", "--group", "crowded"), \
            operator.in_background("consume", "crowded", "--group", "crowded"):
        operator.expect("group crowded", "idle_members", "2 members", "1 partition")


def members_have_no_common_assignor(operator):
    member_of(operator, "assignors").enter()
    stranger = member_of(operator, "assignors", "stranger")
    stranger.send_join(protocol="roundrobin")
    assert stranger.receive_join() != 0
    assert "assignors-stranger" in operator.expect("group assignors", "no_common_assignor", "assignor")["summary"]


def an_instance_id_is_used_twice(operator):
    operator("topic", "create", "twins")
    assert member_of(operator, "twins").full("first", 0, instance="pod-0")["error"] == 0
    assert member_of(operator, "twins", "twin").full("second", 0, instance="pod-0")["error"] != 0
    operator.expect("group twins", "duplicate_instance_id", "group.instance.id", "pod-0")


def a_session_timeout_is_rejected(operator):
    member = member_of(operator, "hasty")
    member.send_join(session_ms=1)
    assert member.receive_join() != 0
    operator.expect("group hasty", "member_rejected", "session.timeout.ms")


def deletion_passes_a_group(operator):
    operator.fill("passed")
    member = member_of(operator, "passed").enter().commit_at(2)
    member.client.call(wire.DELETE_RECORDS, 1, array([string("passed") + array([struct.pack(">iq", 0, 7)])]) + struct.pack(">i", 10000))
    assert "5 offsets" in operator.expect("group passed", "offsets_out_of_range", "retention")["summary"]


def an_operator_resets_offsets(operator):
    operator.fill("rewound")
    member_of(operator, "rewound").enter().commit_at(2).exit()
    operator("-X", "client.id=night-shift", "group", "reset", "rewound", "--to", "end")
    operator.expect("group rewound", "offsets_reset", "night-shift")


# ---- clients ----

def is_closed(connection):
    with contextlib.suppress(ConnectionError):
        while connection.recv(4096):
            pass
    return True


def tls_meets_a_plaintext_listener(operator):
    client = NamedClient(operator.bootstrap, "", source="127.0.0.8")
    with contextlib.suppress(OSError):
        ssl.create_default_context().wrap_socket(client.socket, server_hostname="localhost")
    operator.expect("client 127.0.0.8", "wrong_protocol", "TLS")


def an_address_has_too_many_connections(operator):
    first = NamedClient(operator.bootstrap, "first", source="127.0.0.9")
    first.call(wire.API_VERSIONS, 0, b"")
    assert is_closed(NamedClient(operator.bootstrap, "second", source="127.0.0.9").socket)
    operator.expect("client 127.0.0.9", "connection_limit", "max.connections.per.ip")


def an_api_version_is_too_old(operator):
    client = NamedClient(operator.bootstrap, "ancient")
    client.send(wire.FETCH, 0, struct.pack(">iiii", -1, 0, 0, 0))
    assert is_closed(client.socket)
    operator.expect("client ancient", "unsupported_api_version", "Fetch version 0")


def a_producer_is_throttled(operator):
    operator("topic", "create", "flood")
    operator("quota", "set", "--client-id", "flooder", "producer_byte_rate=1000")
    NamedClient(operator.bootstrap, "flooder").write("flood", values=[bytes(5000)])
    operator.expect("client flooder", "client_throttled", "producer_byte_rate", "flooder")


def records_are_rejected(operator):
    for name, setting, batch, code, cause in (
            ("large", "max.message.bytes=500", record_batch([bytes(1000)]), "record_too_large", "max.message.bytes"),
            ("dated", "message.timestamp.before.max.ms=1000", record_batch([b"x"], 1), "record_timestamp", "timestamp"),
            ("keyless", "cleanup.policy=compact", record_batch([b"x"]), "record_invalid", "key")):
        operator("topic", "create", name, "--config", setting)
        client = NamedClient(operator.bootstrap, f"{name}-writer")
        wait_until(lambda: client.produce(name, 0, batch)[0] != wire.NOT_LEADER_OR_FOLLOWER, 30, "a rejection")
        operator.expect(f"client {name}-writer", code, cause)
        operator.expect(f"topic {name}", code, cause)


def a_sequence_has_a_gap(operator):
    operator.fill("gaps")
    client = NamedClient(operator.bootstrap, "skipper")
    assert client.produce("gaps", 0, record_batch([b"x"], producer=(900_000, 0, 0)))[0] == 0
    assert client.produce("gaps", 0, record_batch([b"x"], producer=(900_000, 0, 5)))[0] != 0
    operator.expect("client skipper", "sequence_gap", "sequence")


def a_producer_is_fenced(operator):
    operator.fill("fenced")
    zombie = Owner(operator.bootstrap, "payments")
    zombie.client = NamedClient(operator.bootstrap, "zombie")
    assert zombie.write("fenced", b"x")[0] == 0
    operator("-X", "client.id=successor", "produce", "fenced", "--transactional-id", "payments", stdin="y\n")
    assert zombie.write("fenced", b"z")[0] != 0
    operator.expect("client zombie", "producer_fenced", "successor", "payments")


def control_characters_do_not_reach_the_terminal(operator):
    name = "red\x1b[31m\x07\r\nforged\x9b2J"
    operator.fill("escapes")
    Member(operator.bootstrap, name, "escapes\x1b[2J", "escapes").enter().commit_at(1)
    operator.expect("topic escapes", "owner_not_fetching", "forged", options=SOON)
    for words in (("topic", "escapes"), ("client", name), ("group", "escapes\x1b[2J"), ("group", "absent\x1b[2J")):
        done = operator.attempt("why", *words, "--sample", 0, "--stalled-after", 0)
        printed = done.stdout + done.stderr
        assert printed and printed.replace("\n", "").isprintable() and "\nforged" not in printed, printed


def unknown_subjects_and_bad_arguments_are_errors(operator):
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

@contextlib.contextmanager
def secured_node():
    with temporary_folder() as folder:
        node = Cairn(folder / "node", **ALONE, cairn_audit_log=folder / "audit.log")
        operator = Operator(node.bootstrap)
        operator.sasl = add_authorizer(node, alice="wonder", bob="builder")
        operator.tls, operator.folder = f"127.0.0.1:{free_port()}", folder
        printed = operator("certificate", "broker", "--directory", folder / "certificates", "--host", "127.0.0.1", "--days", 5)
        node.settings.update(line.split("=", 1) for line in printed.splitlines() if not line.startswith("#"))
        node.settings["listeners"] += f",SSL://{operator.tls}"
        node.settings["listener.security.protocol.map"] += ",SSL:SSL"
        with running(node):
            yield operator


def as_user(operator, user, password):
    settings = client_settings("SASL_PLAINTEXT", "PLAIN", None, user, password)
    return Operator(operator.sasl, "--command-config", write_properties(operator.folder / f"{user}.properties", settings))


def a_certificate_expires_soon(operator):
    operator.expect("broker 1", "certificate_expiring", "broker")


def a_user_without_cluster_permissions_gets_unknown(operator):
    operator.fill("visible")
    operator.fill("secret")
    member_of(operator, "visible").enter().commit_at(1)
    member_of(operator, "secret").enter().commit_at(1).exit()
    for resource in ("--topic", "--group"):
        operator("acl", "allow", "--principal", "bob", "--operation", "Read", resource, "visible")
    bob = as_user(operator, "bob", "builder")
    operator.expect("group visible", "owner_not_fetching", options=SOON)
    # Without the coordinator's history, a stall needs two surveys that are more than a commit interval apart.
    bob.expect("group visible", "group_stalled", "unknown", "visible-worker", options=(*SOON, "--sample", 5.2))
    result = bob.diagnose("", *SOON)
    assert any("DescribeConfigs" in line for line in result["unavailable"]) and "secret" not in str(result), result
    assert operator.diagnose("client bob")["findings"] == []
    denials = [line for line in (operator.folder / "audit.log").read_text().splitlines() if "User:bob" in line and "denied" in line.lower()]
    assert not denials, denials


def a_login_fails(operator):
    client = NamedClient(operator.sasl, "mistyped", source="127.0.0.5")
    client.choose_mechanism("PLAIN")
    assert client.authenticate(b"\0carol\0not-the-password")[0] != 0
    assert "not-the-password" not in str(operator.expect("client 127.0.0.5", "login_failed", "password"))


def a_mechanism_is_not_enabled(operator):
    client = NamedClient(operator.sasl, "scrambler", source="127.0.0.6")
    assert client.call(wire.SASL_HANDSHAKE, 1, string("SCRAM-SHA-256")).number("h") != 0
    operator.expect("client 127.0.0.6", "login_failed", "mechanism")


def an_acl_denies_a_write(operator):
    operator.fill("ledger")
    operator("acl", "allow", "--principal", "alice", "--operation", "All", "--topic", "ledger")
    operator("acl", "deny", "--principal", "alice", "--operation", "Write", "--topic", "led", "--prefix")
    assert NamedClient(operator.sasl, "clerk").log_in("alice", "wonder").produce("ledger", 0, record_batch([b"x"]))[0] != 0
    for subject in ("client alice", "client clerk", "topic ledger"):
        operator.expect(subject, "access_denied", "Write", "ledger", "DENY")


def plaintext_meets_a_tls_listener(operator):
    client = NamedClient(operator.tls, "plain", source="127.0.0.7")
    client.send(wire.API_VERSIONS, 0, b"")
    assert is_closed(client.socket)
    operator.expect("client 127.0.0.7", "tls_handshake_failed", "plaintext")


def a_client_does_not_trust_the_certificate(operator):
    client = NamedClient(operator.tls, "", source="127.0.0.4")
    with contextlib.suppress(ssl.SSLError):
        ssl.create_default_context().wrap_socket(client.socket, server_hostname="127.0.0.1")
    operator.expect("client 127.0.0.4", "tls_handshake_failed", "truststore")


# ---- nodes with a wrong setting ----

def the_offsets_topic_needs_more_brokers(_):
    with temporary_node(offsets_topic_replication_factor=3) as node:
        operator = Operator(node.bootstrap)
        operator.expect("group any", "too_few_brokers_for_groups", "offsets.topic.replication.factor is 3")
        operator("topic", "create", "unaffected")
        operator.expect_none("topic unaffected")


def an_advertised_address_is_unreachable(_):
    with socket.socket() as closed, temporary_folder() as folder:
        closed.bind(("127.0.0.1", free_port()))
        address = f"127.0.0.1:{closed.getsockname()[1]}"
        with running(Cairn(folder, advertised_listeners=f"PLAINTEXT://{address}")) as node:
            assert address in Operator(node.bootstrap).expect("", "broker_unreachable")["summary"]


# ---- three nodes; each case leaves its changes to the next ----

@contextlib.contextmanager
def three_nodes():
    with temporary_cluster(**SMALL) as cluster:
        operator = Operator(cluster.bootstrap)
        operator.nodes = cluster.nodes
        yield operator


def a_healthy_cluster_has_no_finding(operator):
    operator("topic", "create", "orders", "--partitions", 3)
    with operator.in_background("consume", "orders", "--group", "billing", "--from-beginning"), \
            repeating(lambda: operator("produce", "orders", stdin="order\n" * 20), 0.5):
        wait_until(lambda: "Stable" in operator.attempt("group", "describe", "billing").stdout, 30, "a stable group")
        for subject in ("", "topic orders", "partition orders-1", "group billing", "broker 2", "client 127.0.0.1"):
            operator.expect_none(subject)
        for node in operator.nodes:
            node.stop()
            node.start()
            operator("cluster", "health", "--wait", 60)
        assert operator.expect_none()["unavailable"] == []


def latent_risks_are_found(operator):
    operator("topic", "create", "lonely", "--assign", "1", "--config", "min.insync.replicas=1")
    operator.expect("topic lonely", "single_replica", "replication factor is 1")
    operator("topic", "create", "strict", "--assign", "1,2", "--config", "min.insync.replicas=3")
    operator.expect("topic strict", "min_isr_exceeds_replicas", "min.insync.replicas")
    operator("config", "set", "broker", 2, "leader.replication.throttled.rate=1000")
    operator.expect("broker 2", "throttle_forgotten", "broker 2")
    operator("cluster", "reassign", "--unthrottle")


def a_follower_is_throttled(operator):
    operator("topic", "create", "throttled", "--assign", "1,2,3", "--config", "leader.replication.throttled.replicas=*")
    operator("config", "set", "broker", 1, "leader.replication.throttled.rate=1000")
    operator.nodes[2].stop()
    operator("produce", "throttled", stdin=("x" * 100_000 + "\n") * 40)
    operator.nodes[2].start()
    operator.expect("topic throttled", "follower_throttled", "broker 3", "throttle")
    operator("cluster", "reassign", "--unthrottle")
    operator.expect_none("topic throttled")


def a_broker_stops(operator):
    for topic, replicas in (("triple", "1,2,3"), ("pair", "1,3"), ("single", "3"), ("mover", "1,2")):
        operator("topic", "create", topic, "--assign", replicas)
    operator.nodes[2].stop()
    assert operator.expect("topic triple", "follower_fenced", "broker 3")["since"]
    operator.expect("partition pair-0", "below_min_isr", "min.insync.replicas=2", "broker 3 is fenced")
    operator.expect("topic single", "partition_offline", "only broker 3")
    operator.expect("broker 3", "partition_offline", "only broker 3")
    operator("cluster", "reassign", "--topic", "mover", "--partition", 0, "--replicas", "1,3")
    operator.expect("topic mover", "move_target_fenced", "broker 3")


def the_quorum_is_lost(operator):
    for node in operator.nodes[1:]:
        node.kill()
    Operator(operator.nodes[0].bootstrap).expect("", "no_controller")
    operator.nodes[1:] = []


def main():
    cases = Cases()
    cases.run(one_node, a_member_is_idle, a_group_has_no_members, a_partition_is_unassigned, an_owner_does_not_fetch,
              an_owner_stops_before_its_first_commit,
              an_owner_does_not_commit, a_fetch_quota_causes_lag, an_open_transaction_blocks_readers, a_transaction_hangs,
              a_lag_of_markers_is_none, sessions_expire, the_poll_interval_is_exceeded, a_subscription_keeps_changing,
              a_member_keeps_restarting, a_member_does_not_rejoin, a_leader_does_not_sync, a_member_does_not_revoke,
              members_have_no_common_assignor, an_instance_id_is_used_twice, a_session_timeout_is_rejected, deletion_passes_a_group,
              an_operator_resets_offsets, tls_meets_a_plaintext_listener, an_address_has_too_many_connections, an_api_version_is_too_old,
              a_producer_is_throttled, records_are_rejected, a_sequence_has_a_gap, a_producer_is_fenced,
              control_characters_do_not_reach_the_terminal, unknown_subjects_and_bad_arguments_are_errors,
              the_offsets_topic_needs_more_brokers, an_advertised_address_is_unreachable, at_once=5)
    cases.run(secured_node, a_user_without_cluster_permissions_gets_unknown, a_certificate_expires_soon, a_login_fails,
              a_mechanism_is_not_enabled, an_acl_denies_a_write, plaintext_meets_a_tls_listener, a_client_does_not_trust_the_certificate,
              at_once=3)
    cases.run(three_nodes, a_healthy_cluster_has_no_finding, latent_risks_are_found, a_follower_is_throttled, a_broker_stops,
              the_quorum_is_lost)
    cases.finish()


if __name__ == "__main__":
    main()
