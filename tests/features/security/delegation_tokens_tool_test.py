#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Delegation tokens by Kafka's own tools: what kafka-delegation-tokens prints for cairnd and for a real Kafka must be
the same, refusals too; and its console clients work by a token until that ends."""
import pathlib
import re
import sys

from cairn_process import Cairn, run
from clusters import Cluster
from waiting import wait_until
from checks import run_checks
from kafka_process import TOOLS, Kafka, Toolbox, java
from needs import need_jars
from protection import (ADMIN, PASSWORD, add_authorizer, add_tokens, cairn_as, client_settings,
                        token_settings, write_properties)

PEOPLE = {ADMIN: PASSWORD, "alice": "wonder", "bob": "builder", "carol": "singer"}
OTHERS = {name: password for name, password in PEOPLE.items() if name != ADMIN}
# {0} is the secret of alice's first token, by which she logs in as "token", {1} that of her second.
STEPS = """
alice --create --max-life-time-period -1 --renewer-principal User:bob
alice --create --max-life-time-period 7200000
carol --create --max-life-time-period -1 --owner-principal User:alice
carol --create --max-life-time-period -1 --renewer-principal Group:x
admin --create --max-life-time-period -1 --owner-principal User:carol
alice --describe
alice --describe --owner-principal User:alice
bob --describe --owner-principal User:alice
carol --describe --owner-principal User:alice
carol --describe --owner-principal User:carol
admin --describe --owner-principal User:alice
bob --renew --renew-time-period -1 --hmac {0}
bob --renew --renew-time-period -1 --hmac AAAA
carol --renew --renew-time-period -1 --hmac {0}
carol --expire --expiry-time-period -1 --hmac {0}
bob --renew --renew-time-period -1 --hmac {1}
alice --expire --expiry-time-period 3600000 --hmac {1}
token --describe
token --create --max-life-time-period -1
token --renew --renew-time-period -1 --hmac {0}
token --expire --expiry-time-period -1 --hmac {0}
alice --expire --expiry-time-period -1 --hmac {0}
alice --expire --expiry-time-period 0 --hmac {1}
"""
NORMAL = [(re.compile(pattern), to) for pattern, to in (
    (r"[A-Za-z0-9+/]{86}==", "HMAC"), (r"(?<![\w-])[A-Za-z0-9_-]{22}(?![\w-])", "ID"), (r"20\d\d-\d\d-\d\dT\d\d:\d\d", "DATE"),
    (r"\t+at .*\n", ""), (r"(?m)^(WARN|ERROR|INFO) org.apache.kafka.clients.*\n", ""))]


def write_people(folder):
    return {name: write_properties(folder / name, client_settings("SASL_PLAINTEXT", "PLAIN", None, name, password))
            for name, password in PEOPLE.items()}


def created(text):
    """Id and secret of the token that the tool has printed."""
    return re.search(r"(?m)^(\S{22}) +(\S{86}==) ", text).groups()


def printed(tools, node, folder):
    people, secrets, said = write_people(folder), [], []
    for line in STEPS.strip().splitlines():
        who, *words = line.format(*secrets, *["?"] * (2 - len(secrets))).split()
        if "--describe" in words:  # Kafka's brokers learn of a token a while after it was made
            wait_until(lambda: count_tokens(tools, node, people) == 3, 20, "the tokens' arrival at the broker")
        status, text = tools.run("delegation-tokens", "--bootstrap-server", node.login, "--command-config", people[who], *words)
        if "--create" in words and status == 0 and len(secrets) < 2:
            name, secret = created(text)
            secrets.append(secret)
            people.setdefault("token", write_properties(folder / "token", token_settings("SCRAM-SHA-256", name, secret)))
        for pattern, to in NORMAL:
            text = pattern.sub(to, text)
        said.append((line, [str(status), *sorted(part.strip() for part in text.split("\n"))]))
    return said


def count_tokens(tools, node, people):
    owners = [word for name in PEOPLE for word in ("--owner-principal", f"User:{name}")]
    text = tools("delegation-tokens", "--bootstrap-server", node.login, "--command-config", people[ADMIN], "--describe", *owners)
    return int(re.search(r"Total number of tokens : (\d+)", text)[1])


def the_tool_prints_what_it_prints_for_kafka(folder):
    said = []
    for kind, options in ((Cairn, {}), (Kafka, {"kraft_version": 1})):
        place = folder / kind.__name__
        place.mkdir()
        node, tools = kind(place, **options), Toolbox(place / "tools.log", "errors")
        node.login = add_authorizer(node, **OTHERS)
        add_tokens(node)
        try:
            if kind is Kafka:
                node.format()
            node.start()
            said.append(printed(tools, node, place))
        finally:
            tools.close()
            node.stop()
    differences = [(line, ours, theirs) for (line, ours), (_, theirs) in zip(*said) if ours != theirs]
    for line, ours, theirs in differences:
        print(f"DIFFERS: {line}", "--- Cairn", *ours, "--- Kafka", *theirs, sep="\n")
    assert not differences, f"{len(differences)} of {len(said[0])} steps"


def console_clients_work_by_a_token_until_it_ends(folder):
    """The token is made at one node and used at another."""
    place = folder / "three"
    place.mkdir()
    cluster = Cluster(place)
    addresses = [add_authorizer(node, **OTHERS) for node in cluster.nodes]
    for node in cluster.nodes:
        add_tokens(node)
    people, tools = write_people(place), Toolbox(place / "tools.log", "errors")

    def ask(tool, who, *words, at=addresses[0]):
        return tools(tool, "--bootstrap-server", at, "--command-config", people[who], *words)
    try:
        cluster.start()
        ask("topics", ADMIN, "--create", "--topic", "t")
        ask("acls", ADMIN, "--add", "--allow-principal", "User:alice", "--operation", "All", "--topic", "t", "--group", "*")
        name, secret = created(ask("delegation-tokens", "alice", "--create", "--max-life-time-period", "-1"))
        people["token"] = write_properties(place / "token", token_settings("SCRAM-SHA-512", name, secret))
        for at in addresses[1:]:
            run(*java(TOOLS["console-producer"], "--bootstrap-server", at, "--topic", "t", "--command-config", people["token"]),
                stdin="by token\n")
        read = ask("console-consumer", "token", "--topic", "t", "--from-beginning", "--max-messages", 2, "--timeout-ms", 30000)
        assert read.count("by token") == 2, read
        ask("delegation-tokens", "alice", "--expire", "--expiry-time-period", "-1", "--hmac", secret, at=addresses[2])
        status, text = tools.run("topics", "--bootstrap-server", addresses[0], "--command-config", people["token"], "--list")
        assert status != 0 and "invalid credentials" in text, text
        for node in cluster.nodes:
            assert secret not in node.log.read_text(), "a secret in the log"
            node.stop()
    except AssertionError:
        for node in cluster.nodes:
            sys.stderr.write(f"--- {node.directory.name}\n{node.log_tail(10)}\n")
        raise
    finally:
        tools.close()
        cluster.kill()


def a_token_that_kafka_gave_lets_in_here(folder):
    place = folder / "taken"
    place.mkdir()
    theirs, tools, ours = Kafka(place, kraft_version=1), Toolbox(place / "tools.log"), Cairn(place)
    at, people = add_authorizer(theirs, **OTHERS), write_people(place)
    add_tokens(theirs)
    try:
        theirs.format()
        theirs.start()
        token = created(tools("delegation-tokens", "--bootstrap-server", at, "--command-config", people["alice"], "--create",
                              "--max-life-time-period", "-1"))
        theirs.stop()
        ours.settings = {**theirs.settings, "cairn.http.listener": ""}
        ours.start()
        for mechanism in ("SCRAM-SHA-256", "SCRAM-SHA-512"):
            holder = write_properties(place / "token", token_settings(mechanism, *token))
            code, _, errors = cairn_as(holder, at, "topic", "list")
            assert code == 0, errors
        ours.stop()
    finally:
        tools.close()
        theirs.stop()
        ours.kill()


def main():
    need_jars()
    run_checks(the_tool_prints_what_it_prints_for_kafka, console_clients_work_by_a_token_until_it_ends,
               a_token_that_kafka_gave_lets_in_here)


if __name__ == "__main__":
    main()
