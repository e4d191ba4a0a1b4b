# SPDX-License-Identifier: Apache-2.0
"""The workloads that Cairn's differences in replication, recovery and administration are most likely to harm."""
import shutil
import signal
import time

import pytest
from confluent_kafka import TopicPartition
from confluent_kafka.admin import AdminClient

from both_servers import (NEVER, SERVERS, NumberProducer, assert_stored, assigned_consumer, client_settings, cluster_of, create, read_until,
                          wait_for_isr)
from cairn_process import start_all
from command_line import Cli
from kafka_process import Kafka
from resizing import new_node
from waiting import WAIT_SECONDS, wait_for_records

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]


def read_all(cluster, topic, last):
    with assigned_consumer(cluster, topic) as consumer:
        return read_until(consumer, [last])


@SERVERS
def test_an_unflushed_topic_is_compacted_and_stays_readable_without_compaction(server):
    """Cairn compacts only flushed records. Missing offsets in an uncompacted log count as corruption, also on a new replica."""
    with cluster_of(server, 3, log_cleaner_backoff_ms=200) as cluster:
        cli = Cli(cluster.bootstrap)
        create(cluster, "t", "1:2", "cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0.01", f"flush.messages={NEVER}")
        producer = NumberProducer(cluster, "t").producer
        for number in range(40):
            producer.produce("t", b"%d" % number, key=b"same" if number % 10 else b"%d" % number)
            producer.flush(WAIT_SECONDS)
            time.sleep(0.05)
        wait_for_records(lambda: len(read_all(cluster, "t", 39)) < 20, "compaction")
        cli("config", "set", "topic", "t", "cleanup.policy=delete")
        cli("cluster", "reassign", "--topic", "t", "--partition", 0, "--replicas", "1,2,3", "--wait")
        assert {0, 10, 20, 30} <= set(read_all(cluster, "t", 39))
        cluster.nodes[0].stop()
        assert {0, 10, 20, 30} <= set(read_all(cluster, "t", 39))


@SERVERS
def test_retention_limits_a_new_replica_whose_cleaner_is_behind(server):
    """Cairn's retention waits for the compaction of what a new replica has copied."""
    slow_cleaner = {"log_cleaner_io_max_bytes_per_second": 2_000_000, "log_cleaner_backoff_ms": 200,
                    "log_retention_check_interval_ms": 500, "log_initial_task_delay_ms": 0}
    with cluster_of(server, 3, **slow_cleaner) as cluster:
        cli = Cli(cluster.bootstrap)
        create(cluster, "t", "1", "cleanup.policy=compact,delete", f"segment.bytes={1 << 20}", f"retention.bytes={2 << 20}")

        def write_and_await_retention(first):
            cli("produce", "t", "-K", ":", stdin="".join(f"{key}:{'x' * 1000}\n" for key in range(first, first + 5000)))
            wait_for_records(lambda: cli.json("topic", "describe", "t")[0]["partitions"][0]["start"] > first, "retention")
        write_and_await_retention(0)
        cli("cluster", "reassign", "--topic", "t", "--partition", 0, "--replicas", 2, "--wait")
        write_and_await_retention(5000)


@SERVERS
def test_a_broker_that_pauses_briefly_keeps_every_record(server):
    """Cairn fences a broker sooner than Kafka, so such pauses move leaders on Cairn only. They also time out quorum elections."""
    with cluster_of(server, 3, min_insync_replicas=2) as cluster:
        create(cluster, "t", "1:2:3")
        with NumberProducer(cluster, "t").sending() as producer:
            for node in cluster.nodes:
                for action in (signal.SIGCONT, signal.SIGSTOP, signal.SIGCONT):
                    node.process.send_signal(action)
                    time.sleep(3)
        assert_stored(cluster, "t", producer.flush())


@SERVERS
def test_partitions_return_when_two_of_three_brokers_do(server):
    """After a crash of the whole cluster, Cairn waits for two eligible replicas. Kafka waits for the last ones of the ISR."""
    with cluster_of(server, 3, min_insync_replicas=2) as cluster:
        create(cluster, "t", "3:2:1")
        producer = NumberProducer(cluster, "t").send(20)
        producer.flush()
        cluster.nodes[2].kill()
        wait_for_isr(cluster, "t", {1, 2})
        producer.send(20).flush()
        cluster.kill()
        start_all(cluster.nodes[:2], 2 * WAIT_SECONDS)
        assert_stored(cluster, "t", producer.send(20).flush())


@SERVERS
def test_the_last_replica_returns_alone(server):
    """The second replica that Cairn could wait for is not eligible, and stays down."""
    with cluster_of(server, 3) as cluster:
        create(cluster, "t", "2:3")
        producer = NumberProducer(cluster, "t").send(20)
        producer.flush()
        cluster.nodes[2].kill()
        wait_for_isr(cluster, "t", {2})
        producer.send(20).flush()
        cluster.nodes[1].kill()
        cluster.nodes[1].start()
        assert_stored(cluster, "t", producer.send(20).flush())


@SERVERS
def test_replicas_that_lost_files_rejoin(server):
    """Cairn protects the records of such a replica, which must not keep it from being replicated again."""
    with cluster_of(server, 3) as cluster:
        producers = [NumberProducer(cluster, topic) for topic in ("no-metadata", "no-directory")]
        for producer in producers:
            create(cluster, producer.topic, "1:2")
            producer.send(20).flush()
        node = cluster.nodes[0]
        node.stop()
        (node.directory / "data/no-metadata-0/partition.metadata").unlink()
        shutil.rmtree(node.directory / "data/no-directory-0")
        node.start()
        for producer in producers:
            producer.send(20).flush()
            wait_for_isr(cluster, producer.topic, {1, 2})
        cluster.nodes[1].stop()
        for producer in producers:
            assert_stored(cluster, producer.topic, producer.send(20).flush())


@SERVERS
@pytest.mark.parametrize("replicated", [0, 20])
def test_a_partition_gets_a_leader_after_its_only_eligible_replica_lost_its_disk(server, replicated):
    """Kafka elects the empty replica. Cairn waits for the other one, which must then lead without an operator."""
    with cluster_of(server, 1) as cluster:
        leader, follower = new_node(cluster), new_node(cluster)
        start_all([leader, follower])
        if not replicated:
            follower.stop()
        create(cluster, "t", "2:3", "min.insync.replicas=1")
        kept = NumberProducer(cluster, "t").send(replicated).flush()
        if replicated:
            follower.stop()
        wait_for_isr(cluster, "t", {2})
        leader.kill()
        shutil.rmtree(leader.directory / "data")
        if server is Kafka:
            leader.format("--no-initial-controllers")
        leader.start()
        follower.start()
        wait_for_isr(cluster, "t", {2, 3})
        added = NumberProducer(cluster, "t").send(5).flush()
        assert_stored(cluster, "t", added if server is Kafka else kept + added)


@SERVERS
def test_records_are_deleted_while_too_few_replicas_are_in_sync(server):
    """Cairn's response waits for the fenced replica, but the leader must not."""
    with cluster_of(server, 3) as cluster:
        create(cluster, "t", "1:2", "min.insync.replicas=2")
        numbers = NumberProducer(cluster, "t").send(20).flush()
        cluster.nodes[1].stop()
        wait_for_isr(cluster, "t", {1})
        admin = AdminClient(client_settings(cluster, {}))
        [deletion] = admin.delete_records([TopicPartition("t", 0, 10)], operation_timeout=3, request_timeout=8).values()
        print(deletion.exception())
        assert_stored(cluster, "t", numbers[10:])


@SERVERS
def test_a_throttled_move_of_large_batches_completes_while_producers_write(server):
    """Each batch is larger than one second of the throttle, and Cairn allows no initial burst."""
    with cluster_of(server, 3) as cluster:
        create(cluster, "t", "1:2")
        producer = NumberProducer(cluster, "t", size=900_000).send(8)
        producer.flush()
        producer.size, began = 0, time.monotonic()
        with producer.sending():
            Cli(cluster.bootstrap)("cluster", "reassign", "--topic", "t", "--partition", 0, "--replicas", "3,2",
                                   "--throttle", "400kb", "--wait")
        print(f"{time.monotonic() - began:.1f} s, where the throttle needs 18 s")
        assert_stored(cluster, "t", producer.flush())
