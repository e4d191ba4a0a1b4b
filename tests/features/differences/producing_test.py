# SPDX-License-Identifier: Apache-2.0
"""The workloads that Cairn's differences in producing and in transactions are most likely to harm."""
import signal
import time

import pytest
from confluent_kafka import KafkaException

from both_servers import SERVERS, NumberProducer, assert_stored, assigned_consumer, cluster_of, create, read_until, wait_for_isr
from command_line import Cli
from waiting import WAIT_SECONDS

pytestmark = [pytest.mark.long, pytest.mark.seconds(500)]
TRANSACTION_STATE = "__transaction_state"


@SERVERS
def test_pipelined_batches_are_stored_once_after_errors(server):
    """A repeated error must end with its cause, and a fatal error of one batch must not spread to the next."""
    with cluster_of(server, 3) as cluster:
        create(cluster, "t", "1:2", "min.insync.replicas=2", "max.message.bytes=2000")
        with NumberProducer(cluster, "t", batch_num_messages=1).sending() as producer:
            time.sleep(1)
            cluster.nodes[1].stop()
            time.sleep(3)
            cluster.nodes[1].start()
            wait_for_isr(cluster, "t", {1, 2})
        producer.flush()
        failures = []
        producer.producer.produce("t", b"x" * 3000, partition=0, on_delivery=lambda error, _: failures.append(error.name()))
        assert_stored(cluster, "t", producer.send(50).flush())
        assert failures == ["MSG_SIZE_TOO_LARGE"]


@SERVERS
def test_a_producer_whose_state_expired_continues_at_a_new_leader(server):
    """Its first write there looks like a sequence gap, and no missing batch will arrive."""
    with cluster_of(server, 3, producer_id_expiration_ms=1000, producer_id_expiration_check_interval_ms=200) as cluster:
        create(cluster, "t", "1:2:3")
        producer = NumberProducer(cluster, "t").send(10)
        producer.flush()
        time.sleep(3)
        cluster.nodes[0].stop()
        wait_for_isr(cluster, "t", {2, 3})
        assert_stored(cluster, "t", producer.send(10).flush(WAIT_SECONDS))


@SERVERS
def test_batches_that_expand_greatly_are_recompressed(server):
    """Cairn limits the decompressed size of such a batch to 64 MiB or max.message.bytes."""
    with cluster_of(server, 1) as cluster:
        for topic, megabytes, settings in (("default", 50, ()), ("raised", 100, ("max.message.bytes=120000000",))):
            create(cluster, topic, "1", "compression.type=lz4" if settings else "compression.type=gzip", *settings)
            producer = NumberProducer(cluster, topic, size=1_000_000, compression_type="zstd", linger_ms=2000,
                                      batch_size=200_000_000, message_max_bytes=200_000_000)
            assert_stored(cluster, topic, producer.send(megabytes).flush(), receive_message_max_bytes=300_000_000)


def transactional(cluster, topic, **settings):
    producer = NumberProducer(cluster, topic, transactional_id="tx", **settings)
    producer.producer.init_transactions(WAIT_SECONDS)
    return producer


def commit(producer, count):
    producer.producer.begin_transaction()
    producer.send(count)
    producer.producer.commit_transaction(WAIT_SECONDS)


@SERVERS
def test_a_commit_survives_the_outages_of_its_partition_and_its_coordinator(server):
    """The partition's leader cannot tell this transaction from a hanging one. The next transaction waits for the marker."""
    with cluster_of(server, 3, transaction_max_timeout_ms=8000, transaction_state_log_min_isr=1) as cluster:
        create(cluster, TRANSACTION_STATE, "3", "cleanup.policy=compact")
        create(cluster, "t", "2")
        producer = transactional(cluster, "t", transaction_timeout_ms=8000)
        commit(producer, 5)
        producer.producer.begin_transaction()
        producer.send(5).flush()
        cluster.nodes[1].kill()
        producer.producer.commit_transaction(8)
        cluster.nodes[2].kill()
        cluster.nodes[1].start()
        wait_for_isr(cluster, "t", {2})
        time.sleep(25)  # the timeout, an equal grace period, and a check
        cluster.nodes[2].start()
        assert_stored(cluster, "t", producer.flush())
        successor = transactional(cluster, "t", transaction_timeout_ms=8000)
        successor.sent = producer.sent
        for _ in range(50):
            commit(successor, 2)
        assert_stored(cluster, "t", successor.flush())


@SERVERS
def test_a_transaction_that_timed_out_stays_invisible_and_its_successor_commits(server):
    with cluster_of(server, 1, transaction_abort_timed_out_transaction_cleanup_interval_ms=200) as cluster:
        create(cluster, "t", "1")
        slow = transactional(cluster, "t", transaction_timeout_ms=2000)
        slow.producer.begin_transaction()
        slow.send(20).flush()
        time.sleep(4)
        with pytest.raises(KafkaException) as failure:
            slow.producer.commit_transaction(WAIT_SECONDS)
        print(failure.value.args[0].name())
        successor = transactional(cluster, "t")
        commit(successor, 30)
        assert_stored(cluster, "t", successor.flush())


@SERVERS
def test_a_fenced_producer_is_rejected_while_a_follower_of_the_coordinator_is_stalled(server):
    """The coordinator confirms its leadership with its followers before it rejects a request."""
    with cluster_of(server, 3, transaction_state_log_min_isr=1, replica_lag_time_max_ms=10_000) as cluster:
        create(cluster, TRANSACTION_STATE, "1:2", "cleanup.policy=compact")
        create(cluster, "t", "1")
        zombie = transactional(cluster, "t")
        zombie.producer.begin_transaction()
        zombie.send(20).flush()
        successor = transactional(cluster, "t")
        cluster.nodes[1].process.send_signal(signal.SIGSTOP)
        began = time.monotonic()
        with pytest.raises(KafkaException) as failure:
            zombie.producer.commit_transaction(WAIT_SECONDS)
        print(f"rejected after {time.monotonic() - began:.1f} s")
        assert failure.value.args[0].fatal()
        cluster.nodes[1].process.send_signal(signal.SIGCONT)
        commit(successor, 30)
        assert_stored(cluster, "t", successor.flush())


@SERVERS
def test_a_rolling_restart_repeats_and_skips_nothing(server):
    """A broker that is ready before its logs are loaded must not make a consumer reset its position."""
    with cluster_of(server, 3) as cluster:
        Cli(cluster.bootstrap)("topic", "create", "t", "--partitions", 30, "--config", "min.insync.replicas=2")
        with assigned_consumer(cluster, "t", 30, auto_offset_reset="error") as consumer:
            with NumberProducer(cluster, "t", partitions=30).sending(0.002) as producer:
                for node, end in zip(cluster.nodes, ("stop", "kill", "stop"), strict=True):
                    time.sleep(2)
                    getattr(node, end)()
                    node.start()
                    wait_for_isr(cluster, "t", {1, 2, 3})
            numbers = producer.flush()
            assert sorted(read_until(consumer, numbers)) == numbers
