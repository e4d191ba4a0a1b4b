#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""`cairn transaction` and `cairn cluster health` on transactions that were left open: who holds up consumers of committed
records is named, and what ends it lets them go on."""
import json
import pathlib
import subprocess
import sys

from cairn_process import CAIRN
from clusters import temporary_node
from waiting import wait_until
from left_open import Producer
from wire import record_batch

FORGOTTEN = 4711  # a producer id that no coordinator has given out


class Command:
    def __init__(self, bootstrap):
        self.bootstrap = bootstrap

    def __call__(self, *arguments, code=0):
        """What it prints, standard error after standard output."""
        done = subprocess.run([CAIRN, "-b", self.bootstrap, *map(str, arguments)], text=True, capture_output=True, timeout=60)
        said = done.stdout + done.stderr
        assert done.returncode == code, f"{arguments} ended with {done.returncode}:\n{said}"
        return said

    def json(self, *arguments, code=0):
        return json.loads(self(*arguments, "--json", code=code))

    def committed(self, topic):
        return self("consume", topic, "--isolation", "committed", "--exit").split()


def has(text, *pieces):
    for piece in pieces:
        assert str(piece) in text, f"no {piece!r} in\n{text}"


def transaction_of_an_id(command, producer):
    """Its coordinator knows it and would end it: health waits, and an abort by id ends it now."""
    assert command.json("transaction", "list") == []  # and no error before anybody had a transaction
    id_, epoch, offset = producer.leave_open("pay", "orders")
    listed, = command.json("transaction", "list")
    assert listed == {"transactional_id": "pay", "state": "Ongoing", "producer_id": id_, "coordinator": 1}, listed
    described, = command.json("transaction", "describe", "pay")
    assert described["partitions"] == [{"topic": "orders", "partition": 0}], described
    assert (described["producer_epoch"], described["timeout_ms"]) == (epoch, 60000), described
    has(command("transaction", "describe", "pay"), "open since")
    assert command.json("transaction", "list", "--open-for", 3600) == []
    assert command.json("transaction", "list", "--match", "pa") == []
    assert len(command.json("transaction", "list", "--match", "p.*")) == 1
    has(command("transaction", "describe", "nobody", code=1), "TRANSACTIONAL_ID_NOT_FOUND")
    has(command("cluster", "health"), "healthy")
    assert command.json("transaction", "find-hanging") == []
    place = ("--topic", "orders", "--partition", 0, "--start-offset", offset)
    has(command("transaction", "abort", *place, code=1), "cairn transaction abort pay")
    has(command("transaction", "abort", "pay", "--dry-run"), "will be aborted", "orders-0", f"Producer {id_} with epoch {epoch}")
    assert command.committed("orders") == []
    has(command("transaction", "abort", "pay"), "will be fenced", "aborted the transaction of 'pay'")
    has(command("transaction", "abort", "pay"), "nothing to do")
    assert command.json("transaction", "describe", "pay")[0]["state"] == "Empty"
    assert command.json("transaction", "list", "--open-for", 0) == []


def transaction_of_nobody(command, producer):
    """No coordinator knows it: health names it, and an abort by its place ends it."""
    offset = producer.leave_hanging(FORGOTTEN, "orders")
    producer.client.produce("orders", 0, record_batch([b"after"]))
    assert "after" not in command.committed("orders")
    said = command("cluster", "health", code=1)
    has(said, "orders-0", f"offset {offset}", f"producer {FORGOTTEN}", "UTC",
        f"cairn transaction abort --topic orders --partition 0 --start-offset {offset}")
    problem, = command.json("cluster", "health", code=1)["problems"]
    assert (problem["kind"], problem["producer_id"], problem["transactional_id"]) == ("stuck_transaction", FORGOTTEN, None)
    found, = command.json("transaction", "find-hanging")
    assert (found["topic"], found["partition"], found["start_offset"], found["producer_id"]) == ("orders", 0, offset, FORGOTTEN)
    assert command.json("transaction", "find-hanging", "--topic", "others") == []
    has(command("transaction", "abort", "--topic", "orders", "--partition", 0, "--start-offset", offset + 1, code=1),
        f"open transactions begin at {offset}")
    has(command("transaction", "abort", "--topic", "orders", "--partition", 0, "--start-offset", offset),
        f"producer {FORGOTTEN}", "will be aborted", "aborted the transaction")
    has(command("cluster", "health"), "healthy")
    assert command.committed("orders") == ["after"]


def wrong_lines(command):
    has(command("transaction", "abort", code=2), "--start-offset")
    has(command("transaction", "abort", "pay", "--topic", "orders", code=2), "--start-offset")
    has(command("transaction", "abort", "--topic", "nowhere", "--partition", 0, "--start-offset", 0, code=1),
        "UNKNOWN_TOPIC_OR_PARTITION")
    has(command("transaction", "list", "--match", "(", code=1), "INVALID_REGULAR_EXPRESSION")


def transaction_that_has_ended(command):
    """Its coordinator still knows when it began."""
    command("topic", "create", "done", "--partitions", 1)
    subprocess.run([CAIRN, "-b", command.bootstrap, "produce", "done", "--transactional-id", "ended"], input=b"one\n",
                   check=True, timeout=60)
    wait_until(lambda: "CompleteCommit" in command("transaction", "describe", "ended"), 20, "its markers")
    said = command("transaction", "describe", "ended")
    has(said, "last transaction began at")
    assert "open since" not in said, said


def main():
    settings = {"transaction.partition.verification.enable": "false", "transaction.state.log.replication.factor": 1,
                "transaction.state.log.min.isr": 1}
    with temporary_node(**settings) as node:
        command, producer = Command(node.bootstrap), Producer(node.bootstrap)
        for topic in ("orders", "others"):
            command("topic", "create", topic, "--partitions", 1)
        transaction_of_an_id(command, producer)
        transaction_of_nobody(command, producer)
        transaction_that_has_ended(command)
        wrong_lines(command)
    print("transactions that were left open are named, and ended")


if __name__ == "__main__":
    main()
