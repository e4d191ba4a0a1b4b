# SPDX-License-Identifier: Apache-2.0
"""A librdkafka producer of numbered records and a group's consumer, each in a thread, and the check of what they saw."""
import threading
import time

import confluent_kafka

from committed_offsets import assign_at_committed
from waiting import WAIT_SECONDS

GROUP_PARTITIONS = 6


class ClientThread(threading.Thread):
    """As a context manager it starts, and it ends even if the test fails."""

    def __init__(self):
        super().__init__(daemon=True)
        self.ending = False

    def end(self):
        self.ending = True
        self.join(3 * WAIT_SECONDS)
        assert not self.is_alive(), f"the {type(self).__name__} did not end"

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.ending = True
        self.join(10)


def client_settings(nodes):
    return {"bootstrap.servers": ",".join(node.bootstrap for node in nodes),
            "reconnect.backoff.ms": 10, "reconnect.backoff.max.ms": 100, "retry.backoff.ms": 20,
            "topic.metadata.refresh.fast.interval.ms": 20, "log_level": 2}


class Producer(ClientThread):
    """Numbered records at a steady pace, each sent until it is acknowledged."""

    def __init__(self, nodes, topic):
        super().__init__()
        self.topic = topic
        self.client = confluent_kafka.Producer({**client_settings(nodes), "enable.idempotence": True, "linger.ms": 0,
                                                "retry.backoff.max.ms": 50, "message.timeout.ms": WAIT_SECONDS * 1000})
        self.acknowledged, self.failed, self.sent = [], [], 0  # (number, offset, time)

    def run(self):
        while not self.ending:
            number = self.sent
            self.sent += 1
            self.client.produce(self.topic, b"%d" % number, partition=0, on_delivery=self.note(number))
            self.client.poll(0.005)
        self.client.flush(2 * WAIT_SECONDS)

    def note(self, number):
        def delivered(error, message):
            if error:
                self.failed.append((number, str(error)))
            else:
                self.acknowledged.append((number, message.offset(), time.monotonic()))
        return delivered

    def newest(self):
        return self.acknowledged[-1][0] if self.acknowledged else -1


class Consumer(ClientThread):
    """A group's only member."""

    def __init__(self, nodes, topic, group):
        super().__init__()
        self.client = confluent_kafka.Consumer({**client_settings(nodes), "group.id": group, "auto.offset.reset": "earliest",
                                                "auto.commit.interval.ms": 500, "session.timeout.ms": 10000,
                                                "heartbeat.interval.ms": 500})
        self.client.subscribe([topic], on_assign=assign_at_committed)
        self.read = []  # (number, time)

    def run(self):
        while not self.ending:
            message = self.client.poll(0.1)
            if message is not None and message.error() is None:
                self.read.append((int(message.value()), time.monotonic()))
        self.client.close()

    def newest(self):
        return self.read[-1][0] if self.read else -1


def partition_for(group):
    value = 0
    for character in group:
        value = (31 * value + ord(character)) & 0xFFFFFFFF
    return (value & 0x7FFFFFFF) % GROUP_PARTITIONS


def read_all(cluster, topic, acknowledged):
    """Reads at least the `acknowledged` offsets: the high watermark of a new leader can still be below them."""
    consumer = confluent_kafka.Consumer({**client_settings(cluster.nodes), "group.id": f"reads-{topic}",
                                         "enable.auto.commit": False, "enable.partition.eof": True, "fetch.wait.max.ms": 10})
    consumer.assign([confluent_kafka.TopicPartition(topic, 0, 0)])
    records, last = [], max(acknowledged)
    deadline = time.monotonic() + WAIT_SECONDS
    while time.monotonic() < deadline:
        message = consumer.poll(1)
        if message is None:
            continue
        if message.error() is None:
            records.append((message.offset(), int(message.value())))
        elif message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF and message.offset() > last:
            consumer.close()
            return records
    raise AssertionError(f"{topic}: offset {last} was acknowledged, and the read ended with {records[-1:]}")


def check_records(cluster, producer, consumer):
    """After both have ended: every record is where it was acknowledged, once and in order, and the group has read it."""
    topic = producer.topic
    assert not producer.failed, f"{topic}: never acknowledged: {producer.failed[:3]}"
    records = read_all(cluster, topic, [offset for _, offset, _ in producer.acknowledged])
    by_offset = dict(records)
    lost = [(number, offset) for number, offset, _ in producer.acknowledged if by_offset.get(offset, -1) != number]
    assert not lost, f"{topic}: acknowledged, and lost or elsewhere: {lost[:5]}"
    assert [number for _, number in records] == list(range(producer.sent)), f"{topic}: a record is duplicated, out of order or missing"
    first_seen = list(dict.fromkeys(number for number, _ in consumer.read))
    assert first_seen == list(range(producer.sent)), f"{topic}: the group's consumer skipped or reordered records"
