# SPDX-License-Identifier: Apache-2.0
"""Runs `cairn why` and `cairn doctor` against Apache Kafka. They find what its protocol shows, and guess nothing else.
The cases run in this order, because each leaves its problem in the cluster."""
import pytest

from findings import LONG_TIMEOUT, SOON, Member, Operator
from left_open import Producer

pytestmark = [pytest.mark.staged, pytest.mark.with_clients, pytest.mark.seconds(25),
              pytest.mark.kafka(shared=True, offsets_topic_num_partitions=1, transaction_state_log_num_partitions=1)]


@pytest.fixture
def operator(kafka):
    return Operator(kafka.bootstrap, *LONG_TIMEOUT)


def needs_no_action(finding):
    return finding["severity"] == "info"


def member_of(operator, name):
    """A member of the group `name`, which reads the new topic `name`."""
    operator.fill(name)
    return Member(operator.bootstrap, f"{name}-worker", name, name).enter()


def test_a_healthy_cluster_needs_no_action(operator):
    member_of(operator, "healthy").commit_at(10)
    result = operator.expect_none("", SOON, needs_no_action)
    assert len(result["unavailable"]) == 1 and "Apache Kafka" in result["unavailable"][0], result
    for subject in ("group healthy", "topic healthy", "partition healthy-0", "broker 1"):
        operator.expect_none(subject, SOON, needs_no_action)


def test_a_group_with_lag_and_no_members_is_found(operator):
    member_of(operator, "abandoned").commit_at(3).exit()
    finding = operator.expect("group abandoned", "group_without_members", "no members", options=SOON)
    assert "7 records" in finding["summary"], finding
    for subject in ("topic abandoned", ""):
        operator.expect(subject, "group_without_members", options=SOON)


def test_the_cause_is_unknown_where_only_a_history_has_it(operator):
    member_of(operator, "stuck").commit_at(2)
    finding = operator.await_diagnosis("group stuck", bool, "a finding", (*SOON, "--sample", 5.2))["findings"][0]
    assert finding["cause"].startswith("unknown") and "stuck-worker" in finding["cause"] and "8 records" in finding["summary"], finding
    printed = operator.attempt("why", "client", "stuck-worker", "--sample", 0)
    assert "Apache Kafka" in printed.stdout + printed.stderr, printed


def test_an_open_transaction_is_found(operator):
    member_of(operator, "blocked").commit_at(10)
    Producer(operator.bootstrap).leave_open("slow-writer", "blocked", timeout_ms=900_000)
    operator.expect("group blocked", "transaction_blocks_readers", "slow-writer", options=SOON)
