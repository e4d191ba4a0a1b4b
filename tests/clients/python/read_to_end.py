# SPDX-License-Identifier: Apache-2.0
"""Reads committed records with librdkafka until its positions reach the end offsets, and commits. It prints
`record TOPIC PARTITION OFFSET TIMESTAMP ...` for each record, and `offsets TOPIC PARTITION START POSITION COMMITTED END` for each
partition. Arguments: bootstrap servers, the longest time in seconds, group, topics."""
import sys
import time

from confluent_kafka import Consumer, TopicPartition

bootstrap, seconds, group, *topics = sys.argv[1:]
limit = int(seconds)
consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": group, "isolation.level": "read_committed",
                     "auto.offset.reset": "earliest", "enable.auto.commit": False, "fetch.wait.max.ms": 100})
partitions = [TopicPartition(topic, index) for topic in topics for index in consumer.list_topics(topic, limit).topics[topic].partitions]
bounds = [consumer.get_watermark_offsets(one, limit) for one in partitions]
firsts = [max(start, one.offset) for (start, _), one in zip(bounds, consumer.committed(partitions, limit))]
consumer.assign([TopicPartition(one.topic, one.partition) for one in partitions])


def positions():
    """librdkafka has no position before the first record."""
    return [max(first, one.offset) for first, one in zip(firsts, consumer.position(partitions))]


deadline = time.monotonic() + limit
while any(position < end for position, (_, end) in zip(positions(), bounds)) and time.monotonic() < deadline:
    for one in consumer.consume(1000, 0.1):
        assert not one.error(), one.error()
        print("record", one.topic(), one.partition(), one.offset(), *reversed(one.timestamp()), one.key(), one.value(), one.headers())
if positions() != firsts:
    consumer.commit(asynchronous=False)
for one, position, (start, end) in zip(consumer.committed(partitions, limit), positions(), bounds):
    print("offsets", one.topic, one.partition, start, position, one.offset, end)
consumer.close()
