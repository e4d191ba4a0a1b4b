# SPDX-License-Identifier: Apache-2.0
"""Cairn on a volume behind a network, which bench/slow_flush imitates. Kafka does not flush records, so it runs on the plain disk."""

from lasting_loads import full_load, steady
from rows import Metric, Row, Section, Setup
from sections.sustained import AT_FULL_LOAD, CORES, LARGE_BATCHES, MOST_BYTES, SMALL_BATCHES

ACKNOWLEDGEMENT = [Metric("ack_p50_us", "p50, ms", 0.001), Metric("ack_p99_us", "p99, ms", 0.001), CORES]
RECORDS = steady("--batch-bytes 1 --record-bytes 1000 --rate 1000", 12)

LATENCY = [
    Row("slow-three", "Three nodes", "defaults", Setup.SLOW_THREE_NODES, RECORDS, ACKNOWLEDGEMENT, cairn_only=True),
    Row("slow-three-shards", "Three nodes", "3 shards", Setup.SLOW_THREE_SHARDS, RECORDS, ACKNOWLEDGEMENT, cairn_only=True),
    Row("slow-one", "One node", "defaults", Setup.SLOW_NODE, RECORDS, ACKNOWLEDGEMENT, cairn_only=True)]
THROUGHPUT = [
    Row(f"slow-full-{size}k", f"{size} KiB batches, 12 partitions", "four connections", Setup.ADDED_MILLISECOND,
        full_load(f"{batches} --connections 4", 12, MOST_BYTES), AT_FULL_LOAD, warm_up_runs=0)
    for size, batches in ((16, SMALL_BATCHES), (128, LARGE_BATCHES))]

SECTION = Section("slow-volume", pairs=2, wide=True, published=("slow-three", "slow-one", *(row.key for row in THROUGHPUT)),
                  tables={"Acknowledgement at 1,000 records/s": LATENCY, "At full load, 1 ms added": THROUGHPUT})
