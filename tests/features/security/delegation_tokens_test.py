# SPDX-License-Identifier: Apache-2.0
"""Delegation tokens with `cairn token`: while a token is valid, it authenticates a client as its owner at every node."""
import json
import struct
import time

import pytest

from plain_users import Users
from protection import add_authorizer, add_tokens, cairn_as
from waiting import wait_until
from wire import CREATE_DELEGATION_TOKEN, ENVELOPE, Client, Cursor, compact, string
from wrong_clocks import A_DAY, spawn_with_clock

HOUR = 3600
NOT_ALLOWED = 64
PASSWORDS = {"alice": "wonder", "bob": "builder"}

pytestmark = pytest.mark.cluster(start=False)


def test_a_token_authenticates_as_its_owner_until_it_expires(node, folder):
    users = Users(folder, add_authorizer(node, **PASSWORDS), **PASSWORDS)
    add_tokens(node, **{"delegation.token.expiry.check.interval.ms": 500})
    node.start()
    users.run("admin", "topic", "create", "t")
    users.run("admin", "acl", "allow", "--principal", "alice", "--operation", "All", "--topic", "t")
    token = users.create_token("alice", "holder", "--renewer", "bob")
    users.run("holder", "produce", "t", stdin="by token\n")
    assert users.run("holder", "consume", "t", "--from-beginning", "--exit") == "by token\n"
    users.assert_fails("holder", "token", "create", why="DELEGATION_TOKEN_REQUEST_NOT_ALLOWED")
    users.assert_fails("holder", "token", "list", why="DELEGATION_TOKEN_REQUEST_NOT_ALLOWED")
    users.assert_fails("bob", "token", "create", "--owner", "alice", why="DELEGATION_TOKEN_AUTHORIZATION_FAILED")
    users.run("admin", "acl", "allow", "--principal", "bob", "--operation", "CreateTokens", "--user", "alice")
    given = users.create_token("bob", "given", "--owner", "alice")
    users.run("given", "produce", "t", stdin="for another\n")
    users.run("alice", "token", "expire", given)
    shown, = json.loads(users.run("bob", "token", "list", "--json"))
    assert shown["id"] == token and shown["owner"] == "User:alice" and shown["renewers"] == ["User:bob"], shown
    assert "hmac" not in shown, "the list shows the secret by default"
    before = int(time.time())
    users.run("bob", "token", "renew", token, "--hours", 2)
    shown, = json.loads(users.run("alice", "token", "list", "--json"))
    assert before <= shown["expires"] / 1000 - 2 * HOUR <= time.time(), shown
    node.stop()
    node.start()
    users.run("holder", "produce", "t", stdin="after a restart\n")
    users.run("alice", "token", "expire", token)
    users.assert_fails("holder", "topic", "list", why="invalid credentials")
    assert "token-secret" not in node.log.read_text()
    shortened = users.create_token("alice", "shortened")
    users.run("shortened", "topic", "list")
    users.run("alice", "token", "renew", shortened, "--hours", 1 / HOUR)
    users.create_token("alice", "short", "--hours", 1 / HOUR)
    time.sleep(1.1)  # both tokens expire
    for holder in ("shortened", "short"):
        users.assert_fails(holder, "topic", "list", why="invalid credentials")
    wait_until(lambda: users.run("admin", "token", "list", "--json") == "[]\n", "the sweep of expired tokens")
    node.stop()


@pytest.mark.cluster(size=3)
def test_a_token_is_known_to_all_nodes(cluster, folder):
    addresses = [add_authorizer(node, **PASSWORDS) for node in cluster.nodes]
    for node in cluster.nodes:
        add_tokens(node)
    users = Users(folder, ",".join(addresses), **PASSWORDS)
    cluster.start()
    users.run("admin", "topic", "create", "t")
    users.run("admin", "acl", "allow", "--principal", "alice", "--operation", "All", "--topic", "t")
    for number, at in enumerate(addresses):  # two of them forward the request
        users.bootstrap = at
        token = users.create_token("alice", f"holder{number}")
        for other in addresses:
            wait_until(lambda: cairn_as(users.files[f"holder{number}"], other, "topic", "list")[0] == 0, "the token")
        users.run(f"holder{number}", "produce", "t", stdin=f"{number}\n")
        users.assert_fails(f"holder{number}", "token", "renew", token, why="DELEGATION_TOKEN_REQUEST_NOT_ALLOWED")
        users.run("alice", "token", "expire", token)
    for node in cluster.nodes:
        node.stop()


@pytest.mark.cluster(size=3)
def test_a_controller_removes_no_token_by_a_clock_that_the_others_contradict(cluster, folder):
    addresses = [add_authorizer(node, **PASSWORDS) for node in cluster.nodes]
    for node in cluster.nodes:
        add_tokens(node, **{"delegation.token.expiry.check.interval.ms": 200})
    clocks = {node: spawn_with_clock(node) for node in cluster.nodes}
    for node in cluster.nodes:
        node.await_ready()
    active = cluster.active()
    others = [set_clock for node, set_clock in clocks.items() if node is not active]
    for set_clock in others:
        set_clock(-2 * A_DAY)
    users = Users(folder, addresses[cluster.nodes.index(active)], **PASSWORDS)
    users.create_token("alice", "short", "--hours", 1 / HOUR)
    time.sleep(2)  # the token expires by the active controller's clock
    assert len(json.loads(users.run("admin", "token", "list", "--json"))) == 1
    for set_clock in others:
        set_clock(0)
    wait_until(lambda: users.run("admin", "token", "list", "--json") == "[]\n", "the sweep of expired tokens")


def test_an_envelope_states_whether_its_client_used_a_token(node):
    """The test acts as a broker that forwards the request without checking it."""
    add_authorizer(node, alice="wonder")
    add_tokens(node)
    node.start()
    controller = Client(f"127.0.0.1:{node.controller_port}")
    request = struct.pack(">hhi", CREATE_DELEGATION_TOKEN, 1, 7) + string("inner") + struct.pack(">iq", 0, -1)
    for by_token, wanted in ((b"\0", 0), (b"\1", NOT_ALLOWED)):
        principal = struct.pack(">h", 0) + compact("User") + compact("alice") + by_token + b"\0"
        response = controller.call(ENVELOPE, 0, compact(request) + compact(principal) + compact(b"\x7f\0\0\1") + b"\0")
        inner = Cursor(response.compact())
        assert response.number("h") == 0 and inner.number("i") == 7 and inner.number("h") == wanted, response.data
    controller.close()
    node.stop()


def test_tokens_need_a_secret_key(node, folder):
    users = Users(folder, add_authorizer(node, **PASSWORDS), **PASSWORDS)
    node.start()
    users.assert_fails("alice", "token", "create", why="delegation.token.secret.key")
    users.assert_fails("alice", "token", "list", why="delegation.token.secret.key")
    node.stop()
