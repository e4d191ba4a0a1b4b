# SPDX-License-Identifier: Apache-2.0
"""Failures of tiered storage that were reported for Kafka, Aiven's plug-in or Redpanda. Each test names its report."""
import contextlib
import os
import pathlib
import struct

import pytest
from tiered_topics import EARLIEST, LAST_UPLOADED, LOCAL_START, TieredTopic, delete_records, restart, use_store

from node_metrics import metric
from transaction_wire import Owner
from waiting import WAIT_SECONDS, eventually, wait_for_records, wait_until
from wire import FETCH, Client, array, record_batch, records, string

pytestmark = pytest.mark.cluster(start=False)
PAUSED = ("remote.log.copy.disable=true", "local.retention.bytes=-2")
RESUMED = ("remote.log.copy.disable=false", "local.retention.bytes=1")
LARGE = b"x" * 900


@pytest.fixture(autouse=True)
def _started(s3, cluster):
    use_store(cluster, s3.url)


def starts(s3):
    return [int(key.rsplit("/", 1)[1][:20]) for key in s3.keys(".log")]


@pytest.mark.cluster(size=3)
def test_size_retention_after_an_election_counts_each_segment_once(s3, cluster, cli):
    """KAFKA-20732. The limit is above the size of one tier, and below the sum of both."""
    topic = TieredTopic(cluster, cli, "local.retention.bytes=-2", "retention.bytes=500000")
    topic.write(450)
    topic.await_offset(LAST_UPLOADED, 399)
    (old := topic.leader).stop()
    cli.bootstrap = next(node for node in cluster.nodes if node is not old).bootstrap
    wait_until(lambda: topic.leader is not old, "the election")
    topic.await_offset(LAST_UPLOADED, 399)
    topic.await_round()  # the log now exceeds the limit, but by less than a segment
    assert topic.offset(EARLIEST) == 0 and starts(s3) == [0, 100, 200, 300, 400]


@pytest.mark.cluster(size=3)
def test_the_branch_that_an_unclean_election_discards_is_never_served(s3, cluster, cli):
    """KAFKA-15241"""
    topic = TieredTopic(cluster, cli, "min.insync.replicas=1", "unclean.leader.election.enable=true")
    cli("cluster", "reassign", "--topic", "t", "--partition", 0, "--replicas", "2,3", "--wait")
    cli("cluster", "elect", "preferred", "--topic", "t")
    wait_until(lambda: topic.partition()["leader"] == 2, "the preferred leader")
    _, ahead, behind = cluster.nodes
    topic.fill(150)
    behind.stop()
    topic.write(300, size=1001)
    topic.await_offset(LAST_UPLOADED, 399)
    ahead.stop()
    behind.start()
    wait_until(lambda: topic.partition()["leader"] == 3, "the unclean election")
    del topic.values[150:]
    topic.fill(400).expect_records()


def test_reads_cross_the_gaps_of_a_formerly_compacted_topic(cluster, node, cli):
    """KAFKA-15388"""
    node.settings["log.cleaner.backoff.ms"] = 100
    restart(node)
    topic = TieredTopic(cluster, cli, "remote.storage.enable=false", "cleanup.policy=compact", "local.retention.bytes=-2",
                        "min.cleanable.dirty.ratio=0", "internal.segment.bytes=4000")
    client = Client(node.bootstrap)
    for offset in range(42):
        batch = record_batch([LARGE], keys=[str(offset).encode() if offset % 9 == 0 else b"replaced"])
        assert eventually(lambda one=batch: client.produce("t", 0, one)) == (0, offset)

    def offsets():
        return [int(word) for word in cli("consume", "t", "--exit", "-f", "%o\\n").split()]
    kept = [0, 9, 18, 27, 36, 39, 40, 41]
    wait_for_records(lambda: offsets() == kept, "the compaction")
    topic.configure("cleanup.policy=delete")
    topic.configure("remote.storage.enable=true", "local.retention.bytes=1")
    topic.await_offset(LOCAL_START, 40)
    assert offsets() == kept
    for start in range(40):
        data = wait_for_records(lambda at=start: client.fetch("t", 0, at)[2], "a remote read")
        assert next(at for at, _, _ in records(data) if at >= start) == next(at for at in kept if at >= start)


def test_a_missing_producer_snapshot_is_rebuilt_for_the_upload(s3, cluster, node, cli):
    """aiven#649 and aiven#707"""
    topic = TieredTopic(cluster, cli, *PAUSED, "internal.segment.bytes=1024")
    owner = Owner(node.bootstrap, "owner")
    for _ in range(4):
        assert owner.write("t", LARGE)[0] == 0
    assert owner.end(commits=True) == 0
    node.stop()
    for snapshot in sorted((node.directory / "data/t-0").glob("*.snapshot"))[:-1]:
        snapshot.unlink()
    node.start()
    topic.configure(*RESUMED)
    topic.await_offset(LOCAL_START, 3)
    for offset, key in enumerate(s3.keys(".indexes")[:3]):
        assert struct.pack(">qhiq", owner.producer, 0, offset, offset) in s3.objects[key], key  # epoch, last sequence and offset


def test_read_committed_downloads_only_the_transaction_indexes_that_have_entries(s3, cluster, node, cli):
    """KAFKA-16780. One aborted transaction ends in a later remote segment, and the other in a local one."""
    topic = TieredTopic(cluster, cli, "internal.segment.bytes=1024")
    early, late, steady = (Owner(node.bootstrap, name, timeout_ms=900_000) for name in ("early", "late", "steady"))
    assert early.write("t", b"aborted" * 120)[0] == late.write("t", b"aborted" * 120)[0] == 0
    for number in range(20):
        assert steady.write("t", LARGE)[0] == steady.end(commits=True) == 0
        if number == 10:
            assert early.end(commits=False) == 0
    assert late.end(commits=False) == 0
    topic.await_offset(LOCAL_START, 38)
    restart(node)
    s3.downloads.clear()
    assert cli("consume", "t", "--exit", "--isolation", "committed").encode().split() == [LARGE] * 20
    assert 1 <= sum(key.endswith(".indexes") for key in s3.downloads) <= 2, s3.downloads


def fetch_sizes(client, topics, wait_ms):
    """The bytes of records that one fetch returns from offset 0 of each topic."""
    wanted = array([string(topic) + array([struct.pack(">iqqi", 0, 0, -1, 1 << 20)]) for topic in topics])
    response = client.call(FETCH, 6, struct.pack(">iiiib", -1, wait_ms, 1, 50 << 20, 0) + wanted)
    response.take(8)
    sizes = {}
    for _ in topics:
        name = response.string()
        response.take(8 + 2 + 24)
        response.take(16 * max(response.number("i"), 0))
        sizes[name] = len(response.take(max(response.number("i"), 0)))
    return sizes


def test_one_fetch_serves_all_remote_partitions_and_local_ones_do_not_wait(s3, cluster, node, cli):
    """KAFKA-14915"""
    for name in "abc":
        TieredTopic(cluster, cli, name=name).fill(150)
    cli("topic", "create", "local")
    cli("produce", "local", stdin="record\n")
    node.settings["remote.fetch.max.wait.ms"] = endless_ms = 10 * WAIT_SECONDS * 1000
    restart(node)
    client = Client(node.bootstrap)
    wait_for_records(lambda: client.fetch("local", 0, 0)[2], "the local partition")
    with s3.gate:
        sizes = fetch_sizes(client, ["a", "b", "c", "local"], endless_ms)
        assert not metric(node, "kafka_server_brokertopicmetrics_remotefetchrequests_total"), "the fetch waited for a remote read to fail"
    assert [name for name, size in sizes.items() if size] == ["local"]
    wait_for_records(lambda: all(fetch_sizes(client, "abc", 500).values()), "one response with records of all remote partitions")


@pytest.mark.staged
def test_more_readers_than_the_cache_has_blocks_for_download_each_byte_about_once(s3, cluster, node, cli):
    """aiven#538"""
    partitions, batch_bytes = 40, 50_000
    cli("topic", "create", "t", "--partitions", partitions, "-c", "remote.storage.enable=true", "-c", "local.retention.ms=1000")
    client, batch = Client(node.bootstrap), record_batch([bytes(batch_bytes)])
    for partition in list(range(partitions)) * 20:
        wait_until(lambda index=partition: client.produce("t", index, batch)[0] == 0, "a write")
    wait_for_records(lambda: not any(path.stat().st_size for path in node.directory.glob("data/t-*/*.log")), "the uploads")
    node.settings["cairn.remote.storage.cache.bytes"] = 32 << 20
    restart(node)
    client, s3.sent_bytes = Client(node.bootstrap), 0
    for offset in range(0, 20, 4):
        for partition in range(partitions):
            wait_for_records(lambda index=partition, at=offset: client.fetch("t", index, at, 4 * len(batch))[2], "a remote read")
    assert s3.sent_bytes < 1.5 * partitions * 20 * batch_bytes


def test_deleted_segments_do_not_stay_open(cluster, node, cli):
    """aiven#513 and aiven#736"""
    topic = TieredTopic(cluster, cli, "local.retention.bytes=-2")
    topic.write(450)
    topic.expect_records()
    topic.configure("local.retention.bytes=1")
    topic.await_offset(LOCAL_START, 400)
    topic.expect_records()

    def expect_space_returned():
        targets = []
        for link in pathlib.Path(f"/proc/{node.process.pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                targets.append(os.readlink(link))
        assert not [target for target in targets if "/t-0/" in target and "deleted" in target]
        assert [path.name for path in (node.directory / "data/t-0").glob("*.log*")] == [f"{400:020}.log"]
    eventually(expect_space_returned)


def test_uploads_resume_after_the_log_start_has_passed_the_uploaded_records(s3, cluster, cli):
    """redpanda#26052"""
    topic = TieredTopic(cluster, cli).fill(150)
    topic.configure(*PAUSED)
    topic.write(300)
    delete_records(topic.leader, "t", 250)
    wait_for_records(lambda: starts(s3) == [], "the deletion of the remote segment")
    topic.configure(*RESUMED)
    topic.await_offset(LOCAL_START, 400)
    assert starts(s3) == [250, 300]
    topic.expect_records(250)
