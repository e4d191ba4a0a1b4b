# SPDX-License-Identifier: Apache-2.0
"""`cairn transaction` and `cairn cluster health` name the open transactions that block consumers of committed records, and
aborting those transactions unblocks the consumers."""
import pytest

from left_open import Producer
from waiting import wait_for_records
from wire import record_batch

pytestmark = pytest.mark.cluster(transaction_partition_verification_enable="false", cairn_hanging_transactions_end="false",
                                 transaction_state_log_replication_factor=1, transaction_state_log_min_isr=1)
FORGOTTEN = 4711  # a producer ID that no coordinator has issued


def output(cli, *words, code=0):
    """Standard output, followed by standard error."""
    done = cli.attempt(*words)
    assert done.returncode == code, f"{words} exited with {done.returncode}:\n{done.stdout}{done.stderr}"
    return done.stdout + done.stderr


def committed(cli, topic):
    return cli("consume", topic, "--isolation", "committed", "--exit").split()


@pytest.fixture
def producer(node, cli):
    for topic in ("orders", "others"):
        cli("topic", "create", topic, "--partitions", 1)
    return Producer(node.bootstrap)


def has(text, *pieces):
    for piece in pieces:
        assert str(piece) in text, f"no {piece!r} in\n{text}"


def test_an_open_transaction_is_aborted_by_its_id(cli, producer):
    """Its coordinator would end it at its timeout, so the cluster is healthy."""
    assert cli.json("transaction", "list") == []  # no error before the first transaction
    id_, epoch, offset = producer.leave_open("pay", "orders", timeout_ms=600_000)
    listed, = cli.json("transaction", "list")
    assert listed == {"transactional_id": "pay", "state": "Ongoing", "producer_id": id_, "coordinator": 1}, listed
    described, = cli.json("transaction", "describe", "pay")
    assert described["partitions"] == [{"topic": "orders", "partition": 0}], described
    assert (described["producer_epoch"], described["timeout_ms"]) == (epoch, 600_000), described
    has(output(cli, "transaction", "describe", "pay"), "open since")
    assert cli.json("transaction", "list", "--open-for", 3600) == []
    assert cli.json("transaction", "list", "--match", "pa") == []
    assert len(cli.json("transaction", "list", "--match", "p.*")) == 1
    has(output(cli, "transaction", "describe", "nobody", code=1), "TRANSACTIONAL_ID_NOT_FOUND")
    has(output(cli, "cluster", "health"), "healthy")
    assert cli.json("transaction", "find-hanging") == []
    place = ("--topic", "orders", "--partition", 0, "--start-offset", offset)
    has(output(cli, "transaction", "abort", *place, code=1), "cairn transaction abort pay")
    has(output(cli, "transaction", "abort", "pay", "--dry-run"), "will be aborted", "orders-0", f"Producer {id_} with epoch {epoch}")
    assert committed(cli, "orders") == []
    has(output(cli, "consume", "orders", "--isolation", "committed", "--exit"), f"an open transaction hides offsets {offset} to")
    has(output(cli, "transaction", "abort", "pay"), "will be fenced", "aborted the transaction of 'pay'")
    has(output(cli, "transaction", "abort", "pay"), "nothing to do")
    assert cli.json("transaction", "describe", "pay")[0]["state"] == "Empty"
    assert cli.json("transaction", "list", "--open-for", 0) == []


def test_a_hanging_transaction_is_reported_and_aborted_by_its_offset(cli, producer):
    producer.own("other")  # creates the coordinators
    offset = producer.leave_hanging(FORGOTTEN, "orders")
    producer.client.produce("orders", 0, record_batch([b"after"]))
    assert "after" not in committed(cli, "orders")
    printed = output(cli, "cluster", "health", code=1)
    has(printed, "orders-0", f"offset {offset}", f"producer {FORGOTTEN}", "UTC",
        f"cairn transaction abort --topic orders --partition 0 --start-offset {offset}")
    problem, = cli.json("cluster", "health", code=1)["problems"]
    assert (problem["kind"], problem["producer_id"], problem["transactional_id"]) == ("stuck_transaction", FORGOTTEN, None)
    found, = cli.json("transaction", "find-hanging")
    assert (found["topic"], found["partition"], found["start_offset"], found["producer_id"]) == ("orders", 0, offset, FORGOTTEN)
    assert cli.json("transaction", "find-hanging", "--topic", "others") == []
    has(output(cli, "transaction", "abort", "--topic", "orders", "--partition", 0, "--start-offset", offset + 1, code=1),
        f"open transactions begin at {offset}")
    has(output(cli, "transaction", "abort", "--topic", "orders", "--partition", 0, "--start-offset", offset),
        f"producer {FORGOTTEN}", "will be aborted", "aborted the transaction")
    has(output(cli, "cluster", "health"), "healthy")
    assert committed(cli, "orders") == ["after"]


def test_invalid_arguments_are_rejected(cli):
    has(output(cli, "transaction", "abort", code=2), "--start-offset")
    has(output(cli, "transaction", "abort", "pay", "--topic", "orders", code=2), "--start-offset")
    has(output(cli, "transaction", "abort", "--topic", "nowhere", "--partition", 0, "--start-offset", 0, code=1),
        "UNKNOWN_TOPIC_OR_PARTITION")
    has(output(cli, "transaction", "list", "--match", "(", code=1), "INVALID_REGULAR_EXPRESSION")


def test_a_completed_transaction_shows_when_it_began(cli):
    cli("topic", "create", "done", "--partitions", 1)
    cli("produce", "done", "--transactional-id", "ended", stdin="one\n")
    wait_for_records(lambda: "CompleteCommit" in output(cli, "transaction", "describe", "ended"), "its markers")
    printed = output(cli, "transaction", "describe", "ended")
    has(printed, "last transaction began at")
    assert "open since" not in printed, printed
