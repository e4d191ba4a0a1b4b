# SPDX-License-Identifier: Apache-2.0
"""A librdkafka producer and a Java producer with their default settings, which write to a cluster while it has a fault."""

import contextlib
from collections.abc import Iterator

import driver
import protocol
from protocol import Client, steady_clients, until
from rows import Metric, Sample
from servers import Server

LIBRARIES = {steady_clients.LIBRDKAFKA: "librdkafka", steady_clients.JAVA: "Java"}
PARTITIONS, FIRST_RECORDS = 6, 100

Producers = dict[str, steady_clients.SteadyProducer]


def per_library(key: str, label: str, scale: float = 1, compared: bool = True) -> list[Metric]:
    return [Metric(f"{library}_{key}", f"{name}: {label}", scale, compared) for library, name in LIBRARIES.items()]


def bootstrap(server: Server) -> str:
    return ",".join(server.address(node) for node in server.nodes)


def leaders(server: Server, witness: int, topic: str) -> set[int]:
    with contextlib.suppress(OSError, AssertionError), contextlib.closing(Client(server.address(witness))) as client:
        return {leader for leader, _ in client.partitions(topic).values()}
    return set()


def have_written(producers: Producers, since: float, count: int) -> bool:
    return all(producer.has_written(since, count) for producer in producers.values())


def longest_pauses(producers: Producers, since: float) -> Sample:
    """In seconds, under the keys of per_library("pause", ...)."""
    return {f"{library}_pause": producer.longest_pause(since) for library, producer in producers.items()}


@contextlib.contextmanager
def producing(server: Server) -> Iterator[tuple[str, Producers]]:
    """One producer of each library on a new topic, of which every node leads some partitions."""
    topic = next(driver.TOPICS)
    protocol.create_topic(server.address(), topic, PARTITIONS, len(server.nodes))
    until(lambda: leaders(server, 1, topic) == set(server.nodes), f"the leaders of {topic}")
    with contextlib.ExitStack() as stack:
        producers = {library: stack.enter_context(steady_clients.SteadyProducer(library, bootstrap(server), topic, PARTITIONS))
                     for library in LIBRARIES}
        until(lambda: have_written(producers, 0, FIRST_RECORDS), "acknowledgements")
        yield topic, producers
