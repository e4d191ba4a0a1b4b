#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The same rules in a real node and in Kafka's own authorizer class: each user, from each address, may do the same with each
topic. The rules are random, and always the same."""
import itertools
import pathlib
import random
import sys

HERE = pathlib.Path(__file__).resolve().parent
from cairn_process import Cairn, run
from checks import run_checks
from kafka_process import java
from needs import need_jars
from protection import add_authorizer, running
from wire import CREATE_ACLS, METADATA, Client, array, string

TOPIC, GROUP, LITERAL, PREFIXED, DENY, ALLOW, ALL, DESCRIBE = 2, 3, 3, 4, 2, 3, 2, 8
OPERATIONS = (3, 4, 5, 6, 7, DESCRIBE, 10, 11)  # of topics
USERS, HOSTS = ("ann", "anna", "bob", "eve"), ("127.0.0.1", "127.0.0.2", "127.0.1.1")
TOPICS = ["".join(letters) for size in (1, 2, 3) for letters in itertools.product("abc", repeat=size)]


def draw_rule(draw):
    pattern = draw.choice((LITERAL, PREFIXED))
    name = "*" if pattern == LITERAL and draw.random() < 0.04 else draw.choice(TOPICS)
    principal = draw.choice([f"User:{user}" for user in (*USERS, "*")] + ["Group:bob"])
    host = draw.choice(("*", "*", *HOSTS, "127.0.0.0/24", "127.0.0.2/31"))
    return (draw.choice((TOPIC,) * 9 + (GROUP,)), name, pattern, principal, host, draw.choice((ALL, *OPERATIONS)),
            DENY if draw.random() < 0.2 else ALLOW)


def create_rules(client, rules):
    each = [bytes([kind]) + string(name) + bytes([pattern]) + string(principal) + string(host) + bytes([operation, permission])
            for kind, name, pattern, principal, host, operation, permission in rules]
    answer = client.call(CREATE_ACLS, 1, array(each))
    answer.take(8)
    assert all((answer.number("h"), answer.string())[0] == 0 for _ in rules)


def operations_by_topic(client):
    """A bit for each that is allowed, by Metadata 8; none where the topic may not be described."""
    answer = client.call(METADATA, 8, array([string(topic) for topic in TOPICS]) + b"\0\0\1")
    answer.take(12), answer.string(), answer.take(4), answer.string(), answer.string(), answer.take(4)
    found = {}
    for _ in range(answer.number("i")):
        code, name, _ = answer.number("h"), answer.string(), answer.take(1)
        for _ in range(answer.number("i")):
            answer.take(14), [answer.take(4 * answer.number("i")) for _ in range(3)]
        bits = answer.number("i")
        assert code in (0, 29), (name, code)
        found[name] = 0 if code else bits
    return found


def cairn_decides_as_kafkas_authorizer_does(folder):
    draw = random.Random(21)
    rules = sorted({draw_rule(draw) for _ in range(400)})  # Kafka's class takes each once
    asked = list(itertools.product(USERS, HOSTS, TOPICS, OPERATIONS))
    lines = [("rule", *rule) for rule in rules] + [("ask", TOPIC, topic, f"User:{user}", host, one) for user, host, topic, one in asked]
    said = run(*java(HERE / "kafka/Authorize.java"), stdin="".join("\t".join(map(str, line)) + "\n" for line in lines)).split()
    theirs = {question for question, answer in zip(asked, said, strict=True) if answer == "1"}
    seen = {question for question in theirs if (*question[:3], DESCRIBE) in theirs}
    node = Cairn(folder)
    address = add_authorizer(node, **dict.fromkeys(USERS, "secret"))
    with running(node):
        admin = Client(node.bootstrap)
        assert all(admin.create_topic(topic) == 0 for topic in TOPICS)
        create_rules(admin, rules)
        bits = {(user, host): operations_by_topic(Client(address, source=host).log_in(user, "secret")) for user in USERS for host in HOSTS}
    ours = {(user, host, topic, one) for user, host, topic, one in asked if bits[user, host][topic] >> one & 1}
    print(f"{len(asked)} questions, {len(seen)} allowed")
    assert len(asked) / 10 < len(seen) < len(asked) * 0.9, "the rules tell too little apart"
    assert ours == seen, (sorted(ours - seen)[:5], sorted(seen - ours)[:5])


if __name__ == "__main__":
    need_jars()
    run_checks(cairn_decides_as_kafkas_authorizer_does)
