# SPDX-License-Identifier: Apache-2.0
"""A partition's leader ends a transaction that no coordinator knows. A coordinator that is still starting is no evidence of that."""
import struct

import pytest

from fault_shim import SHIM, FaultyDisk, preloaded
from left_open import Producer, repeat
from node_metrics import metric
from transaction_wire import Owner
from waiting import wait_for_records, wait_until
from wire import END_TXN, string

LATE = "kafka_server_replicamanager_partitionswithlatetransactionscount"
ENDED = "cairn_hanging_transactions_ended_total"
SHORT_TIMEOUT_MS = 100  # the leader checks this often, and a transaction is late after twice that


def committed(cli):
    return cli("consume", "t", "--from-beginning", "--exit", "--isolation", "committed").split()


@pytest.mark.parametrize("shards", [1, 3])
@pytest.mark.cluster(start=False, transaction_partition_verification_enable="false", transaction_max_timeout_ms=SHORT_TIMEOUT_MS)
def test_a_transaction_that_no_coordinator_knows_is_aborted(node, cli, shards):
    node.settings |= {"cairn.data.shards": shards, "cairn.http.listener": f"127.0.0.1:{node.http_port}"}
    node.start()
    cli("topic", "create", "t")
    producer = Producer(node.bootstrap)
    known, _ = producer.own("idle", SHORT_TIMEOUT_MS)
    for one in (known, 4711):  # the coordinator knows the first producer, but no transaction of it
        producer.leave_hanging(one, "t")
    cli("produce", "t", stdin="later\n")
    wait_until(lambda: metric(node, ENDED) == 2, "the end of both transactions")
    wait_for_records(lambda: committed(cli) == ["later"], "only the record behind the transactions")


@pytest.mark.staged
@pytest.mark.cluster(transaction_partition_verification_enable="false")
def test_a_late_transaction_is_aborted_only_in_partitions_that_its_coordinator_does_not_list(node, cli):
    cli("topic", "create", "t", "--partitions", 2)
    cli("topic", "create", "other")
    producer = Producer(node.bootstrap)
    owner = producer.own("a")
    producer.add("a", owner, "t", 0)
    for topic, partition, value in (("t", 0, b"listed"), ("t", 1, b"unlisted"), ("other", 0, b"unlisted")):
        producer.write("a", owner, topic, partition, [value])
    node.stop()
    node.settings |= {"transaction.max.timeout.ms": SHORT_TIMEOUT_MS, "cairn.http.listener": f"127.0.0.1:{node.http_port}"}
    node.start()
    wait_until(lambda: (metric(node, ENDED), metric(node, LATE)) == (2, 1), "the end in the unlisted partitions")
    end_with_version_1(Producer(node.bootstrap), owner, commits=True)
    wait_for_records(lambda: committed(cli) == ["listed"], "only the record of the listed partition")


def end_with_version_1(producer, owner, commits):
    def end():
        response = producer.client.call(END_TXN, 1, string("a") + struct.pack(">qh?", *owner, commits))
        return response.number("i"), response.number("h")
    assert repeat(lambda: end()[1:]) == (0,)


def lose_last_marker(node, cli):
    """Leaves only the first batch in the partition."""
    cli("produce", "t", stdin="later\n")
    wait_for_records(lambda: "later" in committed(cli), "the marker")
    node.stop()
    segment, = (node.directory / "data/t-0").glob("*.log")
    content = segment.read_bytes()
    segment.write_bytes(content[:12 + int.from_bytes(content[8:12])])
    for index in segment.parent.glob("*.txnindex"):
        index.unlink()
    node.start()


def end_hanging(node, cli, ender):
    if ender == "command":
        wait_until(lambda: cli.attempt("transaction", "abort", "--topic", "t", "--partition", 0, "--start-offset", 0).returncode == 0,
                   "the end of the transaction")
    else:
        node.stop()
        node.settings["transaction.max.timeout.ms"] = SHORT_TIMEOUT_MS
        node.start()
    cli("produce", "t", stdin="last\n")
    return wait_for_records(lambda: "last" in (values := committed(cli)) and values, "the record behind the transaction")


@pytest.mark.parametrize("ender", ["command", "leader"])
def test_a_commit_of_transaction_version_2_survives_the_loss_of_its_marker(node, cli, ender):
    cli("topic", "create", "t")
    owner = Owner(node.bootstrap, "a")
    assert owner.write("t", b"committed")[0] == 0
    assert owner.end(commits=True) == 0
    wait_until(lambda: "CompleteCommit" in cli("transaction", "list"), "the commit")
    lose_last_marker(node, cli)
    assert end_hanging(node, cli, ender) == ["committed", "last"]


@pytest.mark.parametrize("ender", ["command", "leader"])
def test_a_commit_of_an_older_clients_next_session_does_not_decide_a_hanging_transaction(node, cli, ender):
    cli("topic", "create", "t")
    cli("topic", "create", "other")
    producer = Producer(node.bootstrap)
    for topic, commits in (("t", False), ("other", True)):
        owner = producer.own("a")
        producer.add("a", owner, topic, 0)
        producer.write("a", owner, topic, 0, [b"value"])
        end_with_version_1(producer, owner, commits)
    wait_until(lambda: "CompleteCommit" in cli("transaction", "list"), "the second transaction's end")
    lose_last_marker(node, cli)
    assert end_hanging(node, cli, ender) == ["last"]


@pytest.mark.cluster(size=3, start=False)
def test_a_commit_survives_a_long_outage_and_a_slow_start_of_its_coordinator(cluster, cli, folder):
    leader, _, coordinator = cluster.nodes
    disk = FaultyDisk(SHIM, folder / "disk")
    coordinator.settings |= {"metadata.log.dir": coordinator.settings["log.dirs"], "log.dirs": disk.root}
    cluster.start()
    cli("topic", "create", "t", "--assign", 1)
    cli("topic", "create", "__transaction_state", "--assign", 3, "--config", "cleanup.policy=compact")
    producer = Producer(coordinator.bootstrap)
    owner = producer.own("a")
    producer.add("a", owner, "t", 0)
    Producer(leader.bootstrap).write("a", owner, "t", 0, [b"committed"])
    leader.stop()
    end_with_version_1(producer, owner, commits=True)
    coordinator.kill()

    leader.settings["transaction.max.timeout.ms"] = SHORT_TIMEOUT_MS
    leader.start()
    wait_until(lambda: metric(leader, LATE) == 1, "a late transaction")
    disk.set(read_delay_us=300_000)  # the broker may be elected before it has recovered the log
    coordinator.start(environment=preloaded(disk))
    wait_until(lambda: metric(leader, LATE) == 0, "the end of the transaction")
    disk.heal()
    assert metric(leader, ENDED) == 0
    wait_for_records(lambda: committed(cli) == ["committed"], "the committed record")
