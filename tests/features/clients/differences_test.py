# SPDX-License-Identifier: Apache-2.0
"""The workloads that Cairn's deliberate differences (docs/COMPATIBILITY.md) are most likely to harm, with librdkafka. Each
runs on Cairn and on Kafka, and must meet the same bound on both. With -s, the tests print their figures."""
import contextlib
import signal
import time

import pytest

from cairn_process import CAIRN, Cairn, run
from clusters import temporary_cluster
from command_line import Cli
from kafka_process import Kafka
from waiting import wait_for_records, wait_until
from wire import Client

pytestmark = [pytest.mark.long, pytest.mark.seconds(300)]
SERVERS = pytest.mark.parametrize("server", [Cairn, Kafka], ids=["cairn", "kafka"])
SMALL = {"offsets_topic_num_partitions": 1, "min_insync_replicas": 1}


@pytest.fixture
def library():
    return pytest.importorskip("confluent_kafka")


def create(cluster, topic, replicas, *settings):
    words = [word for setting in settings for word in ("--config", setting)]
    run(CAIRN, "kafka-topics", "--bootstrap-server", cluster.bootstrap, "--create", "--topic", topic,
        "--replica-assignment", replicas, *words)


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
    wait_for_records(lambda: producer.poll(0.1) >= 0 and len(latencies) == sent, 120, "the acknowledgements")
    print(f"median {sorted(latencies)[sent // 2]:.3f} s, longest {max(latencies):.3f} s")
    return sorted(latencies)[sent // 2]


def connected_producer(library, node):
    producer = library.Producer({"bootstrap.servers": node.bootstrap, "log_level": 0, "topic.metadata.propagation.max.ms": 120_000})
    producer.produce("healthy", b"v")
    assert producer.flush(60) == 0
    return producer


@SERVERS
def test_a_topic_that_cannot_be_created_delays_no_other(library, server):
    """Metadata waits for an automatically created topic."""
    with temporary_cluster(1, implementation=server, default_replication_factor=3, **SMALL) as cluster:
        create(cluster, "healthy", "1")
        assert median_latency(connected_producer(library, cluster.nodes[0]), "missing") < 0.4


@SERVERS
def test_a_missing_topic_delays_no_other_while_the_controllers_are_down(library, server):
    with temporary_cluster(3, implementation=server, **SMALL) as cluster:
        survivor = next(node for node in cluster.nodes if server is Kafka or node is not cluster.active())
        create(cluster, "healthy", str(cluster.id_of(survivor)))
        producer = connected_producer(library, survivor)
        for node in cluster.nodes:
            if node is not survivor:
                node.kill()
        assert median_latency(producer, "missing") < 0.4


@SERVERS
def test_an_offline_partition_delays_no_other(library, server):
    """Metadata waits for new leaders during a failover, and none will come here."""
    with temporary_cluster(3, implementation=server, **SMALL) as cluster:
        create(cluster, "healthy", "1:2")
        create(cluster, "offline", "3")
        create(cluster, "followed", "3:1")
        producer = connected_producer(library, cluster.nodes[0])
        cluster.nodes[2].kill()
        assert median_latency(producer, "offline") < 0.4


def read_offsets(library, cluster, topic, last):
    consumer = library.Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "g", "enable.auto.commit": False, "log_level": 0})
    consumer.assign([library.TopicPartition(topic, 0, library.OFFSET_BEGINNING)])
    offsets = []

    def has_read_all():
        offsets.extend(message.offset() for message in consumer.consume(1000, 0.1) if not message.error())
        return last in offsets
    with contextlib.closing(consumer):
        wait_for_records(has_read_all, 60, "the last record")
    return offsets


@SERVERS
def test_a_topic_that_is_no_longer_compacted_stays_readable(library, server):
    """Missing offsets in an uncompacted log count as corruption. A new replica copies them too."""
    with temporary_cluster(3, implementation=server, log_cleaner_backoff_ms=200, **SMALL) as cluster:
        cli = Cli(cluster.bootstrap)
        create(cluster, "t", "1:2", "cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0.01")
        producer = library.Producer({"bootstrap.servers": cluster.bootstrap})
        for number in range(40):
            producer.produce("t", b"v", key=b"same" if number % 10 else b"%d" % number)
            producer.flush(60)
            time.sleep(0.05)
        wait_until(lambda: len(read_offsets(library, cluster, "t", 39)) < 20, 60, "compaction")
        cli("config", "set", "topic", "t", "cleanup.policy=delete")
        cli("cluster", "reassign", "--topic", "t", "--partition", 0, "--replicas", "1,2,3", "--wait")
        assert {0, 10, 20, 30} <= set(read_offsets(library, cluster, "t", 39))
        cluster.nodes[0].stop()
        assert {0, 10, 20, 30} <= set(read_offsets(library, cluster, "t", 39))


@SERVERS
def test_a_broker_that_pauses_briefly_keeps_every_record(library, server):
    """Cairn fences a broker sooner than Kafka, so such pauses move leaders on Cairn only."""
    with temporary_cluster(3, implementation=server, offsets_topic_num_partitions=1) as cluster:
        create(cluster, "t", "1:2:3")
        producer, errors, sent = library.Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True}), [], 0
        for node in cluster.nodes:
            for action in (signal.SIGCONT, signal.SIGSTOP, signal.SIGCONT):
                node.process.send_signal(action)
                for _ in range(60):
                    producer.produce("t", b"%d" % sent, on_delivery=lambda error, _: errors.append(error) if error else None)
                    sent += 1
                    producer.poll(0)
                    time.sleep(0.05)
        assert producer.flush(120) == 0 and not errors
        assert Cli(cluster.bootstrap)("consume", "t", "--exit").split() == [str(number) for number in range(sent)]


@SERVERS
def test_a_coordinator_that_cannot_be_created_delays_no_consumer(library, server):
    """FindCoordinator waits for __consumer_offsets."""
    with temporary_cluster(3, implementation=server, offsets_topic_replication_factor=4, min_insync_replicas=1) as cluster:
        create(cluster, "t", "1")
        Cli(cluster.bootstrap)("produce", "t", stdin="a\nb\n")
        wait_until(lambda: Client(cluster.nodes[0].bootstrap).latest_offset("t") == 2, 30, "the records")
        assert read_offsets(library, cluster, "t", 1) == [0, 1]
