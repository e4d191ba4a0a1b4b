# SPDX-License-Identifier: Apache-2.0
"""Foreign clients copy a topic exactly once on three nodes, while the nodes and the clients are killed with SIGKILL: programs
with confluent-kafka, and the copier of Kafka's own tests, which also aborts transactions at random. Each copy has every record
once, and in order. CAIRN_SECONDS and CAIRN_SEED control the faults."""
import contextlib
import os
import random
import time

import pytest
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from cairn_process import PYTHON
from copiers import Copier, first_difference, jvm, librdkafka
from needs import need_clients, need_jars
from waiting import WAIT_SECONDS, wait_for_records

pytestmark = [pytest.mark.staged, pytest.mark.with_clients, pytest.mark.tsan, pytest.mark.seconds(50)]
SECONDS, SEED = float(os.environ.get("CAIRN_SECONDS", 25)), int(os.environ.get("CAIRN_SEED", 7))
PARTITIONS = 4
GROUPS = {"natives": [librdkafka, librdkafka], "jvms": [jvm]}


def write_some(producer, counts, chance):
    """The values of each partition are 0, 1, 2 and so on."""
    for _ in range(20):
        index = chance.randrange(PARTITIONS)
        producer.produce("in", str(counts[index]), partition=index)
        counts[index] += 1
    assert producer.flush(WAIT_SECONDS) == 0, "the input is not acknowledged"


def committed_of(bootstrap, topic, counts):
    """The committed values of each partition, once there are as many as in the input."""
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "judge", "isolation.level": "read_committed",
                         "auto.offset.reset": "earliest", "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, index, 0) for index in range(PARTITIONS)])
    found = {index: [] for index in range(PARTITIONS)}
    deadline, quiet = time.monotonic() + WAIT_SECONDS, 0
    while time.monotonic() < deadline and quiet < 10:
        records = [record for record in consumer.consume(500, 0.2) if not record.error()]
        for record in records:
            found[record.partition()].append(int(record.value()))
        complete = all(len(found[index]) >= counts[index] for index in found)
        quiet = quiet + 1 if complete and not records else 0  # duplicates would follow
    consumer.close()
    return found


def wait_for_group(bootstrap, name, counts, copiers):
    """Waits until the group has committed all of its input."""
    group = Consumer({"bootstrap.servers": bootstrap, "group.id": name, "enable.auto.commit": False, "log_level": 0})
    places = [TopicPartition("in", index) for index in range(PARTITIONS)]

    def all_copied():
        for copier in copiers:
            copier.keep()
        try:
            return [place.offset for place in group.committed(places, WAIT_SECONDS)] == counts
        except KafkaException as failure:
            # The coordinator moves when a restarted node regains its leaders, and librdkafka leaves this retry to its caller.
            if failure.args[0].code() != KafkaError.NOT_COORDINATOR:
                raise
            return False

    wait_for_records(all_copied, f"the commit of {counts} by {name}")
    group.close()


def check_copy(bootstrap, group, counts):
    for index, values in committed_of(bootstrap, f"of-{group}", counts).items():
        expected = list(range(counts[index]))
        assert values == expected, f"{group}, partition {index}: {first_difference(values, expected)}"


@pytest.mark.cluster(size=3, start=False, offsets_topic_num_partitions=4, transaction_state_log_num_partitions=4)
def test_foreign_clients_copy_exactly_once_while_they_and_the_nodes_are_killed(cluster):
    need_jars()
    need_clients(PYTHON)
    cluster.start()
    chance = random.Random(SEED)
    topics = [NewTopic(name, PARTITIONS, 3) for name in ("in", *(f"of-{group}" for group in GROUPS))]
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    for created in admin.create_topics(topics, operation_timeout=WAIT_SECONDS, request_timeout=WAIT_SECONDS).values():
        created.result()
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "linger.ms": 5, "log_level": 0})
    copiers = [Copier(kind, cluster.directory, cluster.bootstrap, "in", f"of-{group}", group, f"{group}-{number}")
               for group, kinds in GROUPS.items() for number, kind in enumerate(kinds)]
    with contextlib.ExitStack() as stack:
        for copier in copiers:
            stack.callback(copier.kill)
            copier.start()
        counts, kills, began = [0] * PARTITIONS, 0, time.monotonic()
        while time.monotonic() - began < SECONDS:
            write_some(producer, counts, chance)
            if chance.random() < 0.03:
                chance.choice(copiers).kill()
            if time.monotonic() - began > 6 * (kills + 1):
                node = cluster.nodes[kills % 3]
                node.kill()
                write_some(producer, counts, chance)
                node.start()
                kills += 1
            for copier in copiers:
                copier.keep()
            time.sleep(0.02)
        print(f"{sum(counts)} records, {kills} nodes killed, {sum(copier.starts for copier in copiers)} starts of copiers")
        for group in GROUPS:
            wait_for_group(cluster.bootstrap, group, counts, copiers)
        for group in GROUPS:
            check_copy(cluster.bootstrap, group, counts)
