#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Delegation tokens with `cairn token`: who has one works as its owner, at every node, as long as it is valid."""
import json
import pathlib
import struct
import sys
import time

from cairn_process import Cairn
from clusters import Cluster
from waiting import wait_until
from checks import run_checks
from protection import add_authorizer, add_tokens, cairn_as, client_settings, write_properties
from wire import CREATE_DELEGATION_TOKEN, ENVELOPE, Client, Cursor, compact, string

HOUR = 3600
NOT_ALLOWED = 64


class Holders:
    """`cairn` as admin, alice, bob, and as who holds a token."""

    def __init__(self, folder, at):
        self.folder, self.at = folder, at
        self.files = {name: write_properties(folder / f"{name}.properties",
                                             client_settings("SASL_PLAINTEXT", "PLAIN", None, *login))
                      for name, login in {"admin": (), "alice": ("alice", "wonder"), "bob": ("bob", "builder")}.items()}

    def does(self, who, *words, stdin=None, at=None):
        code, out, err = cairn_as(self.files[who], at or self.at, *words, stdin=stdin)
        assert code == 0, (who, words, out, err)
        return out

    def is_refused(self, who, *words, why, at=None):
        code, out, err = cairn_as(self.files[who], at or self.at, *words)
        assert code != 0 and why in err, (who, words, out, err)

    def get_token(self, who, name, *words):
        """As a person would: what is printed becomes client.properties."""
        self.files[name] = self.folder / f"{name}.properties"
        self.files[name].write_text(self.does(who, "token", "create", *words))
        return self.files[name].read_text().split()[1]


def a_token_is_its_owner_until_it_ends(folder):
    node = Cairn(folder / "one")
    holders = Holders(folder, add_authorizer(node, alice="wonder", bob="builder"))
    add_tokens(node, **{"delegation.token.expiry.check.interval.ms": 500})
    node.start()
    try:
        holders.does("admin", "topic", "create", "t")
        holders.does("admin", "acl", "allow", "--principal", "alice", "--operation", "All", "--topic", "t")
        token = holders.get_token("alice", "holder", "--renewer", "bob")
        holders.does("holder", "produce", "t", stdin="by token\n")
        assert holders.does("holder", "consume", "t", "--from-beginning", "--exit") == "by token\n"
        holders.is_refused("holder", "token", "create", why="DELEGATION_TOKEN_REQUEST_NOT_ALLOWED")
        holders.is_refused("holder", "token", "list", why="DELEGATION_TOKEN_REQUEST_NOT_ALLOWED")
        holders.is_refused("bob", "token", "create", "--owner", "alice", why="DELEGATION_TOKEN_AUTHORIZATION_FAILED")
        holders.does("admin", "acl", "allow", "--principal", "bob", "--operation", "CreateTokens", "--user", "alice")
        given = holders.get_token("bob", "given", "--owner", "alice")
        holders.does("given", "produce", "t", stdin="for another\n")
        holders.does("alice", "token", "expire", given)
        shown, = json.loads(holders.does("bob", "token", "list", "--json"))
        assert shown["id"] == token and shown["owner"] == "User:alice" and shown["renewers"] == ["User:bob"], shown
        assert "hmac" not in shown, "a secret that nobody has asked for"
        holders.does("bob", "token", "renew", token, "--hours", 2)
        shown, = json.loads(holders.does("alice", "token", "list", "--json"))
        assert abs(shown["expires"] / 1000 - time.time() - 2 * HOUR) < 60, shown
        node.stop()
        node.start()
        holders.does("holder", "produce", "t", stdin="after a restart\n")
        holders.does("alice", "token", "expire", token)
        holders.is_refused("holder", "topic", "list", why="invalid credentials")
        assert "token-secret" not in node.log.read_text()

        holders.get_token("alice", "hasty", "--hours", 2 / HOUR)
        holders.does("hasty", "topic", "list")
        time.sleep(2)
        holders.is_refused("hasty", "topic", "list", why="invalid credentials")
        wait_until(lambda: holders.does("admin", "token", "list", "--json") == "[]\n", 10, "the sweep of expired tokens")
        node.stop()
    finally:
        node.kill()


def a_token_is_known_to_all_nodes(folder):
    cluster = Cluster(folder / "three")
    addresses = [add_authorizer(node, alice="wonder", bob="builder") for node in cluster.nodes]
    for node in cluster.nodes:
        add_tokens(node)
    holders = Holders(folder, ",".join(addresses))
    try:
        cluster.start()
        holders.does("admin", "topic", "create", "t")
        holders.does("admin", "acl", "allow", "--principal", "alice", "--operation", "All", "--topic", "t")
        for number, at in enumerate(addresses):  # two of them forward the request
            holders.at = at
            token = holders.get_token("alice", f"holder{number}")
            for other in addresses:
                wait_until(lambda: cairn_as(holders.files[f"holder{number}"], other, "topic", "list")[0] == 0, 5, "the token")
            holders.does(f"holder{number}", "produce", "t", stdin=f"{number}\n")
            holders.is_refused(f"holder{number}", "token", "renew", token, why="DELEGATION_TOKEN_REQUEST_NOT_ALLOWED")
            holders.does("alice", "token", "expire", token)
        for node in cluster.nodes:
            node.stop()
    except AssertionError:
        for node in cluster.nodes:
            sys.stderr.write(f"--- {node.directory.name}\n{node.log_tail(10)}\n")
        raise
    finally:
        cluster.kill()


def who_forwards_a_request_says_how_its_client_logged_in(folder):
    """As a broker does that did not look at it itself."""
    node = Cairn(folder / "forwarded")
    add_authorizer(node, alice="wonder")
    add_tokens(node)
    node.start()
    try:
        controller = Client(f"127.0.0.1:{node.controller_port}")
        request = struct.pack(">hhi", CREATE_DELEGATION_TOKEN, 1, 7) + string("inner") + struct.pack(">iq", 0, -1)
        for by_token, wanted in ((b"\0", 0), (b"\1", NOT_ALLOWED)):
            principal = struct.pack(">h", 0) + compact("User") + compact("alice") + by_token + b"\0"
            answer = controller.call(ENVELOPE, 0, compact(request) + compact(principal) + compact(b"\x7f\0\0\1") + b"\0")
            inner = Cursor(answer.compact())
            assert answer.number("h") == 0 and inner.number("i") == 7 and inner.number("h") == wanted, answer.data
        controller.close()
        node.stop()
    finally:
        node.kill()


def without_a_secret_key_there_are_none(folder):
    node = Cairn(folder / "none")
    holders = Holders(folder, add_authorizer(node, alice="wonder", bob="builder"))
    node.start()
    try:
        holders.is_refused("alice", "token", "create", why="delegation.token.secret.key")
        holders.is_refused("alice", "token", "list", why="delegation.token.secret.key")
        node.stop()
    finally:
        node.kill()


def main():
    run_checks(a_token_is_its_owner_until_it_ends, a_token_is_known_to_all_nodes,
               who_forwards_a_request_says_how_its_client_logged_in, without_a_secret_key_there_are_none)


if __name__ == "__main__":
    main()
