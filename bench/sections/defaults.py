# SPDX-License-Identifier: Apache-2.0
"""Defaults against defaults: Cairn flushes before it acknowledges, Kafka does not."""

import compaction
import driver
import java_tools
from driver import CPU_PER_GB, P50, P99, THROUGHPUT
from rows import Metric, Row, Section, Setup

PARTITIONS = {1: "1 partition", 12: "12 partitions"}


def latency_row(name: str, acks: int) -> Row:
    workload = driver.on_new_topic(f"latency --rate 1000 --partitions 1 --record-bytes 100 --acks {acks}", 3)
    return Row(f"latency-acks-{name}", "1,000 records/s of 100 B, one consumer; end-to-end latency", f"defaults, acks={name}",
               Setup.ONE_NODE, workload, [Metric("server_us_per_record", "CPU per record, µs"), P50, P99])


SECTION = Section("defaults", pairs=5, published=("java-producer-12",), tables={
    "Kafka's tools, one node": [
        *(Row(f"java-producer-{count}", f"`kafka-producer-perf-test`, {PARTITIONS[count]}", "defaults (acks=all, idempotent)",
              Setup.ONE_NODE, java_tools.producer(count), java_tools.METRICS) for count in (1, 12)),
        Row("java-consumer", "`kafka-consumer-perf-test`, 12 partitions", "defaults", Setup.ONE_NODE, java_tools.consumer,
            java_tools.METRICS)],
    "Latency and reads, one node": [
        latency_row("all", -1),
        latency_row("1", 1),
        Row("cached-fetch", "Cached fetch, 1 MiB per request", "defaults", Setup.ONE_NODE, driver.cached_fetch, [THROUGHPUT, CPU_PER_GB]),
        Row("compaction", "500 records/s while another log of 300 MB and 100,000 keys is compacted",
            "defaults, acks=all, `log.cleaner.backoff.ms=20`", Setup.ONE_NODE, compaction.workload, compaction.METRICS)],
})
