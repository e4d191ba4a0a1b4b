# SPDX-License-Identifier: Apache-2.0
"""Disk faults: what librdkafka and Java clients with default timeouts see when one disk of three hangs, is slow, full or corrupt."""

import contextlib
import time
from collections.abc import Callable

import driver
import protocol
from default_producers import LIBRARIES, bootstrap, have_written, leaders, longest_pauses, per_library, producing
from protocol import Client, bit_flips, record_batch, steady_clients, until, waiting
from rows import Context, Metric, Row, Run, Sample, Section, Setup, Workload
from sections.failover import plain_broker
from servers import Server

SETTINGS = "defaults, acks=all, 3 replicas, ext4"
RECORDS = 100
# The longest observation, in seconds. A server that has not recovered by then gets this figure.
WRITE_LIMIT, READ_LIMIT = 40, 10
SLOW_SECONDS, LATENCY_SECONDS = 30, 5  # latency is measured over the end of the slow period
FLUSH_DELAY = 0.3

Victim = Callable[[int], int]  # gets the active controller


def choose(server: Server, victim: Victim) -> int:
    return victim(until(lambda: protocol.active_controller(server.address()), "an active controller"))


def pauses(server: Server, victim: int, fault: str) -> Sample:
    """Observes until the victim leads nothing and all partitions take writes again, or until the limit."""
    with producing(server) as (topic, producers):
        began = time.monotonic()
        left = lambda: began + WRITE_LIMIT - time.monotonic()
        getattr(server.disks[victim], fault)()
        waiting.poll(lambda: (found := leaders(server, victim % 3 + 1, topic)) and victim not in found, left())
        moved = time.monotonic()
        waiting.poll(lambda: have_written(producers, moved, 10), left())
        sample = longest_pauses(producers, began)
        server.disks[victim].recover()
    return sample


def write_fault(fault: str, victim: Victim) -> Workload:
    """`fault` is a method of LoopDisk."""
    def workload(_: Context, server: Server) -> contextlib.nullcontext[Run]:
        return contextlib.nullcontext(lambda: pauses(server, choose(server, victim), fault))
    return workload


def slow_disk(context: Context, server: Server) -> contextlib.nullcontext[Run]:
    def run() -> Sample:
        disk = server.disks[choose(server, plain_broker)]
        with producing(server) as (_, producers):
            def latencies(key: str) -> Sample:
                since = time.monotonic()
                time.sleep(context.seconds(LATENCY_SECONDS))
                until(lambda: all(producer.records[-1].ended > since for producer in producers.values()), "acknowledgements")
                return {f"{library}_{key}": producer.median_latency(since) for library, producer in producers.items()}
            usual = latencies("usual")
            disk.delay_flushes(FLUSH_DELAY)
            time.sleep(context.seconds(SLOW_SECONDS - LATENCY_SECONDS))
            slow = latencies("slow")
            disk.recover()
        return usual | slow
    return contextlib.nullcontext(run)


def fill_topic(server: Server, topic: str) -> dict[tuple[int, int], str]:
    """One partition, led by node 1, with one batch for each record."""
    protocol.create_assigned_topic(server.address(), topic, server.nodes)
    written = {}
    with contextlib.closing(Client(server.address(), 60)) as client:
        for number in range(RECORDS):
            value = f"value-{number:04}"
            _, offset = until(lambda: (result := client.produce(topic, 0, record_batch([value.encode()])))[0] == 0 and result, "a write")
            written[0, offset] = value
    return written


def corrupt_batch(_: Context, server: Server) -> contextlib.nullcontext[Run]:
    def leads(topic: str) -> bool:
        protocol.elect_preferred_leaders(server.address())
        return leaders(server, 1, topic) == {1}

    def read(library: str, topic: str, values: dict[tuple[int, int], str]) -> float:
        with steady_clients.SteadyConsumer(library, bootstrap(server), topic, 1) as consumer:
            until(lambda: consumer.records or consumer.errors, "the first response")
            return consumer.seconds_to_last_record() if waiting.poll(lambda: consumer.has_read(values), READ_LIMIT) else READ_LIMIT

    def run() -> Sample:
        topics = {library: next(driver.TOPICS) for library in LIBRARIES}  # the first read of a topic causes its repair
        written = {topic: fill_topic(server, topic) for topic in topics.values()}
        server.stop(1)
        for topic in topics.values():
            bit_flips.flip_bit(server.log_directory(1).glob(f"{topic}-0/*.log"), b"value-%04d" % (RECORDS // 2))
        server.start(1)
        until(lambda: all(map(leads, topics.values())), "node 1 to lead again")
        return {f"{library}_read": read(library, topic, written[topic]) for library, topic in topics.items()}
    return contextlib.nullcontext(run)


def fault_row(key: str, title: str, workload: Workload, metrics: list[Metric]) -> Row:
    return Row(key, title, SETTINGS, Setup.FRESH_FAULTY_DISKS, workload, metrics, warm_up_runs=0, restarts=True, once=True)


PAUSES = per_library("pause", f"longest produce pause, s (at most {WRITE_LIMIT})")

SECTION = Section("disks", pairs=1, tables={
    "Fault": [
        fault_row("hung-disk", "The device of a broker hangs", write_fault("hang", plain_broker), PAUSES),
        fault_row("hung-controller-disk", "The device of the active controller hangs", write_fault("hang", lambda node: node), PAUSES),
        fault_row("slow-disk", "One device takes 300 ms per flush", slow_disk,
                  [*per_library("usual", "median latency before, ms", 1000),
                   *per_library("slow", f"median latency after {SLOW_SECONDS - LATENCY_SECONDS} to {SLOW_SECONDS} s, ms", 1000)]),
        fault_row("full-disk", "One disk is full", write_fault("fill", plain_broker), PAUSES),
        fault_row("corrupt-batch", "A bit of a batch is flipped on the leader", corrupt_batch,
                  per_library("read", f"until all records are read correctly, s (at most {READ_LIMIT})"))],
})
