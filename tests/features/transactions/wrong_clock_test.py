# SPDX-License-Identifier: Apache-2.0
"""A coordinator's wrong wall clock does not change when a transaction times out, or is reported as overdue."""
import pytest

from left_open import Producer
from waiting import wait_until
from wrong_clocks import A_DAY, A_MONTH, start_with_clock

pytestmark = pytest.mark.cluster(start=False, transaction_state_log_replication_factor=1, transaction_state_log_min_isr=1,
                                 transaction_state_log_num_partitions=1)


def described(cli):
    return cli.json("transaction", "describe", "pay")[0]


def test_a_transaction_that_began_in_the_future_times_out(node, cli):
    start_with_clock(node, A_MONTH)
    cli("topic", "create", "t")
    Producer(node.bootstrap).leave_open("pay", "t", timeout_ms=10_000)
    node.stop()
    node.start()
    wait_until(lambda: described(cli)["state"] == "CompleteAbort", "the timeout")


def test_a_young_transaction_is_not_overdue_if_its_coordinator_is_behind(node, cli):
    start_with_clock(node, -1800)
    cli("topic", "create", "t")
    Producer(node.bootstrap).leave_open("pay", "t")
    assert cli.json("transaction", "find-hanging") == []
    cli("cluster", "health")


@pytest.mark.cluster(size=3, transaction_state_log_replication_factor=3)
def test_a_coordinator_that_is_ahead_does_not_abort_a_young_transaction(cluster, cli):
    cluster.start()
    cli("topic", "create", "t")
    cli.attempt("transaction", "describe", "pay")  # creates __transaction_state

    def log():
        return cli.json("topic", "describe", "__transaction_state")[0]["partitions"][0]
    first, wrong, _ = (cluster.nodes[id_ - 1] for id_ in log()["replicas"])
    wrong.stop()
    start_with_clock(wrong, A_DAY)
    wait_until(lambda: len(log()["isr"]) == 3, "a full ISR")
    producer = Producer(first.bootstrap)
    producer.add("pay", producer.own("pay"), "t", 0)
    first.stop()
    wait_until(lambda: described(cli)["coordinator"] == cluster.id_of(wrong), "the new coordinator")
    assert described(cli)["state"] == "Ongoing"
