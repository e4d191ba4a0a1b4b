#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What clients may do, by rules that change while they work: records, groups, transactions, on one node and on three."""
import contextlib
import pathlib
import ssl
import subprocess
import sys

from cairn_process import CAIRN, Cairn
from clusters import Cluster
from waiting import wait_until
from checks import run_checks
from protection import ADMIN, PASSWORD, add_authorizer, cairn_as, client_settings, secure_cluster, write_properties
from wire import METADATA, Client, array, string


class People:
    """`cairn` as ADMIN and as alice."""

    def __init__(self, folder, at):
        self.at = at
        self.files = {name: write_properties(folder / f"{name}.properties",
                                             client_settings("SASL_PLAINTEXT", "PLAIN", None, *login))
                      for name, login in {"admin": (), "alice": ("alice", "wonder")}.items()}

    def __call__(self, who, *words, stdin=None):
        return cairn_as(self.files[who], self.at, *words, stdin=stdin)

    def does(self, who, *words, stdin=None):
        code, out, err = self(who, *words, stdin=stdin)
        assert code == 0, (who, words, out, err)
        return out

    def is_refused(self, who, *words, stdin=None):
        code, out, err = self(who, *words, stdin=stdin)
        assert code != 0 and ("not authorized" in err or "AUTHORIZATION" in err or "uthorization" in err), (who, words, out, err)
        return err


def rules_open_what_they_name(folder):
    node = Cairn(folder / "one")
    people = People(folder, add_authorizer(node, alice="wonder"))
    node.start()
    try:
        people.does("admin", "topic", "create", "orders")
        people.does("admin", "topic", "create", "secret")
        people.does("admin", "produce", "secret", stdin="nothing\n")
        people.is_refused("alice", "produce", "orders", stdin="a\n")
        seen = people.does("alice", "topic", "list")
        assert "secret" not in seen and "orders" not in seen, seen
        people.does("admin", "acl", "allow", "--principal", "alice", "--operation", "Write", "--topic", "ord", "--prefix")
        people.does("alice", "produce", "orders", stdin="a\nb\n")
        people.is_refused("alice", "consume", "orders", "--from-beginning", "--exit")
        people.does("admin", "acl", "allow", "--principal", "alice", "--operation", "Read", "--topic", "orders")
        read = people.does("alice", "consume", "orders", "--from-beginning", "--exit")
        assert read == "a\nb\n", read
        people.is_refused("alice", "consume", "orders", "--group", "g", "--exit")
        people.does("admin", "acl", "allow", "--principal", "alice", "--operation", "Read", "--group", "g")
        people.does("alice", "consume", "orders", "--group", "g", "--from-beginning", "--exit")
        people.is_refused("alice", "consume", "secret", "--from-beginning", "--exit")
        people.is_refused("alice", "topic", "create", "mine")
        people.is_refused("alice", "acl", "list")
        why = people.does("admin", "acl", "explain", "--principal", "alice", "--operation", "Write", "--topic", "orders")
        assert "ALLOW Write for User:alice from * on the prefix Topic:ord" in why, why
        code, why, _ = people("admin", "acl", "explain", "--principal", "bob", "--operation", "Write", "--topic", "orders")
        assert code == 1 and "the resource has ACLs, but none allows this request" in why, why
        assert "alice may not Describe Topic:secret" in node.log.read_text()
        node.stop()
        node.start()
        people.does("alice", "produce", "orders", stdin="c\n")
        node.stop()
    finally:
        node.kill()


def who_reads_stops_when_the_rule_goes(folder):
    node = Cairn(folder / "revoked")
    people = People(folder, add_authorizer(node, alice="wonder"))
    node.start()
    try:
        people.does("admin", "topic", "create", "t")
        rule = ("--principal", "alice", "--operation", "Read", "--topic", "t")
        people.does("admin", "acl", "allow", *rule)
        reader = subprocess.Popen([CAIRN, "--command-config", people.files["alice"], "-b", people.at, "consume", "t",
                                   "--from-beginning"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        people.does("admin", "produce", "t", stdin="before\n")
        assert reader.stdout.readline() == "before\n"
        people.does("admin", "acl", "remove", *rule)
        people.does("admin", "produce", "t", stdin="on its way\n")  # to a request that waited before
        people.does("admin", "produce", "t", stdin="after\n")
        wait_until(lambda: reader.poll() is not None, 20, "the end of a reader without rights")
        out, err = reader.communicate()
        assert "after" not in out and reader.returncode != 0, (out, err)
        node.stop()
    finally:
        node.kill()


def a_cluster_works_by_its_rules(folder):
    cluster = Cluster(folder / "three")
    addresses = [add_authorizer(node, alice="wonder") for node in cluster.nodes]
    people = People(folder, ",".join(addresses))
    try:
        cluster.start()
        people.does("admin", "topic", "create", "t", "--partitions", 3)
        people.does("admin", "acl", "allow", "--principal", "alice", "--operation", "All", "--topic", "t")
        people.does("admin", "acl", "allow", "--principal", "alice", "--operation", "All", "--transactional-id", "x")
        wait_until(lambda: people("alice", "produce", "t", stdin="first\n")[0] == 0, 10, "the rule at every broker")
        people.does("alice", "produce", "t", "--transactional-id", "x", stdin="second\n")
        people.is_refused("alice", "produce", "t", "--transactional-id", "y", stdin="third\n")
        cluster.nodes[1].kill()
        people.does("alice", "produce", "t", stdin="fourth\n")
        cluster.nodes[1].start()
        read = people.does("alice", "consume", "t", "--from-beginning", "--exit").split()
        assert sorted(read) == ["first", "fourth", "second"], read
        for node in cluster.nodes:
            node.stop()
    except AssertionError:
        for node in cluster.nodes:
            sys.stderr.write(f"--- {node.directory.name}\n{node.log_tail(10)}\n")
        raise
    finally:
        cluster.kill()


def main():
    run_checks(rules_open_what_they_name, who_reads_stops_when_the_rule_goes, a_cluster_works_by_its_rules,
               each_broker_makes_topics_in_its_own_name)


def knows(client, topic):
    """A topic that is made on demand is unknown for a moment, as at Kafka."""
    with contextlib.suppress(AssertionError):
        return client.partitions(topic)


def each_broker_makes_topics_in_its_own_name(folder):
    """Also those that have to ask another node's controller, where ANONYMOUS may do nothing."""
    rules = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": f"User:{ADMIN}"}
    with secure_cluster(folder / "closed", "PLAIN", **rules) as cluster:
        trust = ssl.create_default_context(cafile=cluster.trust["ssl.truststore.location"])
        for number, node in enumerate(cluster.nodes):
            client = Client(node.bootstrap)
            client.socket = trust.wrap_socket(client.socket, server_hostname="localhost")
            client.log_in(ADMIN, PASSWORD)
            client.call(METADATA, 4, array([string(f"asked-of-{number}")]) + b"\1")
            wait_until(lambda: knows(client, f"asked-of-{number}"), 10, "the topic")


if __name__ == "__main__":
    main()
