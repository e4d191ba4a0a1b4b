# SPDX-License-Identifier: Apache-2.0
"""confluent-kafka with default settings under a quota. Prints what it observed as JSON.

    throttled.py consume|produce BOOTSTRAP TOPIC CLIENT_ID SECONDS
"""
import concurrent.futures
import json
import sys
import time

from confluent_kafka import Consumer, Producer

MEMBERS = 12
ROLE, BOOTSTRAP, TOPIC, CLIENT_ID, SECONDS = sys.argv[1:]
DEADLINE = time.monotonic() + float(SECONDS)


def observed_settings(seen):
    return {"bootstrap.servers": BOOTSTRAP, "client.id": CLIENT_ID,
            "throttle_cb": lambda event: seen["throttles"].append(event.throttle_time),
            "error_cb": lambda error: seen["errors"].append(str(error))}


def consume(_):
    seen = {"bytes": 0, "throttles": [], "errors": []}
    consumer = Consumer(observed_settings(seen) | {"group.id": CLIENT_ID, "auto.offset.reset": "earliest"})
    consumer.subscribe([TOPIC], on_lost=lambda *_: seen["errors"].append("the assignment was lost"))
    while time.monotonic() < DEADLINE:
        for message in consumer.consume(500, 0.2):
            if message.error():
                seen["errors"].append(str(message.error()))
            else:
                seen["bytes"] += len(message)
    seen["partitions"] = len(consumer.assignment())
    return seen, consumer  # it stays in the group until every member has reported


def produce():
    seen = {"bytes": 0, "throttles": [], "errors": []}

    def delivered(error, message):
        if error:
            seen["errors"].append(str(error))
        else:
            seen["bytes"] += len(message)
    producer = Producer(observed_settings(seen))
    for _ in range(20_000):
        producer.produce(TOPIC, b"x" * 1000, on_delivery=delivered)
    while time.monotonic() < DEADLINE:
        producer.poll(0.2)
    return seen


if ROLE == "consume":
    with concurrent.futures.ThreadPoolExecutor(MEMBERS) as pool:
        members = list(pool.map(consume, range(MEMBERS)))
    print(json.dumps([seen for seen, _ in members]))
else:
    print(json.dumps([produce()]))
