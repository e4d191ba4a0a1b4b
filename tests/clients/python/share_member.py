# SPDX-License-Identifier: Apache-2.0
"""share_member.py BOOTSTRAP GROUP TOPIC: prints the values that a confluent-kafka share consumer reads, until it is killed.
An error ends it with exit code 1."""
import sys

from confluent_kafka import ShareConsumer

bootstrap, group, topic = sys.argv[1:]
consumer = ShareConsumer({"bootstrap.servers": bootstrap, "group.id": group})
consumer.subscribe([topic])
while True:
    for message in consumer.poll(0.2):
        if message.error():
            sys.exit(str(message.error()))
        print(message.value().decode(), flush=True)
