# SPDX-License-Identifier: Apache-2.0
"""A node and Kafka's StandardAuthorizer make the same decisions from the same ACLs, for each user, address and topic. The ACLs
are random, with a fixed seed."""
import itertools
import random

import pytest

from cairn_process import ROOT, run
from kafka_process import java
from needs import need_jars
from protection import add_authorizer
from transcripts import assert_same_as_kafka, kafka_transcript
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
    response = client.call(CREATE_ACLS, 1, array(each))
    response.take(8)
    assert all((response.number("h"), response.string())[0] == 0 for _ in rules)


def operations_by_topic(client):
    """One bit per allowed operation, from Metadata 8. No bit is set if the user may not describe the topic."""
    response = client.call(METADATA, 8, array([string(topic) for topic in TOPICS]) + b"\0\0\1")
    response.take(12), response.string(), response.take(4), response.string(), response.string(), response.take(4)
    found = {}
    for _ in range(response.number("i")):
        code, name, _ = response.number("h"), response.string(), response.take(1)
        for _ in range(response.number("i")):
            response.take(14), [response.take(4 * response.number("i")) for _ in range(3)]
        bits = response.number("i")
        assert code in (0, 29), (name, code)
        found[name] = 0 if code else bits
    return found


def decisions_of_kafka(rules):
    """operations_by_topic() for each user and host."""
    need_jars()
    requests = list(itertools.product(USERS, HOSTS, TOPICS, OPERATIONS))
    lines = [("rule", *rule) for rule in rules] + [("ask", TOPIC, topic, f"User:{user}", host, one) for user, host, topic, one in requests]
    printed = run(*java(ROOT / "tests/clients/kafka/Authorize.java"), stdin="".join("\t".join(map(str, line)) + "\n" for line in lines))
    allowed = {request for request, decision in zip(requests, printed.split(), strict=True) if decision == "1"}

    def bits(*subject):
        return sum(1 << one for one in OPERATIONS if (*subject, one) in allowed) if (*subject, DESCRIBE) in allowed else 0
    return {(user, host): {topic: bits(user, host, topic) for topic in TOPICS} for user in USERS for host in HOSTS}


@pytest.mark.cluster(start=False)
def test_cairn_decides_as_kafkas_authorizer_does(node):
    draw = random.Random(21)
    rules = sorted({draw_rule(draw) for _ in range(400)})  # StandardAuthorizer rejects duplicates
    kafka = kafka_transcript("authorizer", lambda: decisions_of_kafka(rules))
    allowed = sum(bits.bit_count() for topics in kafka.values() for bits in topics.values())
    assert 0.1 < allowed / (len(kafka) * len(TOPICS) * len(OPERATIONS)) < 0.9, "the ACLs allow almost everything or almost nothing"
    address = add_authorizer(node, **dict.fromkeys(USERS, "secret"))
    node.start()
    admin = Client(node.bootstrap)
    assert all(admin.create_topic(topic) == 0 for topic in TOPICS)
    create_rules(admin, rules)
    cairn = {(user, host): operations_by_topic(Client(address, source=host).log_in(user, "secret")) for user in USERS for host in HOSTS}
    assert_same_as_kafka(cairn, kafka)
