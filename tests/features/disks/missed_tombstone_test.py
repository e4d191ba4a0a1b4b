# SPDX-License-Identifier: Apache-2.0
"""A disk that is restored from before a tombstone or an abort marker brings nothing back, although the other replicas have
removed that record. An ordinary restart rebuilds nothing."""
import contextlib
import os
import shutil
from collections.abc import Callable, Iterator

import confluent_kafka
import pytest

from disk_cluster import EXT4, TOPIC, DiskCluster, DiskNode, disk_cluster
from findings import LONG_TIMEOUT, Operator
from group_wire import Group
from replica_placement import STABLE_LEADERS
from waiting import WAIT_SECONDS, wait_for_records, wait_until
from wire import Client, record_batch

pytestmark = pytest.mark.seconds(90)
OFFSETS = "__consumer_offsets"
SHORT_LIVED = {"segment_ms": 100, "delete_retention_ms": 100, "min_cleanable_dirty_ratio": 0}
REBUILD = "may have removed tombstones"


@pytest.fixture(name="cluster")
def three_brokers() -> Iterator[DiskCluster]:
    """The first broker leads the topic."""
    with disk_cluster(size=4, start=False, log_cleaner_backoff_ms=100, cairn_balancer_enable="false", offsets_topic_num_partitions=1,
                      transaction_state_log_num_partitions=1, **STABLE_LEADERS) as cluster:
        cluster.separate_controller()
        cluster.start().create(partitions=1, cleanup_policy="compact", **SHORT_LIVED)
        yield cluster


def write(cluster: DiskCluster, key: bytes, value: bytes | None) -> int:
    return int(cluster.write([record_batch([value], keys=[key])])[0])


def stores(node: DiskNode, text: bytes, topic: str = TOPIC) -> bool:
    """True also if the cleaner replaces a segment during the read."""
    batches = node.batches(topic=topic)
    return not batches or any(text in batch for batch in batches.values())


def compact_until(cluster: DiskCluster, condition: Callable[[], bool]) -> None:
    """The cleaner needs new records."""
    def is_met() -> bool:
        write(cluster, b"filler", b"")
        return condition()
    wait_until(is_met, "the compaction")


def delete_key(cluster: DiskCluster) -> None:
    write(cluster, b"doomed", None)
    compact_until(cluster, lambda: not any(stores(node, b"doomed") for node in cluster.brokers))


@contextlib.contextmanager
def rolled_back(cluster: DiskCluster, node: DiskNode, topic: str = TOPIC) -> Iterator[None]:
    """Restores the node's disk to its state before the block, and then lets the node lead."""
    snapshot = node.directory / "snapshot"
    node.stop()
    shutil.copytree(node.root, snapshot)
    node.start()
    cluster.await_in_sync(topic)
    yield
    node.stop()
    shutil.rmtree(node.root)
    shutil.copytree(snapshot, node.root)
    node.start()
    cluster.await_in_sync(topic)
    cluster.places[topic] = [[one.id for one in (node, *cluster.others(node))]]
    cluster.cli("cluster", "reassign", "--topic", topic, "--partition", 0, "--replicas", ",".join(map(str, cluster.places[topic][0])))
    cluster.elect_preferred_leaders(topic)


@pytest.mark.parametrize("leader_was", ["running", pytest.param("restarted", marks=pytest.mark.staged), "rebuilt"])
def test_a_deleted_key_does_not_return_from_a_restored_disk(cluster: DiskCluster, leader_was: str) -> None:
    leader, _, victim = cluster.brokers
    write(cluster, b"kept", b"value")
    write(cluster, b"doomed", b"value")
    wait_for_records(lambda: len(victim.batches()) == 2, "the replication")
    with rolled_back(cluster, victim):
        delete_key(cluster)
        if leader_was != "running":
            leader.stop()
            if leader_was == "rebuilt":
                shutil.rmtree(leader.root / f"{TOPIC}-0")
            leader.start()
            cluster.elect_preferred_leaders()
    assert set(cluster.cli("consume", TOPIC, "--exit", "-f", "%k\\n").split()) == {"kept", "filler"}
    assert victim.log.read_text().count(REBUILD) == 1
    wait_until(lambda: not list(victim.root.glob(f"{TOPIC}-0/*.log.d[ia]*")), "the deletion of the old segments")


@pytest.mark.staged
def test_an_aborted_record_does_not_return_from_a_restored_disk(cluster: DiskCluster) -> None:
    leader, _, victim = cluster.brokers
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "writer",
                                         "transaction.timeout.ms": 900_000})
    producer.init_transactions(WAIT_SECONDS)
    producer.begin_transaction()
    producer.produce(TOPIC, b"value", b"aborted")
    assert producer.flush(WAIT_SECONDS) == 0
    wait_for_records(lambda: victim.batches(), "the replication")
    with rolled_back(cluster, victim):
        producer.abort_transaction(WAIT_SECONDS)
        producer.begin_transaction()
        producer.produce(TOPIC, b"value", b"committed")
        producer.commit_transaction(WAIT_SECONDS)
        compact_until(cluster, lambda: min(leader.batches(), default=0) > 1)
        cluster.elect_preferred_leaders()
    assert set(cluster.cli("consume", TOPIC, "--exit", "-f", "%k\\n").split()) == {"committed", "filler"}


@pytest.mark.staged
def test_a_deleted_group_does_not_return_from_a_restored_disk(cluster: DiskCluster) -> None:
    cluster.cli("group", "reset", "other", "--topic", TOPIC, "--to", 0)
    cluster.places[OFFSETS] = [[node.id for node in cluster.brokers]]
    cluster.await_in_sync(OFFSETS)
    cluster.cli("config", "set", "topic", OFFSETS, *(f"{key.replace('_', '.')}={value}" for key, value in SHORT_LIVED.items()))
    leader = cluster.nodes[cluster.brokers[0].leaders_and_isrs(OFFSETS)[0][0] - 1]
    victim = cluster.others(leader)[0]
    with contextlib.closing(Client(leader.bootstrap)) as client:
        doomed, other = Group(client, "doomed", TOPIC), Group(client, "other", TOPIC)
        assert doomed.commit("", -1, 0) == 0
        wait_for_records(lambda: any(b"doomed" in batch for batch in victim.batches(topic=OFFSETS).values()), "the replication")
        with rolled_back(cluster, victim, OFFSETS):
            assert doomed.delete() == 0
            wait_until(lambda: other.commit("", -1, 0) == 0 and not stores(leader, b"doomed", OFFSETS), "the compaction")
    with contextlib.closing(Client(victim.bootstrap)) as client:
        wait_until(lambda: Group(client, "other", TOPIC).fetch(None, -1, 0) == (0, [[1]]), "the new coordinator")
        assert Group(client, "doomed", TOPIC).fetch(None, -1, 0) == (0, [[-1]])


def compact_beyond(cluster: DiskCluster, stopped: DiskNode) -> None:
    """The other replicas remove a record that the stopped one lacks, and get a tombstone that they must keep."""
    running = cluster.others(stopped)
    cluster.await_excluded(stopped)
    leader = cluster.nodes[running[0].leaders_and_isrs()[0][0] - 1]
    with contextlib.closing(Client(leader.bootstrap)) as client:
        def append(key: bytes, value: bytes | None) -> int:
            code, offset = client.produce(TOPIC, 0, record_batch([value], keys=[key]))[:2]
            assert code == 0
            return int(offset)
        first = append(b"filler", b"")
        append(b"deleted meanwhile", None)

        def is_removed() -> bool:
            append(b"filler", b"")
            return all((batches := node.batches()) and max(batches) > first and first not in batches for node in running)
        wait_until(is_removed, "the compaction")


@pytest.mark.staged
@pytest.mark.parametrize("end", ["stop", "kill"])
def test_a_rolling_restart_during_compaction_rebuilds_no_replica(cluster: DiskCluster, end: str) -> None:
    delete_key(cluster)
    for node in cluster.brokers:
        getattr(node, end)()
        compact_beyond(cluster, node)
        node.start()
        cluster.await_in_sync()
    assert not any(REBUILD in node.log.read_text() for node in cluster.brokers)


@pytest.mark.staged
def test_doctor_shows_a_rebuild_that_waits_for_space() -> None:
    with disk_cluster(EXT4, size=3, disk_bytes=256 << 20, start=False, min_insync_replicas=1, log_cleaner_backoff_ms=100,
                      cairn_balancer_enable="false", **STABLE_LEADERS) as cluster:
        cluster.separate_controller()
        cluster.start().create(partitions=1, cleanup_policy="compact", **SHORT_LIVED)
        victim = cluster.brokers[1]
        cluster.cli("produce", TOPIC, "-K", ":", "--compression", "none", stdin="".join(f"{key}:{500_000 * 'v'}\n" for key in range(60)))
        write(cluster, b"doomed", b"value")
        partition, snapshot, filler = victim.root / f"{TOPIC}-0", victim.directory / "snapshot", victim.root / "filler"
        victim.stop()
        shutil.copytree(partition, snapshot)
        victim.start()
        cluster.await_in_sync()
        delete_key(cluster)
        victim.stop()
        shutil.rmtree(partition)
        shutil.copytree(snapshot, partition)
        with filler.open("wb") as file:
            os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(victim.root).free - (50 << 20))
        victim.start()
        Operator(cluster.bootstrap, *LONG_TIMEOUT).await_diagnosis(
            "", lambda findings: REBUILD in str(findings) and "cairn cluster reassign" in str(findings), "the wait for space")
        filler.unlink()
        cluster.await_in_sync()
        assert not stores(victim, b"doomed")
