# SPDX-License-Identifier: Apache-2.0
"""One disk of three is full: writes continue on the other nodes, and the node restarts, frees space and rejoins by itself."""
import time

import pytest

from disk_cluster import EXT4, NO_CLIENT_TIMEOUTS, NO_LAG_TIMEOUT, PARTITIONS, XFS, await_writes, cases, disk_cluster, long
from loop_disk import MIB
from steady_clients import LIBRDKAFKA
from waiting import WAIT_SECONDS, wait_until
from wire import record_batch

BULK, BULK_BYTES = "bulk", 80 * MIB  # a disk counts as full until 48 MiB are free
PROMPT_DELETION = {"log_segment_delete_delay_ms": 500}

pytestmark = pytest.mark.seconds(35)


def write_bulk(cluster, acks):
    cluster.write([record_batch([bytes(MIB // 2)])] * (2 * BULK_BYTES // MIB), topic=BULK, acks=acks)


def await_health(cluster, code):
    wait_until(lambda: cluster.cli.attempt("cluster", "health").returncode == code, f"exit code {code} of cluster health")


def await_recovery(cluster, victim):
    """After the deletion of the topic that filled the disk."""
    began = time.monotonic()
    wait_until(lambda: not any(victim.root.glob(f"{BULK}-*")), "the removal of the deleted topic, without a stray")
    cluster.await_in_sync()
    print(f"node {victim.id} was in sync again after {time.monotonic() - began:.1f} s")
    cluster.elect_preferred_leaders()  # after a restart, only the periodic check would return the leadership
    await_health(cluster, 0)


def survive_full_disk(cluster, victim, library, end_node):
    cluster.create()
    cluster.create(BULK, places=[[victim.id]], min_insync_replicas=1)
    write_bulk(cluster, acks=-1)
    with cluster.producing(library, properties=NO_CLIENT_TIMEOUTS) as producer:
        began = time.monotonic()
        victim.disk.fill()
        cluster.await_excluded(victim)
        await_writes(producer)
        print(f"the longest pause of {library} was {producer.longest_pause(began):.1f} s")
        await_health(cluster, 1)
        wait_until(lambda: "unhealthy_disk" in cluster.cli("cluster", "health", "--json", code=1), "a report of the disk")

        end_node(victim)
        victim.disk.fill()  # a shutdown frees space
        cluster.restart([victim])
        await_writes(producer, count=10)

        cluster.cli("--timeout", WAIT_SECONDS, "topic", "delete", BULK)
        await_recovery(cluster, victim)
        await_writes(producer)
        cluster.check_acknowledged(producer)


@cases((EXT4, LIBRDKAFKA))
def test_a_broker_with_a_full_disk_restarts_and_rejoins(storage, library):
    with disk_cluster(storage, **PROMPT_DELETION, **NO_LAG_TIMEOUT) as cluster:
        survive_full_disk(cluster, cluster.plain_broker(), library, lambda node: node.kill())


@pytest.mark.long
@pytest.mark.seconds(300)
@cases()
def test_the_active_controller_with_a_full_disk_stops_and_rejoins(storage, library):
    with disk_cluster(storage, **PROMPT_DELETION, **NO_LAG_TIMEOUT) as cluster:
        survive_full_disk(cluster, cluster.active(), library, lambda node: node.stop())


@pytest.mark.parametrize(("storage", "deletion"), [(XFS, "after the restart"), long(XFS, "before the restart"),
                                                   long(EXT4, "after the restart"), long(EXT4, "before the restart")])
def test_a_follower_that_replication_has_filled_rejoins_after_a_power_loss(storage, deletion):
    with disk_cluster(storage, **PROMPT_DELETION) as cluster:
        victim = cluster.plain_broker()
        cluster.create()
        cluster.create(BULK, places=[[node.id for node in (*cluster.others(victim), victim)]])
        written = {}
        for partition in range(PARTITIONS):
            written |= cluster.write_values([f"value-{partition}-{number}" for number in range(50)], partition)
        victim.disk.fill(leave=BULK_BYTES - 4 * MIB)
        write_bulk(cluster, acks=1)
        cluster.await_partitions(lambda one: victim.id not in one.isr, "the removal of the full follower", BULK, cluster.others(victim))
        print(f"replication left {victim.disk.free_bytes()} bytes free")
        victim.disk.fill()  # the worst case: what remains depends on the size of the last batches
        cluster.lose_power([victim])
        steps = [lambda: cluster.restart([victim]), lambda: cluster.cli("--timeout", WAIT_SECONDS, "topic", "delete", BULK)]
        for step in steps if deletion == "after the restart" else reversed(steps):
            step()
        await_recovery(cluster, victim)
        cluster.check_values(written)


@pytest.mark.parametrize(("storage", "size", "batch_bytes", "batches"), [
    (EXT4, 192 * MIB, 100, 100), long(EXT4, 1024 * MIB, 200_000, 80), long(XFS, 1024 * MIB, 200_000, 80)])
def test_the_journals_of_all_shards_take_at_most_an_eighth_of_the_volume(storage, size, batch_bytes, batches):
    with disk_cluster(storage, size=1, disk_bytes=size, cairn_data_shards=8) as cluster:
        node, partitions, largest = cluster.nodes[0], 16, 0
        cluster.create(partitions=partitions)
        batch = record_batch([bytes(batch_bytes)])
        for partition in 2 * [*range(partitions)]:
            cluster.write([batch] * (batches // 2), partition)
            largest = max(largest, sum(journal.stat().st_size for journal in node.journals()))
        print(f"the journals took {largest / MIB:.0f} of {size // MIB} MiB")
        assert 0 < largest <= size // 8
