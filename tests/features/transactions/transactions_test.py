#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Other people's clients read, transform and write exactly once on three nodes, while nodes and the clients themselves
are killed -9: programs with confluent-kafka, and the copier of Kafka's own tests, which also aborts now and then. What
comes out of each is what went in, once and in order.

    transactions_test.py [SECONDS]
"""
import contextlib
import os
import pathlib
import random
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
from cairn_process import PYTHON
from clusters import temporary_cluster
from needs import need_clients
from waiting import wait_until

need_clients(PYTHON)
try:
    from confluent_kafka import Consumer, Producer, TopicPartition
    from confluent_kafka.admin import AdminClient, NewTopic
except ImportError:
    os.execv(PYTHON, [str(PYTHON), *sys.argv])
from copiers import Copier, first_difference, jvm, librdkafka
from needs import need_jars

SECONDS = float(sys.argv[1]) if len(sys.argv) > 1 else 25
PARTITIONS, PATIENCE = 4, 60
RANDOM = random.Random(7)


GROUPS = {"natives": [librdkafka, librdkafka], "jvms": [jvm]}


def write_some(producer, counts):
    """Counted only when acknowledged, in order for each partition."""
    for _ in range(20):
        index = RANDOM.randrange(PARTITIONS)
        producer.produce("in", str(counts[index]), partition=index)
        counts[index] += 1
    assert producer.flush(PATIENCE) == 0, "the input is not acknowledged"


def committed_of(bootstrap, topic, counts):
    """What a reader of committed records finds, by partition, once it has as many as went in."""
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "judge", "isolation.level": "read_committed",
                         "auto.offset.reset": "earliest", "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, index, 0) for index in range(PARTITIONS)])
    found = {index: [] for index in range(PARTITIONS)}
    deadline, quiet = time.monotonic() + PATIENCE, 0
    while time.monotonic() < deadline and quiet < 10:
        records = [record for record in consumer.consume(500, 0.2) if not record.error()]
        for record in records:
            found[record.partition()].append(int(record.value()))
        complete = all(len(found[index]) >= counts[index] for index in found)
        quiet = quiet + 1 if complete and not records else 0  # nothing may come after it
    consumer.close()
    return found


def wait_for_group(bootstrap, name, counts, copiers):
    """Until it has committed all of its input."""
    group = Consumer({"bootstrap.servers": bootstrap, "group.id": name, "enable.auto.commit": False, "log_level": 0})
    places = [TopicPartition("in", index) for index in range(PARTITIONS)]

    def all_copied():
        for copier in copiers:
            copier.keep()
        return [place.offset for place in group.committed(places, 10)] == counts

    wait_until(all_copied, PATIENCE, f"{name} at the end of their input, {counts}")
    group.close()


def check_copy(bootstrap, group, counts):
    for index, values in committed_of(bootstrap, f"of-{group}", counts).items():
        expected = list(range(counts[index]))
        assert values == expected, f"{group}, partition {index}: {first_difference(values, expected)}"


def main():
    need_jars()
    with temporary_cluster(offsets_topic_num_partitions=4, transaction_state_log_num_partitions=4) as cluster, \
            contextlib.ExitStack() as ended_with_it:
        topics = [NewTopic(name, PARTITIONS, 3) for name in ("in", *(f"of-{group}" for group in GROUPS))]
        admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
        for created in admin.create_topics(topics).values():
            created.result()
        producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "linger.ms": 5, "log_level": 0})
        copiers = [Copier(kind, pathlib.Path(cluster.directory), cluster.bootstrap, "in", f"of-{group}", group, f"{group}-{number}")
                   for group, kinds in GROUPS.items() for number, kind in enumerate(kinds)]
        for copier in copiers:
            ended_with_it.callback(copier.kill)
            copier.start()
        counts, kills, began = [0] * PARTITIONS, 0, time.monotonic()
        while time.monotonic() - began < SECONDS:
            write_some(producer, counts)
            if RANDOM.random() < 0.03:
                RANDOM.choice(copiers).kill()
            if time.monotonic() - began > 6 * (kills + 1):
                node = cluster.nodes[kills % 3]
                node.kill()
                write_some(producer, counts)
                node.start(seconds=PATIENCE)
                kills += 1
            for copier in copiers:
                copier.keep()
            time.sleep(0.02)
        for group in GROUPS:
            wait_for_group(cluster.bootstrap, group, counts, copiers)
        for group in GROUPS:
            check_copy(cluster.bootstrap, group, counts)
        starts = sum(copier.starts for copier in copiers) - len(copiers)
        print(f"ok {sum(counts)} records came out of each group once and in order; {kills} nodes killed, {starts} programs started again")


if __name__ == "__main__":
    main()
