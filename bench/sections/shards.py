# SPDX-License-Identifier: Apache-2.0
"""Cairn with 1, 2, 4, ... data shards, up to the number of cores. One client process runs for every two cores."""

import contextlib
from collections.abc import Iterator

import driver
import watch
from driver import CPU_PER_GB, CPU_PER_REQUEST, REQUESTS, THROUGHPUT
from rows import Context, Metric, Row, Run, Sample, Section, Setup, Workload
from servers import Server

CLIENTS = max(1, watch.CORES // 2)
SMALL = "--acks -1 --batch-bytes 1 --record-bytes 100 --in-flight 5 --idempotent"


def run_clients(context: Context, server: Server, loads: list[str]) -> Sample:
    processes = [driver.start(server, f"{load} {driver.WARM_UP} --seconds {context.seconds(2)} --bytes {10**12}") for load in loads]
    samples = [driver.finish(process) for process in processes]
    rates = {metric.key: sum(sample[metric.key] for sample in samples) for metric in (THROUGHPUT, REQUESTS) if metric.key in samples[0]}
    # Each client divides the whole CPU time of the server by its own share of the work.
    costs = {metric.key: 1 / sum(1 / sample[metric.key] for sample in samples)
             for metric in (CPU_PER_GB, CPU_PER_REQUEST) if metric.key in samples[0]}
    return rates | costs


def produce(arguments: str) -> Workload:
    def workload(context: Context, server: Server) -> contextlib.nullcontext[Run]:
        def run() -> Sample:
            with contextlib.ExitStack() as stack:
                topics = [stack.enter_context(driver.temporary_topic(server)) for _ in range(CLIENTS)]
                return run_clients(context, server, [f"produce --topic {topic} {arguments}" for topic in topics])
        return contextlib.nullcontext(run)
    return workload


@contextlib.contextmanager
def fetch(context: Context, server: Server) -> Iterator[Run]:
    with driver.temporary_topic(server) as topic:
        driver.fill(server, topic, context.size(400_000_000), partitions=4)
        yield lambda: run_clients(context, server, [f"fetch --topic {topic} --partitions 4 --connections 4"] * CLIENTS)


def row(key: str, title: str, settings: str, workload: Workload, metrics: list[Metric]) -> Row:
    return Row(f"shards-{key}", title, settings, Setup.SHARDS, workload, metrics)


SECTION = Section("shards", tables={
    "One node": [
        row("own-partition", "One record per request, 16 connections with one partition each", "defaults, acks=all",
            produce(f"{SMALL} --partitions 16 --connections 16 --own-partition"), [REQUESTS, CPU_PER_REQUEST]),
        row("all-partitions", "One record per request, 10 connections that each write to 100 partitions", "defaults, acks=all",
            produce(f"{SMALL} --partitions 100 --connections 10"), [REQUESTS, CPU_PER_REQUEST]),
        row("batches", "Produce, 12 partitions", "defaults, acks=all", produce(f"{driver.BATCHES_16K} --partitions 12"),
            [THROUGHPUT, CPU_PER_GB]),
        row("fetch", "Cached fetch, 4 connections with one partition each", "defaults", fetch, [THROUGHPUT, CPU_PER_GB])],
})
