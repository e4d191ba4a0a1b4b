# SPDX-License-Identifier: Apache-2.0
"""librdkafka workloads that run on Cairn and on Kafka, for the tests in tests/features/differences."""
import contextlib
import threading
import time

import pytest
from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer, TopicPartition

from cairn_process import CAIRN, Cairn, run
from clusters import temporary_cluster
from kafka_process import Kafka
from waiting import WAIT_SECONDS, wait_for_records, wait_until

SERVERS = pytest.mark.parametrize("server", [Cairn, Kafka], ids=["cairn", "kafka"])
SMALL = {"offsets_topic_num_partitions": 1, "transaction_state_log_num_partitions": 1, "min_insync_replicas": 1}
NEVER = 2 ** 63 - 1


def cluster_of(server, size, **settings):
    return temporary_cluster(size, implementation=server, **(SMALL | settings))


def client_settings(cluster, settings):
    """Underscores in the names stand for dots. The reconnection settings avoid known stalls of librdkafka."""
    return {"bootstrap.servers": cluster.bootstrap, "log_level": 0, "reconnect.backoff.max.ms": 500,
            "metadata.recovery.strategy": "none"} | {key.replace("_", "."): value for key, value in settings.items()}


def create(cluster, topic, replicas, *settings):
    words = [word for setting in settings for word in ("--config", setting)]
    run(CAIRN, "kafka-topics", "--bootstrap-server", cluster.bootstrap, "--create", "--topic", topic,
        "--replica-assignment", replicas, *words)


def wait_for_isr(cluster, topic, brokers):
    """Returns the leader of partition 0, once exactly these brokers are in sync."""
    admin = Producer(client_settings(cluster, {}))

    def leader():
        with contextlib.suppress(KafkaException, KeyError):
            partition = admin.list_topics(topic, timeout=2).topics[topic].partitions[0]
            return set(partition.isrs) == brokers and partition.leader in brokers and partition.leader
    return wait_until(leader, f"the ISR {brokers}")


class NumberProducer:
    """An idempotent producer of the values 0, 1, 2 and so on, to the partitions in turn."""

    def __init__(self, cluster, topic, partitions=1, size=0, **settings):
        self.producer = Producer(client_settings(cluster, {"enable_idempotence": True, "linger_ms": 0} | settings))
        self.topic, self.partitions, self.size, self.sent, self.errors = topic, partitions, size, 0, []

    def send(self, count, pause=0.0):
        for _ in range(count):
            self.producer.produce(self.topic, (b"%d" % self.sent).ljust(self.size), partition=self.sent % self.partitions,
                                  on_delivery=lambda error, _: error and self.errors.append(error))
            self.sent += 1
            self.producer.poll(0)
            time.sleep(pause)
        return self

    def flush(self, seconds=WAIT_SECONDS):
        """Returns all numbers so far, which must be acknowledged."""
        assert self.producer.flush(seconds) == 0 and not self.errors, self.errors[:3]
        return list(range(self.sent))

    @contextlib.contextmanager
    def sending(self, pause=0.01):
        ended = threading.Event()

        def send():
            while not ended.is_set():
                self.send(1, pause)
        thread = threading.Thread(target=send)
        thread.start()
        try:
            yield self
        finally:
            ended.set()
            thread.join()


def assigned_consumer(cluster, topic, partitions=1, offset=OFFSET_BEGINNING, **settings):
    consumer = Consumer(client_settings(cluster, {"group_id": "reader", "enable_auto_commit": False} | settings))
    consumer.assign([TopicPartition(topic, partition, offset) for partition in range(partitions)])
    return contextlib.closing(consumer)


def read_until(consumer, last, seconds=WAIT_SECONDS):
    """The numbers up to `last`, in the order of their arrival."""
    numbers = []

    def has_read_all():
        numbers.extend(int(message.value()) for message in consumer.consume(10_000, 0.02) if not message.error())
        return set(last) <= set(numbers)
    wait_for_records(has_read_all, "the last record", seconds)
    return numbers


def assert_stored(cluster, topic, numbers, **settings):
    """Partition 0 has these numbers, each once and in order."""
    with assigned_consumer(cluster, topic, **settings) as consumer:
        assert read_until(consumer, numbers[-1:]) == numbers
