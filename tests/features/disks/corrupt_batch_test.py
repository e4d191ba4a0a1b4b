# SPDX-License-Identifier: Apache-2.0
"""A flipped bit in a stored batch: no consumer receives it, and the replica is repaired from the other replicas."""
import pytest

from bit_flips import flip_bit
from disk_cluster import EXT4, XFS, disk_cluster, long
from node_metrics import metrics
from replica_placement import STABLE_LEADERS
from steady_clients import JAVA, LIBRDKAFKA
from waiting import wait_for_records, wait_until
from wire import record_batch, records

RECORDS = 130  # they fill one segment, and begin a second
CLOSED, ACTIVE = 40, 120  # a record in each
SCRUB = {"cairn_log_scrub_interval_ms": 1000, "cairn_log_scrub_bytes_per_second": 20 << 20, "log_initial_task_delay_ms": 100}
KEYS = 10

pytestmark = pytest.mark.seconds(25)


def label(number):
    return f"value-{number:04}"


def write_two_segments(cluster):
    cluster.create(partitions=1, segment_bytes=1 << 20)
    written = cluster.write_values([label(number) + "x" * 10_000 for number in range(RECORDS)])
    wait_for_records(lambda: all(len(node.batches()) == RECORDS for node in cluster.nodes), "the replication")
    closed, active = cluster.nodes[0].segments()
    assert CLOSED < int(active.stem) < ACTIVE
    return written, cluster.nodes[0].batches()


def await_repair(cluster, intact):
    wait_for_records(lambda: all(node.batches() == intact for node in cluster.nodes), "the repair of every replica")
    cluster.await_in_sync()


def repairs(node):
    counts = metrics(node)["cairn_log_repairs_total"]
    return sum(count for labels, count in counts.items() if "failed" not in labels)


@pytest.mark.parametrize(("storage", "library", "number"), [
    pytest.param(None, LIBRDKAFKA, ACTIVE, marks=pytest.mark.promise),
    pytest.param(None, JAVA, CLOSED, marks=pytest.mark.with_clients),
    *(long(storage, library, number) for storage in (EXT4, XFS) for library in (LIBRDKAFKA, JAVA) for number in (CLOSED, ACTIVE))])
def test_consumers_read_past_a_corrupt_batch_of_the_leader(storage, library, number):
    with disk_cluster(storage, **STABLE_LEADERS) as cluster:
        leader = cluster.nodes[0]
        written, intact = write_two_segments(cluster)
        leader.stop()  # so that it reads the batch from its disk
        flip_bit(leader.segments(), label(number).encode())
        cluster.restart([leader])
        cluster.elect_preferred_leaders()
        consumer = cluster.check_values(written, library)
        print(f"{library} read all records in {consumer.seconds_to_last_record():.1f} s")
        assert [record.offset for record in consumer.records] == list(range(RECORDS))
        assert not consumer.errors, "an application usually stops at such an error"
        await_repair(cluster, intact)
        cluster.stop_and_verify()


@pytest.mark.parametrize("storage", [None, long(EXT4), long(XFS)])
def test_the_scrub_repairs_different_batches_on_all_replicas(storage):
    with disk_cluster(storage, **SCRUB, **STABLE_LEADERS) as cluster:
        written, intact = write_two_segments(cluster)
        for node, number in zip(cluster.nodes, (CLOSED, CLOSED + 1, ACTIVE)):
            flip_bit(node.segments(), label(number).encode())
        await_repair(cluster, intact)
        wait_until(lambda: all(map(repairs, cluster.nodes)), "a repair in the metrics of each node")
        cluster.check_values(written)
        cluster.stop_and_verify()


def stored(node):
    """[(key, value)], without the fillers."""
    return [(key, value) for _, key, value in records(b"".join(node.batches().values())) if key != b"filler"]


def table(node):
    return {key: value for key, value in dict(stored(node)).items() if value is not None}


def write_and_delete_keys(cluster):
    """Each value and each tombstone of a deleted key shares its batch with a key that remains. Returns those keys."""
    kept, batches = {}, []
    for phase, deleted_value in ((b"written", b"old"), (b"deleted", None)):
        for number in range(KEYS):
            key = b"beside-%s-%d" % (phase, number)
            kept[key] = b"value-" + key
            batches.append(record_batch([kept[key], deleted_value], keys=[key, b"deleted-%d" % number]))
    cluster.write(batches)
    return kept


@pytest.mark.parametrize(("compacting", "corrupt"), [((1,), b"value-beside-written-3"), ((2, 3), b"value-beside-deleted-3")],
                         ids=["the corrupt replica has no tombstones", "the other replicas have no tombstones"])
def test_a_repair_of_a_compacted_log_restores_no_deleted_key(compacting, corrupt):
    """In both cases, a copy of only the corrupt batch would leave an old value without its tombstone."""
    with disk_cluster(start=False, **SCRUB, **STABLE_LEADERS) as cluster:
        for node in cluster.nodes:
            node.settings["log.cleaner.backoff.ms"] = 50 if node.id in compacting else 3_600_000
        cluster.start().create(partitions=1, cleanup_policy="compact", segment_ms=200, delete_retention_ms=1, min_cleanable_dirty_ratio=0)
        kept = write_and_delete_keys(cluster)

        def is_compacted():
            cluster.write([record_batch([b"x"], keys=[b"filler"])])  # only closed segments are compacted
            return all(stored(cluster.nodes[id_ - 1]) == list(kept.items()) for id_ in compacting)
        wait_for_records(is_compacted, "the removal of the tombstones")
        wait_for_records(lambda: all(len(stored(node)) == 4 * KEYS for node in cluster.nodes if node.id not in compacting),
                         "the replication to the nodes that do not compact")

        victim = cluster.nodes[0]
        victim.stop()  # so that its cleaner does not replace the file during the flip
        flip_bit(victim.segments(), corrupt)
        cluster.restart([victim])
        wait_for_records(lambda: corrupt in table(victim).values(), "the repair")
        wait_until(lambda: repairs(victim), "a repair in the metrics")
        cluster.elect_preferred_leaders()
        cluster.stop_and_verify()
        assert [table(node) for node in cluster.nodes] == [kept] * 3
