# SPDX-License-Identifier: Apache-2.0
"""Where Cairn delays a response that Kafka sends at once, other work must not wait. With -s, the tests print their figures."""
import contextlib
import time

import pytest
from confluent_kafka import OFFSET_STORED, KafkaException, Producer, TopicPartition

from both_servers import SERVERS, NumberProducer, assert_stored, assigned_consumer, cluster_of, create, read_until, wait_for_isr
from kafka_process import Kafka
from waiting import WAIT_SECONDS, wait_for_records

pytestmark = [pytest.mark.long, pytest.mark.seconds(400)]


def median_latency(producer, other_topic, seconds=8):
    """Of writes to the topic `healthy`, while the same producer waits for another topic."""
    latencies, end = [], time.monotonic() + seconds

    def report(error, message):
        assert error is None
        latencies.append(message.latency())
    sent = 0
    while time.monotonic() < end:
        producer.produce("healthy", b"v", on_delivery=report)
        producer.produce(other_topic, b"v")
        with contextlib.suppress(Exception):  # the request matters, not its result
            producer.list_topics(other_topic, timeout=0.05)
        sent += 1
        producer.poll(0.05)
        time.sleep(0.05)
    wait_for_records(lambda: producer.poll(0.1) >= 0 and len(latencies) == sent, "the acknowledgements")
    print(f"median {sorted(latencies)[sent // 2]:.3f} s, longest {max(latencies):.3f} s")
    return sorted(latencies)[sent // 2]


def connected_producer(node):
    producer = Producer({"bootstrap.servers": node.bootstrap, "log_level": 0, "topic.metadata.propagation.max.ms": 120_000})
    producer.produce("healthy", b"v")
    assert producer.flush(WAIT_SECONDS) == 0
    return producer


@SERVERS
def test_a_topic_that_cannot_be_created_delays_no_other(server):
    """Metadata waits for an automatically created topic."""
    with cluster_of(server, 1, default_replication_factor=3) as cluster:
        create(cluster, "healthy", "1")
        assert median_latency(connected_producer(cluster.nodes[0]), "missing") < 0.4


@SERVERS
def test_a_missing_topic_delays_no_other_while_the_controllers_are_down(server):
    with cluster_of(server, 3) as cluster:
        survivor = next(node for node in cluster.nodes if server is Kafka or node is not cluster.active())
        create(cluster, "healthy", str(cluster.id_of(survivor)))
        producer = connected_producer(survivor)
        for node in cluster.nodes:
            if node is not survivor:
                node.kill()
        assert median_latency(producer, "missing") < 0.4


@SERVERS
def test_an_offline_partition_delays_no_other(server):
    """Metadata waits for new leaders during a failover, and none will come here."""
    with cluster_of(server, 3) as cluster:
        create(cluster, "healthy", "1:2")
        create(cluster, "offline", "3")
        create(cluster, "followed", "3:1")
        producer = connected_producer(cluster.nodes[0])
        cluster.nodes[2].kill()
        assert median_latency(producer, "offline") < 0.4


@SERVERS
def test_a_coordinator_that_cannot_be_created_delays_no_consumer(server):
    """FindCoordinator waits for __consumer_offsets."""
    with cluster_of(server, 3, offsets_topic_replication_factor=4) as cluster:
        create(cluster, "t", "1")
        assert_stored(cluster, "t", NumberProducer(cluster, "t").send(2).flush())


def committed_offset(consumer):
    with contextlib.suppress(KafkaException):
        return consumer.committed([TopicPartition("t", 0)], timeout=5)[0].offset


@SERVERS
def test_committed_offsets_are_read_while_their_topic_has_too_few_replicas(server):
    """The new coordinator cannot learn whether the last commit was replicated."""
    with cluster_of(server, 3) as cluster:
        create(cluster, "__consumer_offsets", "3:2", "cleanup.policy=compact", "min.insync.replicas=2")
        create(cluster, "t", "1")
        numbers = NumberProducer(cluster, "t").send(10).flush()
        with assigned_consumer(cluster, "t") as consumer:
            read_until(consumer, numbers)
            wait_for_isr(cluster, "__consumer_offsets", {2, 3})
            consumer.commit(offsets=[TopicPartition("t", 0, 4)], asynchronous=False)
            time.sleep(1)  # the follower learns the high watermark
            consumer.commit(offsets=[TopicPartition("t", 0, 6)], asynchronous=False)
            cluster.nodes[2].kill()
            wait_for_isr(cluster, "__consumer_offsets", {2})
        # Metadata can name the coordinator before it serves, and an assigned librdkafka consumer does not retry NOT_COORDINATOR.
        with assigned_consumer(cluster, "t", isolation_level="read_uncommitted") as consumer:
            wait_for_records(lambda: committed_offset(consumer) in (4, 6), "the committed offset")
        with assigned_consumer(cluster, "t", offset=OFFSET_STORED, isolation_level="read_uncommitted") as consumer:
            assert read_until(consumer, [9]) in (numbers[4:], numbers[6:])


@SERVERS
def test_a_consumer_of_a_follower_gets_each_record_promptly(server):
    """A fetch waits at a follower whose high watermark lags."""
    selector = "org.apache.kafka.common.replica.RackAwareReplicaSelector"
    with cluster_of(server, 3, start=False, replica_selector_class=selector) as cluster:
        for node in cluster.nodes:
            node.settings["broker.rack"] = f"rack-{cluster.id_of(node)}"
        create(cluster.start(), "t", "1:2:3")
        producer, latencies = NumberProducer(cluster, "t"), []
        with assigned_consumer(cluster, "t", client_rack="rack-2", fetch_wait_max_ms=5000) as consumer:
            for number in range(40):
                began = time.monotonic()
                producer.send(1).flush()
                assert read_until(consumer, [number]) == [number]
                latencies.append(time.monotonic() - began)
        print(f"median {sorted(latencies)[20]:.3f} s")
        assert sorted(latencies)[30] < 2.5  # a missed wake-up would take the fetch's 5 s
