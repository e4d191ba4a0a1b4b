# SPDX-License-Identifier: Apache-2.0
"""`cairn doctor` reports a transaction that stays open long after its timeout."""
import pytest

from left_open import Producer
from waiting import wait_until

pytestmark = [pytest.mark.staged, pytest.mark.seconds(50)]


@pytest.mark.cluster(size=3, transaction_state_log_num_partitions=1)
def test_a_transaction_whose_abort_marker_cannot_be_written_is_overdue(cluster, cli):
    """The partition rejects the marker, because it has fewer in-sync replicas than it requires."""
    cli("topic", "create", "__transaction_state", "--assign", "1", "-c", "cleanup.policy=compact", "-c", "min.insync.replicas=1")
    cli("topic", "create", "t", "--assign", "1,2", "-c", "min.insync.replicas=1")
    cluster.nodes[1].stop()
    Producer(cluster.nodes[0].bootstrap).leave_open("pay", "t", timeout_ms=15_000)
    cli("config", "set", "topic", "t", "min.insync.replicas=2")

    def is_overdue():
        return "longer than its timeout of 15 s" in cli.attempt("doctor").stdout
    assert not is_overdue()
    wait_until(is_overdue, "the report of the overdue transaction")
    cluster.nodes[1].start()
    wait_until(lambda: cli.json("transaction", "describe", "pay")[0]["state"] == "CompleteAbort", "the abort")
    assert not is_overdue()
