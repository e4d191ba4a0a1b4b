# SPDX-License-Identifier: Apache-2.0
"""Loads that last for many checkpoints of the journal, with acks=all."""

from driver import CPU_PER_GB, FLUSH, NO_FLUSH, P50, P99, THROUGHPUT
from lasting_loads import full_load, java, steady, steady_beside_backlog
from rows import README_PAIRS, Chart, Metric, Panel, Row, Section, Setup, Workload

P999 = Metric("p999_us", "p99.9, ms", 0.001)
CORES = Metric("server_cores", "CPU, % of a core", 100)
BYTES_WRITTEN = Metric("device_bytes_per_byte", "bytes written per byte")
AT_A_RATE = [P50, P99, P999, CORES, BYTES_WRITTEN]
AT_FULL_LOAD = [THROUGHPUT, P50, P99, P999, CPU_PER_GB, BYTES_WRITTEN]

TWENTY_MB = "--batch-bytes 32768 --rate 630"
SHORT_RETENTION = f"--config segment.bytes={16 << 20} --config retention.bytes={16 << 20}"
SMALL_RECORDS = "--batch-bytes 1 --record-bytes 200 --rate 4000"
LARGE_BATCHES, SMALL_BATCHES = "--batch-bytes 131072 --in-flight 5", "--batch-bytes 16384 --in-flight 5"
FOUR_CONNECTIONS = f"{LARGE_BATCHES} --connections 4"
MOST_BYTES, MOST_BYTES_ON_THE_VOLUME = 20_000_000_000, 7_500_000_000
PARTITIONS = {count: "1 partition" if count == 1 else f"{count:,} partitions" for count in (1, 12, 100, 200, 2000)}


def row(key: str, title: str, workload: Workload, metrics: list[Metric], setup: Setup = Setup.ONE_NODE, settings: str = "defaults") -> Row:
    pairs = README_PAIRS if key in ("steady-100", "full-16k-12", "flush-one", "no-flush-one") else None
    return Row(key, title, settings, setup, workload, metrics, warm_up_runs=0, pairs=pairs)


STEADY = [row(f"steady-{count}", f"20 MB/s in 32 KiB batches, {PARTITIONS[count]}", steady(TWENTY_MB, count), AT_A_RATE,
              Setup.SEPARATE_VOLUMES) for count in (12, 100, 2000)]
FULL = [
    *(row(f"full-16k-{count}", f"16 KiB, {PARTITIONS[count]}", full_load(SMALL_BATCHES, count, MOST_BYTES), AT_FULL_LOAD)
      for count in (1, 12, 200)),
    *(row(key, "16 KiB", full_load(f"{SMALL_BATCHES} {config}", 12, MOST_BYTES), AT_FULL_LOAD, settings=settings)
      for key, config, settings in (("no-flush-one", NO_FLUSH, "neither flushes"), ("flush-one", FLUSH, "both flush"))),
    row("four-128k", "128 KiB, four connections", full_load(FOUR_CONNECTIONS, 12, MOST_BYTES), AT_FULL_LOAD),
    *(row(key, title, full_load(load, 12, MOST_BYTES_ON_THE_VOLUME), AT_FULL_LOAD, Setup.LIMITED_VOLUME, "limited volume")
      for key, title, load in (("four-128k-limited", "128 KiB, four connections", FOUR_CONNECTIONS),
                               ("full-128k-limited", "128 KiB", LARGE_BATCHES)))]

SECTION = Section("sustained", pairs=2, wide=True, published=("steady-100", *(row.key for row in FULL)), tables={
    "At a fixed rate": [
        *STEADY,
        row("steady-retention", "20 MB/s, 12 partitions, while retention deletes", steady(f"{TWENTY_MB} {SHORT_RETENTION}", 12), AT_A_RATE,
            Setup.SHORT_RETENTION, "`segment.bytes` and `retention.bytes` 16 MiB, checked every second"),
        row("steady-backlog", "20 MB/s, 100 partitions, while an uncached backlog of 4 GB is read", steady_beside_backlog(TWENTY_MB, 100),
            [*AT_A_RATE, Metric("drain_mb_per_s", "backlog, MB/s")]),
        row("java-three", "Java, three nodes: 200 records/s, 12 partitions, 2 consumers", java("1 2 200 linger.ms=1", 12), AT_A_RATE,
            Setup.THREE_NODES, "`linger.ms=1`, 3 replicas"),
        *(row(f"java-keyed-{codec}", "Java: 50 producers, 500 records/s, 288 partitions, 4 consumers",
              java(f"50 4 500 linger.ms=1 compression.type={codec}", 288), AT_A_RATE, settings=f"`linger.ms=1`{text}")
          for codec, text in (("none", ""), ("lz4", ", lz4")))],
    "At full load": [*FULL, row("full-128k", "128 KiB", full_load(LARGE_BATCHES, 12, MOST_BYTES), AT_FULL_LOAD)],
    "Cairn with more shards": [
        row(key, "4,000 records/s of 200 B, 100 partitions", steady(SMALL_RECORDS, 100), AT_A_RATE, setup, settings)
        for key, setup, settings in (("small-records", Setup.EIGHT_SHARDS, "defaults"),
                                     ("small-records-limited", Setup.EIGHT_SHARDS_LIMITED, "limited volume"))],
}, chart=Chart("sustained", "Latency at a fixed rate, and throughput at full load, of Cairn and Kafka", [[
    Panel("20 MB/s: p99 in ms (less is better)", P99, {PARTITIONS[100]: "steady-100"}),
    Panel("16 KiB batches: MB/s (more is better)", THROUGHPUT, {PARTITIONS[count]: f"full-16k-{count}" for count in (1, 12, 200)})]]))
