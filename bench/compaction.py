# SPDX-License-Identifier: Apache-2.0
"""The workload that measures a producer's latency without and with a running compaction.

A topic is filled while its min.cleanable.dirty.ratio prevents compaction, and then the ratio is lowered. The
compaction has ended when the server's cleaner-offset-checkpoint has reached the active segment."""

import collections
import contextlib
import functools
import os
import select
import time
from collections.abc import Callable, Iterator

import driver
from protocol import SMALL_BATCH, Client, create_topic, record_batch, until, wire
from rows import Context, Metric, Run, Sample
from servers import Server

LOG_BYTES = 300_000_000
KEYS, KEYS_PER_BATCH, VALUE_BYTES = 100_000, 500, 100
IN_FLIGHT = 8
RATE = 500  # records per second of the measured producer
METRICS = [Metric("alone_p99_ms", "p99 without compaction, ms"), Metric("compacting_p99_ms", "p99 during compaction, ms"),
           Metric("compacted_mb_per_s", "compaction, MB/s")]


@functools.cache
def keyed_batches() -> list[bytes]:
    """Each key once."""
    keys = [b"key-%06d" % key for key in range(KEYS)]
    return [record_batch([os.urandom(VALUE_BYTES) for _ in range(KEYS_PER_BATCH)], keys=keys[first:first + KEYS_PER_BATCH])
            for first in range(0, KEYS, KEYS_PER_BATCH)]


def await_acknowledgement(client: Client) -> None:
    code, _ = client.produce_answer(client.receive()[1])
    if code != 0:
        raise RuntimeError(f"produce failed with error code {code}")


def fill(server: Server, topic: str, size: int) -> None:
    batches = keyed_batches()
    create_topic(server.address(), topic, cleanup_policy="compact", min_cleanable_dirty_ratio=1, segment_bytes=size // 10)
    with contextlib.closing(Client(server.address(), 60)) as client:
        until(lambda: client.produce(topic, 0, batches[0])[0] == 0, f"the leader of {topic}")
        requests = [client.produce_body(topic, 0, batch) for batch in batches]
        for index in range(size // len(batches[0])):
            if index >= IN_FLIGHT:
                await_acknowledgement(client)
            client.send(wire.PRODUCE, 3, requests[index % len(requests)])
        for _ in range(IN_FLIGHT):
            await_acknowledgement(client)
    os.sync()


class Compaction:
    """Of a topic with one partition. The constructor starts it."""

    def __init__(self, server: Server, topic: str) -> None:
        *rolled, active = sorted(server.segments(topic))
        self.megabytes = sum(segment.stat().st_size for segment in rolled) / 1e6
        self.checkpoint = server.log_directory() / "cleaner-offset-checkpoint"
        self.expected = f"{topic} 0 {int(active.stem)}"
        server.admin("config", "set", "topic", topic, "min.cleanable.dirty.ratio=0.01")
        self.began = time.monotonic()

    def is_running(self) -> bool:
        if time.monotonic() > self.began + 120:
            raise TimeoutError(f"{self.checkpoint} did not reach {self.expected}")
        return not self.checkpoint.exists() or self.expected not in self.checkpoint.read_text().splitlines()


def p99_ms(server: Server, topic: str, keep_sending: Callable[[], bool]) -> float:
    """An open loop: latency counts from the time at which a record was due."""
    with contextlib.closing(Client(server.address(), 60)) as client:
        request = client.produce_body(topic, 0, record_batch([b"x" * 1000]))
        in_flight: collections.deque[float] = collections.deque()
        due, latencies, sending = time.monotonic(), [], True
        while sending or in_flight:
            if not sending or select.select([client.socket], [], [], max(due - time.monotonic(), 0))[0]:
                await_acknowledgement(client)
                latencies.append(1000 * (time.monotonic() - in_flight.popleft()))
            else:
                client.send(wire.PRODUCE, 3, request)
                in_flight.append(due)
                due += 1 / RATE
                sending = keep_sending()
    return sorted(latencies)[len(latencies) * 99 // 100]


@contextlib.contextmanager
def workload(context: Context, server: Server) -> Iterator[Run]:
    def run() -> Sample:
        with driver.temporary_topic(server) as compacted:
            fill(server, compacted, context.size(LOG_BYTES))
            end = time.monotonic() + context.seconds(2)
            alone = p99_ms(server, measured, lambda: time.monotonic() < end)
            compaction = Compaction(server, compacted)
            compacting = p99_ms(server, measured, compaction.is_running)
            speed = compaction.megabytes / (time.monotonic() - compaction.began)
        return {"alone_p99_ms": alone, "compacting_p99_ms": compacting, "compacted_mb_per_s": speed}

    server.admin("config", "set", "broker", "default", "log.cleaner.backoff.ms=20")
    with driver.temporary_topic(server) as measured:
        create_topic(server.address(), measured)
        until(lambda: Client(server.address()).produce(measured, 0, SMALL_BATCH)[0] == 0, f"the leader of {measured}")
        yield run
    server.admin("config", "set", "broker", "default", "log.cleaner.backoff.ms=15000")
