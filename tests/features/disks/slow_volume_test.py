# SPDX-License-Identifier: Apache-2.0
"""A cluster on volumes that take milliseconds for each flush, so that journal writes overlap and followers fetch early.
Power losses then meet writes that end out of order."""
import contextlib
import random
import subprocess

import pytest

from disk_cluster import EXT4, PLAIN, await_writes, disk_cluster, long
from node_metrics import metric, metrics
from waiting import wait_until

pytestmark = [pytest.mark.staged, pytest.mark.seconds(40)]


def slow_down(nodes, storage):
    for node in nodes:
        node.disk.delay_flushes(0.01)
        if storage == PLAIN:
            node.disk.shim.set(reorder_us=10_000)


def overlaps(node):
    return max(metrics(node)["cairn_journal_write_depth"].values()) > 1 and metric(node, "cairn_follower_flush_reports_total") > 0


@contextlib.contextmanager
def busy(cluster):
    """Keeps several writes of each journal in flight."""
    command = cluster.cli.command("perf", "produce", "busy", "--records", 10**9, "--rate", 500, "--size", 100, "--linger", 0,
                                  "--partitioner", "round-robin")
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as load:
        try:
            yield
        finally:
            load.kill()


@pytest.mark.parametrize(("storage", "rounds"), [(PLAIN, 2), long(PLAIN, 10), long(EXT4, 4)])
def test_acknowledged_records_survive_power_losses_among_overlapping_writes(storage, rounds):
    with disk_cluster(storage) as cluster:
        cluster.create()
        cluster.create("busy")
        with cluster.producing() as producer:
            for _ in range(rounds):
                slow_down(cluster.nodes, storage)
                with busy(cluster):
                    wait_until(lambda: any(map(overlaps, cluster.nodes)), "overlapping writes and flush reports")
                    await_writes(producer, count=random.randint(5, 15))
                    cluster.lose_power(cluster.nodes, keep=0.5)
                cluster.restart(cluster.nodes)
                cluster.await_in_sync()
            cluster.check_acknowledged(producer)
        assert not [path for node in cluster.nodes for path in node.root.glob("cairn-journal-*.damaged*")]
        cluster.stop_and_verify()


def test_a_follower_that_fetches_and_cannot_flush_holds_back_acknowledgements():
    with disk_cluster(PLAIN) as cluster:
        leader, follower = cluster.nodes[:2]
        for topic in ("busy", "pair"):
            cluster.create(topic, places=[[leader.id, follower.id]])
        slow_down([follower], PLAIN)
        with busy(cluster), cluster.producing(topic="pair", partitions=1) as producer:
            wait_until(lambda: overlaps(follower), "overlapping writes and flush reports")
            follower.disk.delay_flushes(0.5)
            await_writes(producer, count=3)
            latencies = [record.ended - record.began for record in list(producer.records)[-3:]]
            follower.disk.recover()
            assert min(latencies) >= 0.5


def test_a_follower_that_returns_under_load_fetches_early_again():
    with disk_cluster(PLAIN) as cluster:
        follower = cluster.plain_broker()
        cluster.create("busy", places=[[node.id for node in (*cluster.others(follower), follower)]])
        with busy(cluster):
            for _ in range(2):
                follower.kill()
                slow_down([follower], PLAIN)
                follower.start()
                wait_until(lambda: overlaps(follower), "overlapping writes and flush reports")
