# SPDX-License-Identifier: Apache-2.0
"""group_member.py BOOTSTRAP GROUP PROTOCOL TOPIC: prints the values that a confluent-kafka consumer reads, until SIGTERM.
An error, or the loss of its partitions, ends it with exit code 1. The exception is REBALANCE_IN_PROGRESS: Kafka and Cairn
return it for a pending JoinGroup when they convert the group, and librdkafka reports it before it joins again."""
import signal
import sys
import threading

from confluent_kafka import Consumer, KafkaError

bootstrap, group, protocol, topic = sys.argv[1:]
stopping = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stopping.set())
settings = {"bootstrap.servers": bootstrap, "group.id": group, "group.protocol": protocol, "auto.offset.reset": "earliest"}
consumer = Consumer(settings | ({"heartbeat.interval.ms": 500} if protocol == "classic" else {}))
lost = []
consumer.subscribe([topic], on_lost=lambda _, partitions: lost.extend(partitions))
while not stopping.is_set():
    message = consumer.poll(0.2)
    error = None if message is None else message.error()
    if lost or (error and (protocol, error.code()) != ("classic", KafkaError.REBALANCE_IN_PROGRESS)):
        sys.exit(f"lost {lost}" if lost else str(error))
    if message is not None and not error:
        print(message.value().decode(), flush=True)
consumer.close()
