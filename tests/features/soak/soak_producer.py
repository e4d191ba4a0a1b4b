# SPDX-License-Identifier: Apache-2.0
"""An idempotent librdkafka producer that writes to all topics, and remembers what it sent. It retries without a limit, so the
record that it sent to a partition as number N must get offset N."""
import logging
import random
import time

import confluent_kafka
from soak_topics import PARTITIONS, PRODUCED, is_compacted

from waiting import WAIT_SECONDS

BURST, KEYS, TOMBSTONE_SHARE = 5, 60, 0.15
RECONNECTING = {"metadata.recovery.strategy": "none", "reconnect.backoff.max.ms": 1000}  # as docs/COMPATIBILITY.md recommends
SETTINGS = RECONNECTING | {"enable.idempotence": True, "message.timeout.ms": 0, "debug": "eos"}


def random_key(dice):
    """Some keys are rare, so that their tombstones expire before the next value."""
    return f"key-{int(dice.expovariate(1 / KEYS))}"


class Producer:
    def __init__(self, cluster, seed):
        self.violations, self.dice = cluster.violations, random.Random(seed)
        self.sent = {topic: [[] for _ in range(PARTITIONS)] for topic in PRODUCED}  # (key, value)
        self.times = {topic: [[] for _ in range(PARTITIONS)] for topic in PRODUCED}
        self.count = self.acknowledged = 0
        self.failed = set()
        self.log = logging.FileHandler(cluster.directory / "producer.log")
        self.log.setFormatter(logging.Formatter("%(asctime)s %(message)s"))
        logger = logging.Logger("producer")
        logger.addHandler(self.log)
        self.client = confluent_kafka.Producer(SETTINGS | {"bootstrap.servers": cluster.bootstrap}, logger=logger)

    def send_burst(self):
        for topic in PRODUCED:
            partition = self.dice.randrange(PARTITIONS)
            for _ in range(BURST):
                self.send(topic, partition)
        self.client.poll(0)

    def send(self, topic, partition):
        key = random_key(self.dice)
        is_tombstone = is_compacted(topic) and self.dice.random() < TOMBSTONE_SHARE
        value = None if is_tombstone else f"{self.count}-{'x' * self.dice.randrange(200)}"
        sent, now = self.sent[topic][partition], time.time()
        self.client.produce(topic, value, key, partition, timestamp=int(now * 1000), on_delivery=self.expecting(len(sent)))
        sent.append((key, value))
        self.times[topic][partition].append(now)
        self.count += 1

    def expecting(self, offset):
        def on_delivery(error, message):
            self.acknowledged += not error
            partition = f"{message.topic()}-{message.partition()}"
            # The response to a late retry has no offset.
            if (error or message.offset() not in (offset, None, -1)) and partition not in self.failed:
                self.failed.add(partition)
                self.violations.note(f"record {offset} of {partition} got {error or f'offset {message.offset()}'}")
        return on_delivery

    def finish(self):
        waiting = self.client.flush(WAIT_SECONDS)
        assert waiting == 0, f"{waiting} records were never acknowledged"

    def close(self):
        self.client.purge()
        self.client.flush(0)
        self.log.close()
