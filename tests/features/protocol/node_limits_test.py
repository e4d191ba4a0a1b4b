#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Limits belong to the node: with eight shards, one shard may use all of a limit, and all together stay within it.

    node_limits_test.py [CHECK...]
"""
import pathlib
import re
import sys
import time

from cairn_process import CAIRN, run
from clusters import temporary_node, temporary_cluster
from waiting import wait_until
from checks import run_checks
from wire import Client, record_batch

SHARDS = 8


def append(client: Client, topic: str, partition: int, batch: bytes) -> None:
    wait_until(lambda: client.produce(topic, partition, batch)[0] == 0, 20, "an append")


def a_reassignment_keeps_its_throttle(_: pathlib.Path) -> None:
    """Each shard may have one fetch in flight when the rate is reached, so fetches are small here."""
    rate, seconds, batches = 400_000, 5, 25
    batch = record_batch([b"x" * (rate * seconds // SHARDS // batches)])
    with temporary_cluster(cairn_data_shards=SHARDS, replica_fetch_max_bytes=2 * len(batch), min_insync_replicas=1) as cluster:
        def command(*words: str) -> str:
            return run(CAIRN, "-b", cluster.bootstrap, *words)
        command("topic", "create", "moved", *["--assign", "1"] * SHARDS)
        client = Client(cluster.nodes[0].bootstrap)
        for partition in range(SHARDS):
            for _batch in range(batches):
                append(client, "moved", partition, batch)
        began = time.monotonic()
        command("cluster", "reassign", "--topic", "moved", "--brokers", "2", "--throttle", str(rate), "--wait")
        took = time.monotonic() - began
        print(f"{rate * seconds} bytes at {rate} a second took {took:.1f} s")
        assert took > 0.7 * seconds, took
        assert all(leader == 2 for leader, _isr in client.partitions("moved").values())


def one_partition_is_compacted_with_the_whole_dedupe_buffer(_: pathlib.Path) -> None:
    keys = 10_000  # 240 KB in the cleaner's map
    with temporary_node(cairn_data_shards=SHARDS, log_cleaner_dedupe_buffer_size=1_200_000, log_cleaner_backoff_ms=50) as node:
        client = Client(node.bootstrap)
        assert client.create_topic("table", cleanup_policy="compact", min_cleanable_dirty_ratio=0, segment_ms=1000) == 0
        written = int(time.time() * 1000) - 60_000
        for first in range(0, keys, 1000):
            names = [b"%d" % key for key in range(first, first + 1000)]
            append(client, "table", 0, record_batch(names, keys=names, first_timestamp=written))
        append(client, "table", 0, record_batch([b"rolls"], keys=[b"last"]))

        def passes() -> list[int]:
            return [int(end) for end in re.findall(r"cleaned: partition=table-0 from=\d+ to=(\d+)", node.log.read_text())]
        wait_until(lambda: keys in passes(), 30, "the compaction")
        assert passes() == [keys], passes()


if __name__ == "__main__":
    run_checks(a_reassignment_keeps_its_throttle, one_partition_is_compacted_with_the_whole_dedupe_buffer)
