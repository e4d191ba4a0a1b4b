# SPDX-License-Identifier: Apache-2.0
"""A partition's leader ends a transaction that no coordinator knows. A coordinator that is still starting is no evidence of that."""
import struct

import pytest

from fault_shim import SHIM, FaultyDisk, preloaded
from left_open import Producer, repeat
from node_metrics import metric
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

    def commit():
        response = producer.client.call(END_TXN, 1, string("a") + struct.pack(">qh?", *owner, True))
        return response.number("i"), response.number("h")
    assert repeat(lambda: commit()[1:]) == (0,)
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
