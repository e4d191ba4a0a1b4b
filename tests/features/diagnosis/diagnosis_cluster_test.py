# SPDX-License-Identifier: Apache-2.0
"""`cairn why` and `cairn doctor` on three nodes: a healthy cluster has no finding, and each injected cause is the first."""
import time

import pytest

from findings import LONG_TIMEOUT, Operator, repeating
from waiting import WAIT_SECONDS, wait_until

# The long session timeout keeps a stall of a few seconds from fencing a broker.
pytestmark = [pytest.mark.seconds(20),
              pytest.mark.cluster(size=3, offsets_topic_num_partitions=2, transaction_state_log_num_partitions=2,
                                  broker_session_timeout_ms=90_000)]


@pytest.fixture
def operator(cluster):
    return Operator(cluster.bootstrap)


def is_retry_of_a_broker(finding):
    """The brokers have the address of the test's clients, and repeat their own requests until a new coordinator is ready."""
    return finding["code"] == "routine_error" and finding["subject"]["name"].startswith("broker-") and "COORDINATOR" in finding["cause"]


def test_a_healthy_cluster_has_no_finding(cluster, operator):
    operator("topic", "create", "orders", "--partitions", 3)
    # Each command gets a producer ID. One per second or more would be the finding producer_churn.
    with operator.in_background("consume", "orders", "--group", "billing", "--from-beginning"), \
            repeating(lambda: operator("produce", "orders", stdin="order\n" * 20), 1.2):
        wait_until(lambda: "Stable" in operator.attempt("group", "describe", "billing").stdout, "a stable group")
        for subject in ("", "topic orders", "partition orders-1", "group billing", "broker 2", "client 127.0.0.1"):
            operator.expect_none(subject, LONG_TIMEOUT, tolerates=is_retry_of_a_broker)
        for node in cluster.nodes:
            node.stop()
            node.start()
            operator("cluster", "health", "--wait", WAIT_SECONDS)
        # A coordinator that has moved loads its groups after the cluster is healthy.
        wait_until(lambda: operator.diagnose("").get("unavailable") == [], "a complete diagnosis")
        assert operator.expect_none("", LONG_TIMEOUT)["unavailable"] == []


def test_latent_risks_are_found(operator):
    operator("topic", "create", "lonely", "--assign", "1", "--config", "min.insync.replicas=1")
    operator.expect("topic lonely", "single_replica", "replication factor is 1")
    operator("topic", "create", "strict", "--assign", "1,2", "--config", "min.insync.replicas=3")
    operator.expect("topic strict", "min_isr_exceeds_replicas", "min.insync.replicas")
    operator("config", "set", "broker", 2, "leader.replication.throttled.rate=1000")
    operator.expect("broker 2", "throttle_forgotten", "broker 2")
    operator("cluster", "reassign", "--unthrottle")


def test_a_follower_is_throttled(cluster, operator):
    operator("topic", "create", "throttled", "--assign", "1,2,3", "--config", "leader.replication.throttled.replicas=*")
    operator("config", "set", "broker", 1, "leader.replication.throttled.rate=1000")
    cluster.nodes[2].stop()
    operator("produce", "throttled", stdin=("x" * 100_000 + "\n") * 40)
    time.sleep(1.5)  # a follower that was caught up within the last second is not throttled
    cluster.nodes[2].start()
    operator.expect("topic throttled", "follower_throttled", "broker 3", "throttle")
    operator("cluster", "reassign", "--unthrottle")
    operator.expect_cleared("topic throttled", LONG_TIMEOUT)


def test_a_broker_stops(cluster, operator):
    for topic, replicas in (("triple", "1,2,3"), ("pair", "1,3"), ("single", "3"), ("mover", "1,2")):
        operator("topic", "create", topic, "--assign", replicas)
    cluster.nodes[2].stop()
    assert operator.expect("topic triple", "follower_fenced", "broker 3")["since"]
    operator.expect("partition pair-0", "below_min_isr", "min.insync.replicas=2", "broker 3 is fenced")
    operator.expect("topic single", "partition_offline", "only broker 3")
    operator.expect("broker 3", "partition_offline", "only broker 3")
    operator("cluster", "reassign", "--topic", "mover", "--partition", 0, "--replicas", "1,3")
    operator.expect("topic mover", "move_target_fenced", "broker 3")


def test_the_quorum_is_lost(cluster):
    for node in cluster.nodes[1:]:
        node.kill()
    Operator(cluster.nodes[0].bootstrap).expect("", "no_controller")
