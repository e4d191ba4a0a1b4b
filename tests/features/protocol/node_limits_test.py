# SPDX-License-Identifier: Apache-2.0
"""Limits belong to the node: with eight shards, one shard may use all of a limit, and all together stay within it."""
import re
import time

import pytest

from waiting import wait_for_records, wait_until
from wire import Client, record_batch

SHARDS = 8

pytestmark = pytest.mark.cluster(cairn_data_shards=SHARDS)


def append(client: Client, topic: str, partition: int, batch: bytes) -> None:
    wait_for_records(lambda: client.produce(topic, partition, batch)[0] == 0, "an append")


@pytest.mark.cluster(size=3, start=False, min_insync_replicas=1)
def test_a_reassignment_keeps_its_throttle(cluster, cli):
    """Each shard may have one fetch in flight when the rate is reached, so fetches are small here."""
    rate, seconds, batches = 400_000, 5, 25
    batch = record_batch([b"x" * (rate * seconds // SHARDS // batches)])
    for node in cluster.nodes:
        node.settings["replica.fetch.max.bytes"] = 2 * len(batch)
    cluster.start()
    cli("topic", "create", "moved", *["--assign", "1"] * SHARDS)
    client = Client(cluster.nodes[0].bootstrap)
    for partition in range(SHARDS):
        for _batch in range(batches):
            append(client, "moved", partition, batch)
    began = time.monotonic()
    cli("cluster", "reassign", "--topic", "moved", "--brokers", "2", "--throttle", str(rate), "--wait")
    took = time.monotonic() - began
    assert took > 0.7 * seconds, took
    wait_until(lambda: all(leader == 2 for leader, _isr in client.partitions("moved").values()), "the new leaders in the metadata")


@pytest.mark.cluster(log_cleaner_dedupe_buffer_size=1_200_000, log_cleaner_backoff_ms=50)
def test_one_partition_is_compacted_with_the_whole_dedupe_buffer(node):
    keys = 10_000  # 240 KB in the cleaner's map
    client = Client(node.bootstrap)
    assert client.create_topic("table", cleanup_policy="compact", min_cleanable_dirty_ratio=0, segment_ms=1000) == 0
    written = int(time.time() * 1000) - 60_000
    for first in range(0, keys, 1000):
        names = [b"%d" % key for key in range(first, first + 1000)]
        append(client, "table", 0, record_batch(names, keys=names, first_timestamp=written))
    append(client, "table", 0, record_batch([b"rolls"], keys=[b"last"]))

    def passes() -> list[int]:
        return [int(end) for end in re.findall(r"cleaned: partition=table-0 from=\d+ to=(\d+)", node.log.read_text())]
    wait_until(lambda: keys in passes(), "the compaction")
    assert passes() == [keys], passes()
