# SPDX-License-Identifier: Apache-2.0
"""Tiered storage with a folder as the store: uploads, reads, retention, deletion and replication."""
import json
import subprocess
import time

import pytest
from tiered_topics import EARLIEST, FIRST_PENDING, LAST_UPLOADED, LATEST, LOCAL_START, TieredTopic, delete_records, use_store

from console_client import Console
from node_metrics import metric, metrics
from waiting import eventually, wait_for_records, wait_until
from wire import Client

pytestmark = pytest.mark.cluster(start=False)


@pytest.fixture
def store(cluster, folder):
    use_store(cluster, f"file://{folder}")
    return folder


def segments(store):
    return sorted(int(path.name[:20]) for path in store.rglob("*.log"))


def is_empty(store):
    return not any(path.is_file() and not path.name.startswith("cairn-owner-") for path in store.rglob("*"))


@pytest.mark.promise
@pytest.mark.tsan
def test_records_leave_the_disk_and_stay_readable_after_a_crash(store, cluster, node, cli):
    topic = TieredTopic(cluster, cli).fill()
    assert segments(store) == [0, 100, 200, 300]
    assert [topic.offset(time_) for time_ in (EARLIEST, LOCAL_START, LAST_UPLOADED, FIRST_PENDING, 0)] == [0, 400, 399, 400, 0]
    topic.expect_records()

    def expect_figures():
        tiers = topic.partition()["tiers"]
        assert (tiers["local_start"], tiers["remote_segments"], tiers["backlog_bytes"]) == (400, 4, 0), tiers
        assert tiers["remote_bytes"] == sum(path.stat().st_size for path in store.rglob("*.log"))
        for name in ("remotelogsizebytes", "remotecopybytes_total"):
            assert metrics(node)[f"kafka_server_brokertopicmetrics_{name}"] == dict.fromkeys(("", 'topic="t"'), tiers["remote_bytes"])
        assert json.loads(cli.attempt("doctor", "--sample", 0, "--json").stdout)["tiers"]["remote_bytes"] == tiers["remote_bytes"]
        assert int(Console(node.http_port).get("/topic", name="t")["tiers"]["remote_size"]) == tiers["remote_bytes"]
    eventually(expect_figures)
    assert f"in file://{store}, 0 closed segments" in cli.attempt("doctor", "--sample", 0).stdout
    assert sum(len(page["items"]) for page in Console(node.http_port).browse("t", **{"from": "oldest"})) == 450
    for end in (node.kill, node.stop):
        end()
        node.start()
        topic.expect_records()


@pytest.mark.tsan
def test_delete_records_retention_and_topic_deletion_free_the_store(store, cluster, node, cli):
    topic = TieredTopic(cluster, cli).fill()
    delete_records(topic.leader, "t", 150)
    wait_for_records(lambda: segments(store) == [100, 200, 300], "the deletion of the first segment")
    assert Client(topic.leader.bootstrap).fetch("t", 0, 149)[0] == 1
    topic.expect_records(150)
    topic.configure("retention.bytes=200000")
    wait_for_records(lambda: segments(store) == [200, 300], "retention")
    assert topic.offset(EARLIEST) == 200
    topic.expect_records(200)
    cli("topic", "delete", "t")
    wait_for_records(lambda: is_empty(store), "an empty store")
    wait_until(lambda: metrics(node)["kafka_server_brokertopicmetrics_remotecopyrequests_total"] == {"": 4}, "only the total")


def test_switching_off_keeps_or_deletes_the_remote_records_as_requested(store, cluster, cli):
    topic = TieredTopic(cluster, cli).fill()
    assert "remote.log.delete.on.disable" in cli.attempt("config", "set", "topic", "t", "remote.storage.enable=false").stderr
    topic.configure("remote.log.copy.disable=true", "local.retention.bytes=-2")
    topic.write(300)
    time.sleep(1)
    assert segments(store) == [0, 100, 200, 300]
    topic.expect_records()
    topic.configure("remote.storage.enable=false", "remote.log.delete.on.disable=true")
    wait_for_records(lambda: is_empty(store), "an empty store")
    topic.expect_records(400)


def test_an_idle_partition_with_future_timestamps_leaves_the_disk(store, cluster, cli):
    topic = TieredTopic(cluster, cli, "local.retention.bytes=-2", "local.retention.ms=500")
    topic.write(150, timestamp=int(time.time() + 1800) * 1000)
    topic.await_offset(LOCAL_START, 150)
    topic.expect_records()


def test_an_open_transaction_is_not_uploaded(store, cluster, cli):
    topic = TieredTopic(cluster, cli, "internal.segment.bytes=1024")
    command = cli.command("produce", "t", "--transactional-id", "open", "--records-per-transaction", 100)
    with subprocess.Popen(command, stdin=subprocess.PIPE) as producer:
        for count in (1, 2, 3):
            producer.stdin.write(b"x" * 800 + b"\n")
            producer.stdin.flush()
            topic.await_offset(LATEST, count)
        time.sleep(1)
        assert segments(store) == []
    wait_for_records(lambda: segments(store) == [0, 1], "the uploads after the commit")


def test_a_share_group_reads_both_tiers(store, cluster, cli):
    topic = TieredTopic(cluster, cli).fill()
    cli("config", "set", "group", "workers", "share.auto.offset.reset=earliest")
    assert sorted(cli("consume", "t", "--share", "workers", "--count", 450).encode().split()) == sorted(topic.values)


@pytest.mark.cluster(size=3)
@pytest.mark.tsan
def test_a_follower_that_is_behind_copies_only_the_tail_and_then_leads(store, cluster, cli):
    topic = TieredTopic(cluster, cli).fill(50)
    first, second, third = (cluster.nodes[id_ - 1] for id_ in topic.partition()["replicas"])
    second.stop()
    topic.fill(500)
    second.start()
    wait_until(lambda: len(topic.partition()["isr"]) == 3, "the follower's return")
    assert metric(second, "kafka_server_brokertopicmetrics_buildremotelogauxstaterequests_total") >= 1
    assert [int(path.stem) for path in (second.directory / "data/t-0").glob("*.log")] == [500]
    first.stop()
    wait_until(lambda: topic.leader is second, "the election")
    topic.fill(200).expect_records()
    assert third.process.poll() is None
