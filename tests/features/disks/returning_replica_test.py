# SPDX-License-Identifier: Apache-2.0
"""A replica that has lost records returns first after all replicas were down. The other replicas must keep those records."""
import subprocess

import pytest

from bit_flips import flip_bit
from disk_cluster import EXT4, PLAIN, XFS, cases, disk_cluster, listens, long
from kafka_process import Kafka, java
from needs import need_jars
from steady_clients import LIBRDKAFKA
from waiting import poll, wait_for_records, wait_until

PARTITIONS, RECORDS = 3, 100
SNAPSHOT, JOURNAL, SEGMENT = "snapshot", "journal", "segment"
NO_LEADER = -1

pytestmark = pytest.mark.seconds(25)


def value(partition, number):
    return f"value-{partition}-{number:04}"


def leaders(witness):
    return {leader for leader, _ in witness.leaders_and_isrs().values()}


def write(cluster, numbers):
    return {place: text for partition in range(PARTITIONS)
            for place, text in cluster.write_values([value(partition, number) for number in numbers], partition).items()}


def write_all(cluster, victim, loss):
    """The snapshot of the victim holds the first quarter of the records."""
    cluster.create(partitions=PARTITIONS)
    written = write(cluster, range(RECORDS // 4))
    if loss == SNAPSHOT:
        victim.kill()
        victim.disk.snapshot()
        cluster.restart([victim])
        cluster.elect_preferred_leaders()
    written |= write(cluster, range(RECORDS // 4, RECORDS))
    wait_until(lambda: loss != JOURNAL or is_journaled(cluster, victim, written), "a journal")
    cluster.await_in_sync()
    return written


def is_journaled(cluster, victim, written):
    """Writes more records. True if the journal holds some with others behind them; it is created in the background."""
    first = len(written) // PARTITIONS
    written |= write(cluster, range(first, first + 20))
    return bool(journaled_values(victim, written)[10:])


def journaled_values(victim, written):
    journals = b"".join(path.read_bytes() for path in victim.journals())
    journals = journals.replace(bytes(256), b"")  # most of a journal is empty
    return [text for text in written.values() if text.encode() in journals]


def lose_records(victim, loss, written):
    """After the victim's power loss."""
    if loss == SNAPSHOT:
        victim.disk.restore_snapshot()
    elif loss == JOURNAL:
        flip_bit(victim.journals(), journaled_values(victim, written)[2].encode())
    else:
        for partition in range(PARTITIONS):
            flip_bit(victim.segments(partition), value(partition, 3).encode())  # older than the journal, which would restore it


def check_replicas(cluster, written, library):
    """The victim leads again, and acknowledges new records."""
    cluster.elect_preferred_leaders()
    added = write(cluster, [9999])
    reused = sorted(added.keys() & written.keys())
    assert not reused, "acknowledged records were lost: new records got their (partition, offset)"
    cluster.check_values(written | added, library)
    for partition in range(PARTITIONS):
        wait_for_records(lambda: all(node.batches(partition) == cluster.nodes[0].batches(partition) for node in cluster.brokers),
                         f"identical replicas of partition {partition}")


@pytest.mark.parametrize("loss", [SNAPSHOT, JOURNAL, SEGMENT])
@cases((PLAIN, LIBRDKAFKA), storages=(PLAIN, EXT4, XFS))
def test_no_record_is_lost_when_a_faulty_replica_returns_first(storage, library, loss):
    """The quorum needs two nodes. Slow flushes delay only the broker of the second, so that the victim is the first to return."""
    with disk_cluster(storage, start=False) as cluster:
        victim, second, third = cluster.nodes
        second.settings["metadata.log.dir"] = second.directory / "metadata"
        written = write_all(cluster.start(), victim, loss)
        cluster.lose_power(cluster.nodes)
        lose_records(victim, loss, written)
        second.disk.delay_flushes(0.25)
        cluster.spawn_in_order([victim, second])
        # No leader is required yet: the controller may wait for the third replica.
        poll(lambda: leaders(second) and leaders(second) <= {victim.id, second.id}, 5)
        second.disk.recover()
        third.spawn()
        for node in cluster.nodes:
            node.await_ready()
        check_replicas(cluster, written, library)


@pytest.mark.parametrize(("storage", "loss"), [(PLAIN, SNAPSHOT), long(PLAIN, JOURNAL), long(PLAIN, SEGMENT),
                                               *(long(storage, loss) for storage in (EXT4, XFS) for loss in (SNAPSHOT, JOURNAL, SEGMENT))])
def test_partitions_stay_offline_until_a_second_eligible_replica_returns(storage, loss):
    with disk_cluster(storage, size=4, start=False) as cluster:
        cluster.separate_controller()
        victim, second, third = cluster.start().brokers
        written = write_all(cluster, victim, loss)
        for node, remaining in ((third, [victim, second]), (second, [victim])):
            node.stop()
            cluster.await_partitions(lambda one: len(one.isr) == len(remaining), "a smaller ISR", among=remaining)
        cluster.lose_power([victim])
        lose_records(victim, loss, written)
        cluster.restart([victim])
        assert not poll(lambda: victim.id in leaders(victim), 2), "the replica that lost records leads"
        cluster.await_partitions(lambda one: one.leader == NO_LEADER, "offline partitions", among=[victim])
        cluster.restart([second])
        cluster.await_partitions(lambda one: one.leader != NO_LEADER, "leaders", among=[victim, second])
        cluster.restart([third])
        check_replicas(cluster, written, LIBRDKAFKA)


def rejection_by(kafka):
    """The output of a Kafka that must not start."""
    output = kafka.directory / "rejection.log"
    with open(output, "wb") as log, subprocess.Popen(java("kafka.Kafka", kafka.properties()), stdout=log, stderr=log) as process:
        process.expect_exit()
        try:
            wait_until(lambda: process.poll() is not None or listens(kafka.port), "the exit or the start of Kafka")
            assert process.poll() not in (None, 0), "Kafka started without the records in the journal"
        finally:
            process.kill()
    return output.read_text(errors="replace")


@pytest.mark.long
@pytest.mark.seconds(120)
@pytest.mark.parametrize("storage", [EXT4, XFS])
def test_kafka_rejects_a_directory_until_its_journal_is_replayed(storage):
    need_jars()
    with disk_cluster(storage, size=1) as cluster:
        node = cluster.nodes[0]
        written = write_all(cluster, node, JOURNAL)
        cluster.lose_power([node])
        kafka = Kafka(node.directory)
        assert "cairn_journal_pending" in rejection_by(kafka), "Kafka's error does not name the journal's marker"
        cluster.restart([node])
        cluster.check_values(written)
        node.stop()
        try:
            kafka.start()
            cluster.check_values(written, bootstrap=kafka.bootstrap)
        finally:
            kafka.kill()
