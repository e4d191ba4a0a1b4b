#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs `cairn why` and `cairn doctor` against Apache Kafka. They find what its protocol shows, and guess nothing else."""
import contextlib
import pathlib
import sys

from findings import SOON, Cases, Member, Operator
from clusters import temporary_kafka
from needs import need_jars
from left_open import Producer


@contextlib.contextmanager
def one_kafka():
    with temporary_kafka(offsets_topic_num_partitions=1, transaction_state_log_num_partitions=1) as node:
        yield Operator(node.bootstrap, "--timeout", 60)


def member_of(operator, name):
    """A member of the group `name`, which reads the new topic `name`."""
    operator.fill(name)
    return Member(operator.bootstrap, f"{name}-worker", name, name).enter()


def a_healthy_cluster_needs_no_action(operator):
    member_of(operator, "healthy").commit_at(10)
    result = operator.await_diagnosis("", lambda findings: all(one["severity"] == "info" for one in findings), "no problem", SOON)
    assert len(result["unavailable"]) == 1 and "Apache Kafka" in result["unavailable"][0], result
    for subject in ("group healthy", "topic healthy", "partition healthy-0", "broker 1"):
        result = operator.diagnose(subject, *SOON)
        assert all(one["severity"] == "info" for one in result["findings"]), (subject, result)


def a_group_with_lag_and_no_members_is_found(operator):
    member_of(operator, "abandoned").commit_at(3).exit()
    finding = operator.expect("group abandoned", "group_without_members", "no members", options=SOON)
    assert "7 records" in finding["summary"], finding
    for subject in ("topic abandoned", ""):
        operator.expect(subject, "group_without_members", options=SOON)


def the_cause_is_unknown_where_only_a_history_has_it(operator):
    member_of(operator, "stuck").commit_at(2)
    finding = operator.await_diagnosis("group stuck", bool, "a finding", (*SOON, "--sample", 5.2))["findings"][0]
    assert finding["cause"].startswith("unknown") and "stuck-worker" in finding["cause"] and "8 records" in finding["summary"], finding
    printed = operator.attempt("why", "client", "stuck-worker", "--sample", 0)
    assert "Apache Kafka" in printed.stdout + printed.stderr, printed


def an_open_transaction_is_found(operator):
    member_of(operator, "blocked").commit_at(10)
    Producer(operator.bootstrap).leave_open("slow-writer", "blocked")
    operator.expect("group blocked", "transaction_blocks_readers", "slow-writer", options=SOON)


def main():
    need_jars()
    cases = Cases()
    # In this order: each case leaves its problem in the cluster.
    cases.run(one_kafka, a_healthy_cluster_needs_no_action, a_group_with_lag_and_no_members_is_found,
              the_cause_is_unknown_where_only_a_history_has_it, an_open_transaction_is_found)
    cases.finish()


if __name__ == "__main__":
    main()
