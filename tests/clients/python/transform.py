# SPDX-License-Identifier: Apache-2.0
"""transform.py BOOTSTRAP FROM TO GROUP ID: copies records from one topic to another exactly once with confluent-kafka,
until it is killed: reads, writes and commits its offsets in one transaction. Ends where its client says that it must."""
import sys

from confluent_kafka import Consumer, KafkaException, Producer

bootstrap, source, target, group, identity = sys.argv[1:]
# Without these two it stays away from brokers that are back, for seconds or minutes (docs/COMPATIBILITY.md).
common = {"bootstrap.servers": bootstrap, "metadata.recovery.strategy": "none", "reconnect.backoff.max.ms": 1000}
consumer = Consumer({**common, "group.id": group, "auto.offset.reset": "earliest",
                     "enable.auto.commit": False, "isolation.level": "read_committed", "session.timeout.ms": 6000})
producer = Producer({**common, "transactional.id": identity, "transaction.timeout.ms": 10000})


def again(step, *arguments):
    """The same call until it is clear what came of it. True: the transaction can only be aborted."""
    while True:
        try:
            step(*arguments)
            return False
        except KafkaException as failure:
            error = failure.args[0]
            if error.txn_requires_abort():
                return True
            if not error.retriable():
                raise


def go_back():
    """What was read since the last commit is to be read again."""
    for place in consumer.committed(consumer.assignment(), 30):
        if place.offset >= 0:
            consumer.seek(place)


again(producer.init_transactions, 30)
consumer.subscribe([source])
while True:
    records = [record for record in consumer.consume(50, 0.1) if not record.error()]
    if not records:
        continue
    producer.begin_transaction()
    for record in records:
        producer.produce(target, record.value(), record.key(), record.partition())
    aborted = again(producer.send_offsets_to_transaction, consumer.position(consumer.assignment()),
                    consumer.consumer_group_metadata(), 30)
    if aborted or again(producer.commit_transaction, 30):
        again(producer.abort_transaction, 30)
        go_back()
