# SPDX-License-Identifier: Apache-2.0
"""Testcontainers for Python. ../harnesses.py describes the arguments and the output."""
import sys
import time

from confluent_kafka import Consumer, Producer
from testcontainers.community.kafka import KafkaContainer
from testcontainers.core.container import DockerContainer
from testcontainers.core.wait_strategies import LogMessageWaitStrategy
from waiting import WAIT_SECONDS

CASES = {
    "empty": lambda image: DockerContainer(image, command="sh -c 'echo up; exec sleep 600'", ports=[9092])
    .waiting_for(LogMessageWaitStrategy("up")),
    "default": KafkaContainer,
    "kraft": lambda image: KafkaContainer(image).with_kraft(),
}


def pass_record(bootstrap):
    """Returns the time at which the record was read."""
    producer = Producer({"bootstrap.servers": bootstrap})
    producer.produce("greetings", b"hello")
    assert producer.flush(WAIT_SECONDS) == 0
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "test", "auto.offset.reset": "earliest"})
    consumer.subscribe(["greetings"])
    message = consumer.poll(WAIT_SECONDS)
    read = time.monotonic()
    assert message is not None and message.value() == b"hello", message and message.error()
    consumer.close()
    return read


def main(image, *names):
    for name in names:
        definition = CASES[name](image)
        began = time.monotonic()
        with definition as container:
            reached = time.monotonic() if name == "empty" else pass_record(container.get_bootstrap_server())
        print(f"{name} {reached - began:.3f}")


if __name__ == "__main__":
    main(*sys.argv[1:])
