# SPDX-License-Identifier: Apache-2.0
"""`cairn log repair` loses no record that another replica has, and changes no transaction's outcome. `cairn log rescue` does not
take a controller that it cannot reach for a stopped one."""
import signal

import confluent_kafka
import pytest

from bit_flips import flip_bit
from disk_cluster import TOPIC, DiskCluster, DiskNode, disk_cluster
from replica_placement import STABLE_LEADERS
from waiting import WAIT_SECONDS, wait_for_records, wait_until
from wire import record_batch

pytestmark = pytest.mark.seconds(40)
RECORDS, CORRUPT = 20, 7
OFFSETS = "__consumer_offsets"


def label(number: int) -> bytes:
    return b"value-%04d" % number


def write(cluster: DiskCluster, **settings: object) -> None:
    cluster.create(partitions=1, **settings)
    cluster.write([record_batch([label(number)], keys=[b"%d" % number]) for number in range(RECORDS)])
    wait_for_records(lambda: all(len(node.batches()) == RECORDS for node in cluster.nodes), "the replication")


def repair(cluster: DiskCluster, node: DiskNode) -> str:
    return cluster.cli("log", "repair", "--batches-only", node.root)


def stored(node: DiskNode) -> set[int]:
    batches = b"".join(node.batches().values())
    return {number for number in range(RECORDS) if label(number) in batches}


def await_no_markers(cluster: DiskCluster) -> None:
    wait_until(lambda: not any(list(node.root.glob("*/*.removed")) for node in cluster.nodes), "the end of the comparisons")


@pytest.mark.parametrize("settings", [{}, {"cleanup_policy": "compact"}, {"min_insync_replicas": 3}],
                         ids=["plain", "compacted", "min ISR 3"])
def test_a_repaired_replica_is_rebuilt_before_it_joins_the_isr(settings: dict[str, object]) -> None:
    with disk_cluster(**STABLE_LEADERS) as cluster:
        write(cluster, **settings)
        victim = cluster.nodes[0]
        intact = victim.batches()
        victim.stop()
        flip_bit(victim.segments(), label(CORRUPT))
        assert f"offsets {CORRUPT} to {CORRUPT} are lost" in repair(cluster, victim)
        cluster.restart([victim])
        cluster.await_in_sync()
        assert victim.batches() == intact
        cluster.elect_preferred_leaders()
        assert len(cluster.cli("consume", TOPIC, "--exit").split()) == RECORDS
        await_no_markers(cluster)
        cluster.stop_and_verify()


def test_a_repaired_replica_of_the_offsets_topic_is_rebuilt() -> None:
    with disk_cluster(offsets_topic_num_partitions=1, **STABLE_LEADERS) as cluster:
        write(cluster)
        for group in ("early-readers", "later-readers"):
            cluster.cli("group", "reset", group, "--topic", TOPIC, "--to", 3)
        cluster.places[OFFSETS] = [[node.id for node in cluster.brokers]]
        victim = cluster.nodes[0]

        def groups() -> bytes:
            return b"".join(victim.batches(0, OFFSETS).values())
        wait_for_records(lambda: b"later-readers" in groups(), "the replication")
        victim.stop()
        flip_bit(victim.segments(0, OFFSETS), b"early-readers")
        repair(cluster, victim)
        cluster.restart([victim])
        cluster.await_in_sync(OFFSETS)
        assert b"early-readers" in groups()


@pytest.mark.parametrize("size", [1, 3])
def test_a_partition_returns_after_each_replica_was_repaired_in_turn(size: int) -> None:
    with disk_cluster(size=size, **STABLE_LEADERS) as cluster:
        write(cluster, segment_bytes=1 << 20)
        cluster.write_values(["x" * 600_000] * 2)  # a start would truncate a corrupt last segment
        wait_for_records(lambda: all(len(node.batches()) == RECORDS + 2 for node in cluster.nodes), "the replication")
        for node in cluster.nodes:
            node.stop()
            flip_bit(node.segments(), label(CORRUPT))
        cluster.restart(cluster.nodes)
        for node in cluster.nodes:
            cluster.await_in_sync()
            node.stop()
            repair(cluster, node)
            cluster.restart([node])
        cluster.await_in_sync()
        await_no_markers(cluster)
        assert cluster.cli("consume", TOPIC, "--exit").count("value-") == RECORDS - 1
        cluster.stop_and_verify()


def test_replicas_with_different_repairs_keep_a_copy_of_every_record() -> None:
    with disk_cluster(**STABLE_LEADERS) as cluster:
        write(cluster)
        for node in cluster.nodes:
            node.stop()
        for node, number in zip(cluster.nodes, (3, 8, 13), strict=True):
            flip_bit(node.segments(), label(number))
            repair(cluster, node)
        cluster.restart(cluster.nodes)
        await_no_markers(cluster)
        cluster.await_in_sync()
        cluster.stop_and_verify()
        assert all(len(stored(node)) >= RECORDS - 1 for node in cluster.nodes)
        copies = b"".join(path.read_bytes() for node in cluster.nodes for path in node.root.glob(f"{TOPIC}-0/*.log*"))
        assert all(label(number) in copies for number in range(RECORDS))


@pytest.mark.parametrize("options", [["--batches-only"], []], ids=["batches only", "rest of the segment"])
@pytest.mark.parametrize("first", ["aborted", "committed"])
def test_a_transaction_keeps_its_outcome_when_its_marker_is_corrupt(first: str, options: list[str]) -> None:
    with disk_cluster(size=1) as cluster:
        cluster.create(partitions=1)
        node = cluster.nodes[0]
        producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "transactional.id": "writer"})
        producer.init_transactions(WAIT_SECONDS)

        def transact(outcome: str) -> None:
            producer.begin_transaction()
            producer.produce(TOPIC, outcome.encode())
            assert producer.flush(WAIT_SECONDS) == 0
            (producer.commit_transaction if outcome == "committed" else producer.abort_transaction)(WAIT_SECONDS)
        transact(first)
        transact("committed" if first == "aborted" else "aborted")
        wait_for_records(lambda: len(node.batches()) == 4, "both markers")
        node.stop()
        flip_bit(node.segments(), node.batches()[1][:70])  # the marker's type
        assert f"at offsets 0 to 0 was {first}" in cluster.cli("log", "repair", *options, node.root)
        cluster.restart([node])
        is_removed = first == "aborted" and not options
        assert cluster.cli("consume", TOPIC, "--exit", "--isolation", "committed").split() == ([] if is_removed else ["committed"])
        cluster.stop_and_verify()


def test_a_rescue_needs_a_confirmation_while_a_controller_does_not_respond() -> None:
    with disk_cluster() as cluster:
        write(cluster)
        rescued, stopped, stalled = cluster.nodes
        stalled.process.send_signal(signal.SIGSTOP)
        rescued.kill()
        stopped.kill()
        try:
            refused = cluster.cli.attempt("log", "rescue", rescued.root)
            assert refused.returncode == 2 and f"controller {stalled.id} " in refused.stderr and "--yes" in refused.stderr, refused
            assert not list(rescued.root.glob("__cluster_metadata-0.*"))
            assert "--yes" in cluster.cli("log", "rescue", "--dry-run", rescued.root)
            assert "start the node now" in cluster.cli("log", "rescue", "--yes", rescued.root)
        finally:
            stalled.kill()
