# SPDX-License-Identifier: Apache-2.0
"""Start-up and memory. Every row has new servers, and times count from the exec of the server."""

import contextlib
import dataclasses
import os
import pathlib
import signal
import socket
import struct
import tempfile
import time
from collections.abc import Callable, Iterator

import driver
import protocol
import watch
from protocol import SMALL_BATCH, Client, cairn_testing, until, wire
from rows import README_PAIRS, Context, Metric, Row, Run, Sample, Section, Setup, Workload
from servers import PROGRAMS, Kafka, Server, evict

CONNECTIONS = 5_000
PER_TOPIC = 1_000  # partitions
RESET_ON_CLOSE = struct.pack("ii", 1, 0)  # otherwise the ports stay in TIME_WAIT for a minute
FIRST_ACK = Metric("seconds", "until the first acknowledgement, s")


def idle_kib(server: Server) -> int:
    time.sleep(1)
    server.settle()
    return watch.resident_kib(server.running[1])


def seconds_to_first_ack(server: Server, topic: str) -> float:
    began = time.monotonic()
    server.start()
    until(lambda: Client(server.address()).produce(topic, 0, SMALL_BATCH)[0] == 0, "the first acknowledgement")
    return time.monotonic() - began


def kib_per_connection(server: Server, count: int, idle: int) -> float:
    """Each connection has sent one request."""
    with contextlib.ExitStack() as stack:
        for _ in range(count):
            client = stack.enter_context(contextlib.closing(Client(server.address(), 60)))
            client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET_ON_CLOSE)
            client.call(wire.API_VERSIONS, 0, b"")
        return (idle_kib(server) - idle) / count


def clean_restart(context: Context, server: Server) -> contextlib.nullcontext[Run]:
    def run() -> Sample:
        server.stop()
        seconds = seconds_to_first_ack(server, "first")
        idle = idle_kib(server)
        return {"seconds": seconds, "idle_kib": idle, "kib_per_connection": kib_per_connection(server, context.size(CONNECTIONS), idle)}
    return contextlib.nullcontext(run)


def crash_restart(context: Context, server: Server) -> contextlib.nullcontext[Run]:
    def run() -> Sample:
        with driver.temporary_topic(server) as topic:
            driver.fill(server, topic, context.size(1_000_000_000))
            loaded = watch.resident_kib(server.running[1])
            server.stop(how=signal.SIGKILL)
            return {"seconds": seconds_to_first_ack(server, topic), "loaded_kib": loaded}
    return contextlib.nullcontext(run)


def cold_start(partitions: int) -> Workload:
    @contextlib.contextmanager
    def workload(context: Context, server: Server) -> Iterator[Run]:
        topics = [f"many{index}" for index in range(context.size(partitions // PER_TOPIC))]
        empty = idle_kib(server)
        for topic in topics:
            protocol.create_topic(server.address(), topic, PER_TOPIC)
            until(lambda: protocol.write_to_each(server.address(), topic, PER_TOPIC), f"a record in each partition of {topic}")

        def run() -> Sample:
            server.stop()
            os.sync()
            for directory, _, names in os.walk(server.log_directory()):
                for name in names:
                    evict(os.path.join(directory, name))
            began = time.monotonic()
            server.start()
            for topic in topics:
                until(lambda: protocol.count_served(server.address(), {topic: list(range(PER_TOPIC))}) == PER_TOPIC, f"topic {topic}")
            return {"seconds": time.monotonic() - began, "kib_per_partition": (idle_kib(server) - empty) / (len(topics) * PER_TOPIC)}
        yield run
    return workload


def pass_record(cairn: Callable[..., str]) -> None:
    cairn("topic", "create", "orders", "--partitions", "6")
    cairn("produce", "orders", stdin="first\n")
    cairn("consume", "orders", "--group", "readers", "--count", "1")


def new_cluster(nodes: int) -> Workload:
    """Cairn is started as by the pytest fixture, and Kafka by the command of --with-kafka, which also formats it."""
    def workload(context: Context, server: Server) -> contextlib.nullcontext[Run]:
        os.environ["CAIRN_PROGRAMS"] = str(PROGRAMS)

        def run() -> Sample:
            with contextlib.ExitStack() as stack:
                folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=server.directory)))
                began = time.monotonic()
                if isinstance(server, Kafka):
                    fresh = Kafka(folder / "kafka", server.tool, nodes)
                    stack.callback(fresh.stop, how=signal.SIGKILL)
                    fresh.start()
                    pass_record(fresh.admin)
                else:
                    pass_record(stack.enter_context(cairn_testing.Cluster(nodes, parent=folder)).run)
                return {"seconds": time.monotonic() - began}
        return contextlib.nullcontext(run)
    return workload


def row(key: str, title: str, workload: Workload, metrics: list[Metric], cairn_only: bool = False) -> Row:
    return Row(key, title, "defaults", Setup.FRESH_NODE, workload, metrics, warm_up_runs=0, restarts=True, cairn_only=cairn_only)


COLD_START = [Metric("seconds", "until all partitions serve, s"), Metric("kib_per_partition", "memory per partition, KiB")]
NEW_CLUSTER = [Metric("seconds", "until a group has read a record, s")]

CLEAN_RESTART = row("restart-clean", "Restart after SIGTERM, one partition", clean_restart, [
    FIRST_ACK, Metric("idle_kib", "idle memory, MiB", 1 / 1024),
    Metric("kib_per_connection", f"memory per connection with {CONNECTIONS:,}, KiB")])

SECTION = Section("startup", published=("restart-clean", "restart-eight-shards", "cold-start-100000", "new-1", "new-3"), tables={
    "One node": [
        dataclasses.replace(CLEAN_RESTART, pairs=README_PAIRS),
        dataclasses.replace(CLEAN_RESTART, key="restart-eight-shards", settings="8 shards", setup=Setup.FRESH_EIGHT_SHARDS,
                            cairn_only=True, pairs=README_PAIRS),
        row("restart-crash", "Restart after kill -9, 1 GB just written to one partition", crash_restart,
            [FIRST_ACK, Metric("loaded_kib", "memory after writing 1 GB, MiB", 1 / 1024)]),
        row("cold-start-2000", "Cold start, 2,000 written partitions", cold_start(2_000), COLD_START),
        row("cold-start-100000", "Cold start, 100,000 written partitions", cold_start(100_000), COLD_START, cairn_only=True)],
    "A new cluster for a test": [
        dataclasses.replace(row("new-1", "One broker", new_cluster(1), NEW_CLUSTER), pairs=README_PAIRS),
        row("new-3", "Three brokers", new_cluster(3), NEW_CLUSTER)],
})
