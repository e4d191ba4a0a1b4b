# SPDX-License-Identifier: Apache-2.0
"""librdkafka with its default timeouts, as a program for steady_clients.py, which describes its arguments and output."""
import itertools
import os
import select
import sys
import time

import confluent_kafka

ROUND_SECONDS = 0.05


def input_has_ended():
    return bool(select.select([sys.stdin], [], [], 0)[0])


def produce(bootstrap, topic, partitions):
    security = dict(line.split("=", 1) for line in os.environ.get("STEADY_PROPERTIES", "").splitlines())
    producer = confluent_kafka.Producer({"bootstrap.servers": bootstrap, "acks": "all", "log_level": 2} | security)

    def report(error, message, sent):
        if error:
            print("error", error)
        else:
            print("record", message.partition(), message.offset(), message.value().decode(), sent, time.monotonic())

    for number in itertools.takewhile(lambda _: not input_has_ended(), itertools.count()):
        sent = time.monotonic()
        for partition in range(partitions):
            producer.produce(topic, f"{partition}-{number}", partition=partition,
                             on_delivery=lambda error, message, sent=sent: report(error, message, sent))
        while (left := sent + ROUND_SECONDS - time.monotonic()) > 0.001:
            producer.poll(left)
    producer.flush()


def consume(bootstrap, topic, partitions):
    consumer = confluent_kafka.Consumer({"bootstrap.servers": bootstrap, "group.id": "steady", "enable.auto.commit": False, "log_level": 2})
    consumer.assign([confluent_kafka.TopicPartition(topic, partition, confluent_kafka.OFFSET_BEGINNING) for partition in range(partitions)])
    began = time.monotonic()
    while not input_has_ended():
        if (message := consumer.poll(ROUND_SECONDS)) is None:
            continue
        if message.error():
            print("error", message.error())
        else:
            print("record", message.partition(), message.offset(), message.value().decode(errors="replace"), began, time.monotonic())


if __name__ == "__main__":
    sys.stdout.reconfigure(line_buffering=True)
    {"produce": produce, "consume": consume}[sys.argv[1]](sys.argv[2], sys.argv[3], int(sys.argv[4]))
