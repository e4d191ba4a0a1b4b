# SPDX-License-Identifier: Apache-2.0
"""`cairn`, called by the name of one of Kafka's tools. Its exit status and standard output must be those of that tool
against Kafka. A part first runs those before it, whose state it needs."""
import contextlib
import json
import re
import subprocess

import pytest

import tool_steps as steps
from cairn_process import CAIRN
from clusters import temporary_kafka, temporary_node
from kafka_process import Toolbox
from tool_steps import LIKE_KAFKA, Recording
from transcripts import kafka_transcript
from waiting import WAIT_SECONDS


def in_order(separator):
    """Kafka's tools print in the order of a hash table."""
    return lambda found: separator.join(sorted(found[0].split(separator)))


KNOWN = [
    # Kafka's tools print deprecation warnings on standard output.
    (re.compile(r"(?m)^(Option|Warning:) --[\w.-]+ is deprecated.*$\n?"), ""),
    # Kafka's console consumer joins a group even without --group.
    (re.compile(r"(?m)^console-consumer-(N|\d+)\b.*$\n?"), ""),
    # A member ID contains the client ID.
    (re.compile(r"console-consumer(-UUID)?|cairn(-UUID)?(?= )"), "CLIENT"),
    # Kafka's tool names each replica's directory; `cairn` does not move replicas between directories.
    (re.compile(r'"log_dirs":\["PATH"\]'), '"log_dirs":["any"]'),
    (re.compile(r"(?<=Configs: )\S+"), in_order(",")),
    (re.compile(r'(?<="partitions":\[\{)"partition":[^]]+(?=\}\])'), in_order("},{")),
]


def more_topics(c):
    c.step("topics", "--create", "--if-not-exists", "--topic", "t1")
    c.step("topics", "--create", "--topic", "by.hand", "--replica-assignment", "1,1,1")
    c.step("topics", "--describe", "--topic", "t1,by.hand")
    c.step("topics", "--describe", "--topics-with-overrides")
    c.step("topics", "--describe", "--under-replicated-partitions")
    c.step("topics", "--describe", "--topic", "missing", "--if-exists")
    c.step("topics", "--list", "--exclude-internal", "--topic", "t.*")
    c.step("topics", "--delete", "--topic", "missing")
    c.step("topics", "--delete", "--topic", "by.hand")
    c.step("topics", "--bogus")
    c.step("topics", "--list", flag=None)
    c.step("topics", "--version")


def more_groups(c):
    of_g2 = ("--group", "g2", "--topic", "t1")
    for to in (("--to-earliest",), ("--to-latest",), ("--to-offset", 1), ("--shift-by", -1), ("--to-current",),
               ("--by-duration", "PT1H"), ("--to-datetime", "2020-01-01T00:00:00.000")):
        c.step("consumer-groups", "--reset-offsets", *of_g2, *to, "--execute")
    c.step("consumer-groups", "--reset-offsets", "--group", "g2", "--topic", "t1:0,1", "--to-latest", "--dry-run", "--export")
    c.step("consumer-groups", "--reset-offsets", "--group", "g2", "--topic", "missing", "--to-latest", "--execute")
    c.step("consumer-groups", "--reset-offsets", "--group", "g2", "--from-file", c.file("plan.csv", "t1,0,1\n"), "--execute")
    for view in ((), ("--members",), ("--state",), ("--offsets", "--verbose"), ("--members", "--verbose")):
        c.step("consumer-groups", "--describe", "--group", "g2", *view)
    c.step("consumer-groups", "--list", "--state")
    c.step("groups", "--list")
    c.step("consumer-groups", "--delete", "--group", "g2", "--group", "nobody")


def the_rest(c):
    # The tools' groups have random names, so their records are in random partitions of __consumer_offsets.
    c.step("get-offsets", "--topic-partitions", "t1:0,:1-2", "--exclude-internal-topics")
    c.step("get-offsets", "--topic", "missing")
    c.step("leader-election", "--election-type", "preferred", "--all-topic-partitions")
    c.step("leader-election", "--election-type", "preferred", "--topic", "t1", "--partition", 0)
    port = [(re.compile(r"(?<=127.0.0.1 )\d+"), "PORT")]
    for command in ("cluster-id", "list-endpoints"):
        c.step("cluster", command, "--bootstrap-server", "{bootstrap}", flag=None, extra=port)
    plan = c.file("plan.json", '{"version":1,"partitions":[{"topic":"t1","partition":0,"replicas":[1]}]}')
    topics = c.file("topics.json", '{"version":1,"topics":[{"topic":"t1"}]}')
    c.step("reassign-partitions", "--list")
    c.step("reassign-partitions", "--generate", "--topics-to-move-json-file", topics, "--broker-list", "1")
    c.step("reassign-partitions", "--execute", "--reassignment-json-file", plan, "--throttle", 1000000)
    c.step("reassign-partitions", "--verify", "--reassignment-json-file", plan)


def features(c):
    epoch = [(re.compile(r"Epoch: \d+"), "Epoch: N")]
    c.step("features", "describe", extra=epoch)
    c.step("features", "describe", "--node-id", 1, extra=epoch)
    c.step("features", "upgrade", "--release-version", "4.4", "--dry-run")
    c.step("features", "upgrade", "--release-version", "9.9")
    c.step("features", "downgrade", "--release-version", "4.4-IV2", "--dry-run")
    c.step("features", "downgrade", "--feature", "   share.version = 1 ", "--dry-run")
    c.step("features", "disable", "--feature", "streams.version")
    c.step("features", "describe", extra=epoch)
    c.step("features", "upgrade", "--release-version", "4.4")
    c.step("features", "describe", extra=epoch)


def credentials(c):
    user = ("--entity-type", "users", "--entity-name", "alice")
    for credential in ("SCRAM-SHA-256=[iterations=8192,password=one]", "SCRAM-SHA-512=[password=two]"):
        c.step("configs", "--alter", *user, "--add-config", credential)
    for wrong in (*(f"iterations={count},password=x" for count in (0, 100, 20000, 2**32 + 4096, "many")), "secret=x"):
        c.step("configs", "--alter", *user, "--add-config", f"SCRAM-SHA-256=[{wrong}]")
    c.step("configs", "--describe", *user, extra=[(re.compile(r"SCRAM-SHA.*"), in_order(", "))])
    c.step("configs", "--alter", *user, "--add-config", "SCRAM-SHA-256=[iterations=-1,password=one]")
    for _ in range(2):
        c.step("configs", "--alter", *user, "--delete-config", "SCRAM-SHA-512")
    c.step("configs", "--describe", *user)


def selections(c):
    c.step("consumer-groups", "--reset-offsets", "--group", "g3", "--topic", "t1", "--to-earliest", "--execute")
    c.step("configs", "--alter", "--entity-type", "groups", "--entity-name", "configured",
           "--add-config", "consumer.session.timeout.ms=50000")
    others = [(re.compile(r"(?m)^.* (CLIENT-N|__consumer_offsets) .*$\n?(^ .*$\n?)*"), "")]
    for kind in ("topics", "groups", "brokers"):
        c.step("configs", "--describe", "--entity-type", kind, extra=others)
    for wanted in (("--state", "stable,EMPTY"), ("--state", "Stable"), ("--state", "asleep"), ("--type", "Classic"), ("--type", "consumer"),
                   ("--type", "modern")):
        c.step("consumer-groups", "--list", *wanted)
    for group, topic in (("nobody", "t1"), ("g3", "t1:7"), ("g3", "missing")):
        c.step("consumer-groups", "--delete-offsets", "--group", group, "--topic", topic)
    for wanted in (("--at-min-isr-partitions",), ("--under-min-isr-partitions",), ("--partition-size-limit-per-response", 2)):
        c.step("topics", "--describe", "--topic", "t.*", *wanted)
    for name, indexes in (("two", (0, 1)), ("twice", (0, 0)), ("absent", (7,)), ("huge", (2**32,)), ("none", ())):
        listed = json.dumps({"partitions": [{"topic": "t1", "partition": index} for index in indexes]})
        c.step("leader-election", "--election-type", "preferred", "--path-to-json-file", c.file(f"{name}.json", listed),
               extra=[(re.compile(r"t1-\d(, t1-\d)+"), in_order(", "))])
    c.step("reassign-partitions", "--cancel", "--reassignment-json-file", c.broker.directory / "plan.json",
           extra=[(re.compile(r"None of the specified partition moves are active\."), "")])  # Kafka ends no line after this
    c.step("cluster", "unregister", "--bootstrap-server", "{bootstrap}", "--id", 9, flag=None)


def numbers(c):
    """The bytes of each text are a small, a middling or a large number."""
    for kind, values in (("Float", "1234 >>>> @@@@ LLLL"), ("Double", "12345678 ?@@@@@@@ ABCDEFGH BBBBBBBB zzzzzzzz")):
        c.step("topics", "--create", "--topic", f"of.{kind}", "--partitions", 1)
        c.step("console-producer", "--topic", f"of.{kind}", stdin=values.replace(" ", "\n") + "\n")
        c.step("console-consumer", "--include", f"of.{kind[0]}.*", "--from-beginning", "--max-messages", len(values.split()),
               "--value-deserializer", f"org.apache.kafka.common.serialization.{kind}Deserializer")


PARTS = (steps.topics, more_topics, steps.configs, steps.quotas, steps.produce_and_consume, steps.groups, more_groups,
         steps.records_and_directories, the_rest, steps.quorum, features, credentials, selections, numbers)


def run_cairn_as(name, *arguments, stdin=None):
    done = subprocess.run([CAIRN, f"kafka-{name}", *arguments], input=stdin or "", text=True, timeout=WAIT_SECONDS, stdout=subprocess.PIPE)
    return done.returncode, done.stdout


@pytest.fixture(scope="module")
def transcript():
    def record():
        with temporary_kafka() as kafka, contextlib.closing(Toolbox(kafka.directory / "tools.log")) as tools:
            return Recording(kafka, tools.run, PARTS, is_kafka=True, extra=KNOWN, order=True).up_to(PARTS[-1])
    return kafka_transcript("kafka_names", record)


@pytest.fixture(scope="module")
def recording():
    with temporary_node(**LIKE_KAFKA) as node:
        yield Recording(node, run_cairn_as, PARTS, is_kafka=False, extra=KNOWN, order=True)


@pytest.mark.promise
@pytest.mark.parametrize("part", PARTS)
def test_cairn_prints_the_same_as_kafkas_tools(transcript, recording, part):
    recording.assert_matches(transcript, part)
