# SPDX-License-Identifier: Apache-2.0
"""ACLs that change while clients run: records, groups and transactions, on one node and on three."""
import contextlib
import ssl

import pytest

from background_consumer import consuming
from plain_users import Users
from protection import ADMIN, PASSWORD, add_authorizer, issue, secure_cluster
from waiting import wait_for_records, wait_until
from wire import DESCRIBE_ACLS, METADATA, Client, array, string

pytestmark = pytest.mark.cluster(start=False)
CLUSTER_DENIED = 31


@pytest.mark.promise
def test_an_acl_allows_only_what_it_names(node, folder):
    users = Users(folder, add_authorizer(node, alice="wonder"), alice="wonder")
    node.start()
    users.run("admin", "topic", "create", "orders")
    users.run("admin", "topic", "create", "secret")
    users.run("admin", "produce", "secret", stdin="nothing\n")
    users.assert_denied("alice", "produce", "orders", stdin="a\n")
    seen = users.run("alice", "topic", "list")
    assert "secret" not in seen and "orders" not in seen, seen
    users.run("admin", "acl", "allow", "--principal", "alice", "--operation", "Write", "--topic", "ord", "--prefix")
    users.run("alice", "produce", "orders", stdin="a\nb\n")
    users.assert_denied("alice", "consume", "orders", "--from-beginning", "--exit")
    users.run("admin", "acl", "allow", "--principal", "alice", "--operation", "Read", "--topic", "orders")
    read = users.run("alice", "consume", "orders", "--from-beginning", "--exit")
    assert read == "a\nb\n", read
    users.assert_denied("alice", "consume", "orders", "--group", "g", "--exit")
    users.run("admin", "acl", "allow", "--principal", "alice", "--operation", "Read", "--group", "g")
    users.run("alice", "consume", "orders", "--group", "g", "--from-beginning", "--exit")
    users.assert_denied("alice", "consume", "secret", "--from-beginning", "--exit")
    users.assert_denied("alice", "topic", "create", "mine")
    users.assert_denied("alice", "acl", "list")
    why = users.run("admin", "acl", "explain", "--principal", "alice", "--operation", "Write", "--topic", "orders")
    assert "ALLOW Write for User:alice from * on the prefix Topic:ord" in why, why
    code, why, _ = users.attempt("admin", "acl", "explain", "--principal", "bob", "--operation", "Write", "--topic", "orders")
    assert code == 1 and "the resource has ACLs, but none allows this request" in why, why
    assert "alice may not Describe Topic:secret" in node.log.read_text()
    node.stop()
    node.start()
    users.run("alice", "produce", "orders", stdin="c\n")
    node.stop()


def test_a_consumer_stops_when_its_acl_is_removed(node, folder):
    users = Users(folder, add_authorizer(node, alice="wonder"), alice="wonder")
    node.start()
    users.run("admin", "topic", "create", "t")
    rule = ("--principal", "alice", "--operation", "Read", "--topic", "t")
    users.run("admin", "acl", "allow", *rule)
    output = folder / "consumed"
    with consuming(users.files["alice"], users.bootstrap, "t", output) as consumer:
        users.run("admin", "produce", "t", stdin="before\n")
        wait_for_records(lambda: output.read_text() == "before\n", "the delivery of the first record")
        users.run("admin", "acl", "remove", *rule)
        users.run("admin", "produce", "t", stdin="on its way\n")  # completes a fetch that was authorized earlier
        users.run("admin", "produce", "t", stdin="after\n")
        wait_until(lambda: consumer.poll() is not None or "after" in output.read_text(), "the exit of the consumer")
        assert "after" not in output.read_text() and consumer.returncode != 0
    node.stop()


@pytest.mark.cluster(size=3)
def test_acls_apply_at_every_node(cluster, folder):
    addresses = [add_authorizer(node, alice="wonder") for node in cluster.nodes]
    users = Users(folder, ",".join(addresses), alice="wonder")
    cluster.start()
    users.run("admin", "topic", "create", "t", "--partitions", 3)
    users.run("admin", "acl", "allow", "--principal", "alice", "--operation", "All", "--transactional-id", "x")
    users.run("admin", "acl", "allow", "--principal", "alice", "--operation", "All", "--topic", "t")
    for alice in (Client(address).log_in("alice", "wonder") for address in addresses):
        wait_until(lambda alice=alice: partitions_if_known(alice, "t"), "the last ACL at every broker")
    users.run("alice", "produce", "t", stdin="first\n")
    users.run("alice", "produce", "t", "--transactional-id", "x", stdin="second\n")
    users.assert_denied("alice", "produce", "t", "--transactional-id", "y", stdin="third\n")
    cluster.nodes[1].kill()
    users.run("alice", "produce", "t", stdin="fourth\n")
    cluster.nodes[1].start()
    read = users.run("alice", "consume", "t", "--from-beginning", "--exit").split()
    assert sorted(read) == ["first", "fourth", "second"], read
    for node in cluster.nodes:
        node.stop()


def partitions_if_known(client, topic):
    """As in Kafka, a broker learns of a new topic or ACL after the controller has responded."""
    with contextlib.suppress(AssertionError):
        return client.partitions(topic)


def test_each_broker_creates_topics_as_its_own_principal(folder):
    """This includes brokers that forward the request to another node's controller, where ANONYMOUS has no permissions."""
    rules = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": f"User:{ADMIN}"}
    with secure_cluster(folder / "closed", "PLAIN", **rules) as cluster:
        trust = ssl.create_default_context(cafile=cluster.trust["ssl.truststore.location"])
        for number, node in enumerate(cluster.nodes):
            client = Client(node.bootstrap)
            client.socket = trust.wrap_socket(client.socket, server_hostname="localhost")
            client.log_in(ADMIN, PASSWORD)
            client.call(METADATA, 4, array([string(f"requested-at-{number}")]) + b"\1")
            wait_until(lambda: partitions_if_known(client, f"requested-at-{number}"), "the topic")


@pytest.mark.staged
def test_a_controller_listener_authorizes_the_principal_of_a_certificate(node, folder):
    node.settings |= issue(folder, "node", "127.0.0.1") | {
        "listener.security.protocol.map": "CONTROLLER:SSL,PLAINTEXT:PLAINTEXT", "ssl.client.auth": "required",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:CN=node;User:CN=admin"}
    node.start()
    for name, code in (("admin", 0), ("alice", CLUSTER_DENIED)):
        stores = issue(folder, name)
        tls = ssl.create_default_context(cafile=stores["ssl.truststore.location"])
        tls.load_cert_chain(stores["ssl.keystore.location"])
        client = Client(f"127.0.0.1:{node.controller_port}")
        client.socket = tls.wrap_socket(client.socket, server_hostname="127.0.0.1")
        any_acl = b"\1" + string(None) + b"\1" + string(None) + string(None) + b"\1\1"
        response = client.call(DESCRIBE_ACLS, 1, any_acl)
        assert (response.number("i"), response.number("h")) == (0, code), name
    wait_until(lambda: "User:CN=alice may not Describe" in node.log.read_text(), "the denial")
