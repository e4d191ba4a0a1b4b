# SPDX-License-Identifier: Apache-2.0
"""kafka-transactions: Kafka's tool against cairnd, and `cairn` under that name against cairnd and against Kafka, have the exit
status and the standard output of Kafka's tool against Kafka."""
import contextlib
import re
import subprocess

import pytest

from cairn_process import CAIRN
from clusters import temporary_kafka
from kafka_process import Toolbox
from left_open import Producer
from needs import need_jars
from transcripts import assert_same_as_kafka, kafka_transcript
from waiting import WAIT_SECONDS

FORGOTTEN = 4711  # a producer ID that no coordinator has issued
SETTINGS = {"transaction.partition.verification.enable": "false", "transaction.state.log.replication.factor": 1,
            "transaction.state.log.min.isr": 1}
# Arguments -> a text that the output must contain.
QUERIES = {
    "list": "Ongoing",
    "list --duration-filter 3600000": "",
    "list --transactional-id-pattern p.y": "pay",
    "list --transactional-id-pattern p": "",
    "describe --transactional-id pay": "t-0",
    "describe --transactional-id nobody": "",
    "describe-producers --topic t --partition 0": str(FORGOTTEN),
    "describe-producers --topic t --partition 0 --broker-id 1": str(FORGOTTEN),
    "find-hanging --topic t": str(FORGOTTEN),
    "find-hanging --broker-id 1": str(FORGOTTEN),
    "find-hanging --topic t --max-transaction-timeout 90": "",
    **dict.fromkeys(("find-hanging", "abort --topic t --partition 0", "describe", "abort --topic t --partition 0 --start-offset 77",
                     "bogus"), "")}

pytestmark = pytest.mark.cluster(**SETTINGS, cairn_hanging_transactions_end="false")


def normalize(text, producer_id):
    """Producer IDs, times and durations vary, and tables have no defined order."""
    rows = [line.split("\t") for line in text.splitlines()]
    if rows and "ProducerId" in (heading := [cell.strip() for cell in rows[0]]):
        column = heading.index("ProducerId")
        for row in rows:
            row[column] = "PID" if row[column].strip() == str(producer_id) else row[column]
    text = "\n".join("\t".join(row) for row in rows)
    text = re.sub(r"\b\d{13}\b", "TIME", text)
    text = re.sub(r"(?<=TIME)(\s+)\d+(?=\s+t-)", r"\1MS", text)
    text = re.sub(r"(?m)(?<=TIME)(\s+)6\d(?=\s*$)", r"\1HOUR", text)  # the age of the hanging transaction, in minutes
    return sorted(re.sub(r" +", " ", line) for line in text.splitlines())


def outputs_of(broker, tool):
    """{step: (exit status, lines)}. `tool` takes the arguments, and returns the exit status and the standard output."""
    producer, outputs, producer_id = Producer(broker.bootstrap), {}, None
    assert producer.client.create_topic("t") == 0

    def step(arguments, needed="", when=""):
        status, text = tool("--bootstrap-server", broker.bootstrap, *arguments.split())
        assert needed in text, f"{arguments}: no {needed!r} in {text}"
        outputs[when + arguments] = status, normalize(text, producer_id)
        return status

    step("list", "TransactionalId", "before any transaction: ")
    producer_id, _, _ = producer.leave_open("pay", "t", timeout_ms=600_000)
    hanging = producer.leave_hanging(FORGOTTEN, "t")
    for arguments, needed in QUERIES.items():
        step(arguments, needed)
    assert step(f"abort --topic t --partition 0 --start-offset {hanging}") == 0
    assert step("forceTerminateTransaction --transactionalId pay") == 0
    step("find-hanging --topic t", when="after the aborts: ")
    step("list", "Empty", "after the aborts: ")
    return outputs


def outputs_of_kafkas_tool(broker):
    need_jars()
    with contextlib.closing(Toolbox(broker.directory / "tools.log")) as toolbox:
        return outputs_of(broker, lambda *arguments: toolbox.run("transactions", *arguments))


def cairns_tool(*arguments):
    done = subprocess.run([CAIRN, "kafka-transactions", *arguments], text=True, capture_output=True, timeout=WAIT_SECONDS)
    return done.returncode, done.stdout


@pytest.fixture(scope="module")
def expected():
    def record():
        with temporary_kafka(**SETTINGS) as kafka:
            return outputs_of_kafkas_tool(kafka)
    return kafka_transcript("transactions_tool", record)


def test_cairns_tool_against_cairn(node, expected):
    assert_same_as_kafka(outputs_of(node, cairns_tool), expected)


@pytest.mark.with_clients
def test_kafkas_tool_against_cairn(node, expected):
    assert_same_as_kafka(outputs_of_kafkas_tool(node), expected)


@pytest.mark.with_clients
@pytest.mark.kafka(**SETTINGS)
def test_cairns_tool_against_kafka(kafka, expected):
    assert_same_as_kafka(outputs_of(kafka.nodes[0], cairns_tool), expected)
