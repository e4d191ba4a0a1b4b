# SPDX-License-Identifier: Apache-2.0
"""group_member.py BOOTSTRAP GROUP PROTOCOL TOPIC: prints the values that a confluent-kafka consumer reads, until SIGTERM.
An error, or the loss of its partitions, ends it with exit code 1."""
import signal
import sys
import threading

from confluent_kafka import Consumer

bootstrap, group, protocol, topic = sys.argv[1:]
stopping = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stopping.set())
settings = {"bootstrap.servers": bootstrap, "group.id": group, "group.protocol": protocol, "auto.offset.reset": "earliest"}
consumer = Consumer(settings | ({"heartbeat.interval.ms": 500} if protocol == "classic" else {}))
lost = []
consumer.subscribe([topic], on_lost=lambda _, partitions: lost.extend(partitions))
while not stopping.is_set():
    message = consumer.poll(0.2)
    if lost or (message is not None and message.error()):
        sys.exit(f"lost {lost}" if lost else str(message.error()))
    if message is not None:
        print(message.value().decode(), flush=True)
consumer.close()
