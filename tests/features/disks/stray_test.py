# SPDX-License-Identifier: Apache-2.0
"""A replica that was replaced while its broker was unavailable is deleted only if the leader has its whole log."""
import contextlib
import itertools
import pathlib
import re
import signal
import subprocess
from collections.abc import Iterator

import pytest

from bit_flips import flip_bit
from command_line import Cli
from disk_cluster import TOPIC, DiskCluster, DiskNode, disk_cluster
from findings import LONG_TIMEOUT, Operator
from log_files import batches_of
from waiting import WAIT_SECONDS, wait_until
from wire import Client, record_batch

pytestmark = pytest.mark.seconds(40)
COMPACTED = {"cleanup_policy": "compact", "segment_ms": 100, "min_cleanable_dirty_ratio": 0.0001}


@pytest.fixture(name="cluster")
def three_brokers() -> Iterator[DiskCluster]:
    """No high watermark is checkpointed before a shutdown."""
    with disk_cluster(size=4, start=False, min_insync_replicas=1, cairn_balancer_enable="false", log_cleaner_backoff_ms=100,
                      replica_high_watermark_checkpoint_interval_ms=3_600_000) as cluster:
        cluster.separate_controller()
        yield cluster.start()


def produce(value: str, count: int, leader: DiskNode) -> None:
    batch = record_batch([value.encode()] * count, keys=[b"key"] * count)
    with contextlib.closing(Client(leader.bootstrap)) as client:
        wait_until(lambda: client.produce(TOPIC, 0, batch)[0] == 0, "the write")


def write_to_first_only(cluster: DiskCluster, **settings: object) -> None:
    first, second, _ = cluster.brokers
    cluster.create(places=[[first.id, second.id]], **settings)
    produce("on both", 1, first)
    second.stop()
    cluster.await_partitions(lambda one: list(one.isr) == [first.id], "an ISR of one", among=[first])
    produce("only copy", 50, first)


def elect_second(cluster: DiskCluster) -> None:
    """The new leader writes other records at the offsets of the first broker's."""
    _, second, spare = cluster.brokers
    second.start()

    def leads() -> bool:
        Operator(spare.bootstrap).attempt("cluster", "elect", "unclean", "--topic", TOPIC)
        return bool(second.leaders_and_isrs().get(0, [-1])[0] == second.id)
    wait_until(leads, "the unclean election")
    produce("other", 100, second)


def replace_first(cluster: DiskCluster) -> None:
    """The spare broker copies the partition, and leads it."""
    _, second, spare = cluster.brokers
    cli = Operator(spare.bootstrap, *LONG_TIMEOUT)
    cli("cluster", "reassign", "--topic", TOPIC, "--partition", 0, "--replicas", f"{spare.id},{second.id}")
    cluster.await_partitions(lambda one: spare.id in one.isr, "the copy", among=[spare])
    wait_until(lambda: cli.attempt("cluster", "elect", "preferred", "--topic", TOPIC).returncode == 0
               and spare.leaders_and_isrs()[0][0] == spare.id, "the election of the copy")


def replace_second(cluster: DiskCluster) -> None:
    _, second, spare = cluster.brokers
    Operator(spare.bootstrap, *LONG_TIMEOUT)("cluster", "reassign", "--topic", TOPIC, "--partition", 0, "--replicas", spare.id)
    wait_until(lambda: not second.segments(), "the end of the reassignment")


def compact_beyond(offset: int, leader: DiskNode) -> None:
    def is_compacted() -> bool:
        produce("other", 1, leader)
        return min(leader.batches(), default=0) > offset
    wait_until(is_compacted, "the compaction")


def trim(leader: DiskNode) -> None:
    Operator(leader.bootstrap, *LONG_TIMEOUT)("topic", "trim", TOPIC, "--before", "end", "--yes")


def delete_metadata_segments(controller: DiskNode, broker: DiskNode) -> None:
    """A broker that starts afterwards gets a snapshot in place of all earlier records."""
    controller.stop()
    end = max(controller.batches(0, "__cluster_metadata"))
    controller.settings |= {"metadata.log.segment.ms": 100, "metadata.max.retention.ms": 1,
                            "metadata.log.max.record.bytes.between.snapshots": 1}
    controller.start()
    numbers = itertools.count()

    def is_deleted() -> bool:
        Cli(broker.bootstrap).attempt("topic", "create", f"filler-{next(numbers)}", "--assign", broker.id)
        return min(controller.batches(0, "__cluster_metadata"), default=0) > end
    wait_until(is_deleted, "the deletion of the metadata segments")


def strays(node: DiskNode) -> list[pathlib.Path]:
    return list(node.root.glob("*-stray"))


def await_verdict(node: DiskNode) -> list[pathlib.Path]:
    """Returns the strays that the node keeps."""
    wait_until(lambda: re.search("keeping the stray|deleting a (stray|replica)", node.log.read_text()), "the check of the replica")
    return strays(node) if "keeping the stray" in node.log.read_text() else []


def keeps_only_copy(node: DiskNode) -> bool:
    return sum(file.read_bytes().count(b"only copy") for stray in await_verdict(node) for file in stray.glob("*.log*")) == 50


def rename_as_release_0_3(node: DiskNode) -> None:
    (node.root / f"{TOPIC}-0").rename(node.root / f"{TOPIC}-0.{32 * 'a'}-stray")


def test_the_only_copy_on_a_killed_broker_stays_until_the_operator_deletes_it(cluster: DiskCluster) -> None:
    first = cluster.brokers[0]
    write_to_first_only(cluster)
    first.kill()
    elect_second(cluster)
    replace_first(cluster)
    first.start()
    assert keeps_only_copy(first)

    operator = Operator(cluster.bootstrap, *LONG_TIMEOUT, ignores=lambda finding: finding["code"] != "stray_replicas")
    finding = operator.expect("", "stray_replicas", "rm -r")
    assert operator("log", "dump", "--records", finding["next_command"].split()[-1]).count("only copy") == 50
    (command,) = re.findall("`(rm -r [^`]*)`", finding["cause"])
    assert command in first.log.read_text()
    assert command.split()[-1].startswith(str(first.root))
    subprocess.run(command.split(), check=True, timeout=WAIT_SECONDS)
    operator("topic", "create", "other")
    operator.expect_cleared()


@pytest.mark.staged
def test_the_only_copy_in_a_stray_of_release_0_3_stays(cluster: DiskCluster) -> None:
    first = cluster.brokers[0]
    write_to_first_only(cluster)
    first.stop()
    rename_as_release_0_3(first)
    elect_second(cluster)
    replace_first(cluster)
    first.start()
    assert keeps_only_copy(first)


def test_the_only_copy_on_a_paused_broker_stays(cluster: DiskCluster) -> None:
    first = cluster.brokers[0]
    write_to_first_only(cluster)
    first.process.send_signal(signal.SIGSTOP)
    elect_second(cluster)
    replace_first(cluster)
    first.process.send_signal(signal.SIGCONT)
    assert keeps_only_copy(first)


@pytest.mark.staged
def test_the_only_copy_stays_if_compaction_hides_the_election_from_the_leader(cluster: DiskCluster) -> None:
    first, second, _ = cluster.brokers
    write_to_first_only(cluster, **COMPACTED)
    first.stop()
    elect_second(cluster)
    compact_beyond(51, second)
    replace_first(cluster)
    first.start()
    assert keeps_only_copy(first)


@pytest.mark.staged
@pytest.mark.parametrize("fault", ["none", "corrupt batch", "no topic ID"])
def test_a_stray_whose_records_the_leader_has_goes_unless_it_is_unreadable(cluster: DiskCluster, fault: str) -> None:
    first, second, _ = cluster.brokers
    cluster.create(places=[[first.id, second.id]])
    cluster.write([record_batch([b"record"])] * 3)
    first.stop()
    (segment,) = first.segments()
    assert len(batches_of(segment.parent)) == 3
    if fault == "corrupt batch":
        segment.write_bytes(segment.read_bytes().replace(b"record", b"rekord", 1))
    if fault == "no topic ID":
        (segment.parent / "partition.metadata").write_bytes(b"")
    rename_as_release_0_3(first)
    replace_first(cluster)
    first.start()
    assert len(await_verdict(first)) == (fault != "none")
    assert ("cannot be read" in first.log.read_text()) == (fault != "none")


@pytest.mark.parametrize("removal", ["compaction", "deletion"])
@pytest.mark.parametrize("election", ["unclean", "clean"])
def test_the_elections_decide_once_no_replica_has_the_last_offset(cluster: DiskCluster, removal: str, election: str) -> None:
    first, second, spare = cluster.brokers
    settings = COMPACTED if removal == "compaction" else {}
    if election == "unclean":
        write_to_first_only(cluster, **settings)
        first.stop()
        elect_second(cluster)
    else:
        cluster.create(places=[[first.id, second.id]], **settings)
        produce("on both", 51, first)
        first.stop()
        produce("other", 100, second)
    if removal == "compaction":
        compact_beyond(51, second)
    replace_first(cluster)
    replace_second(cluster)
    if removal == "deletion":
        trim(spare)
    first.start()
    assert keeps_only_copy(first) if election == "unclean" else not await_verdict(first)


@pytest.mark.parametrize("retention_ms", [1, 3_600_000])
def test_only_retention_deletes_a_stray_whose_elections_are_unknown(cluster: DiskCluster, retention_ms: int) -> None:
    first, second, spare = cluster.brokers
    cluster.create(places=[[first.id, second.id]], retention_ms=retention_ms)
    produce("on both", 51, first)
    first.stop()
    produce("other", 100, second)
    replace_first(cluster)
    trim(spare)
    delete_metadata_segments(cluster.nodes[-1], spare)
    first.start()
    assert len(await_verdict(first)) == (retention_ms > 1)
    assert ("no longer shows" if retention_ms > 1 else "older than retention.ms") in first.log.read_text()


@pytest.mark.parametrize("broker", ["running", "stopped"])
def test_a_removed_replica_stays_while_the_remaining_one_is_corrupt(cluster: DiskCluster, broker: str) -> None:
    first, second, _ = cluster.brokers
    cluster.create(places=[[second.id, first.id]])
    cluster.write_values(["precious", "last"])
    if broker == "running":
        first.process.send_signal(signal.SIGSTOP)  # so that it repairs nothing
    else:
        first.stop()
    flip_bit(second.segments(), b"precious")
    cli = Operator(second.bootstrap, *LONG_TIMEOUT)
    cli("cluster", "reassign", "--topic", TOPIC, "--partition", 0, "--replicas", second.id)
    cluster.await_partitions(lambda one: one.leader == second.id and len(one.isr) == 1, "the reassignment", among=[second])
    wait_until(lambda: cli.attempt("consume", TOPIC, "--exit").returncode != 0 and "corrupt" in second.log.read_text(), "the failed read")
    if broker == "running":
        first.process.send_signal(signal.SIGCONT)
    else:
        first.start()
    (stray,) = await_verdict(first)
    assert "is corrupt" in first.log.read_text()
    assert b"precious" in next(stray.glob("*.log")).read_bytes()


def test_a_lower_replication_factor_leaves_no_stray(cluster: DiskCluster) -> None:
    first, second, _ = cluster.brokers
    cluster.create(places=[[first.id, second.id]])
    produce("on both", 5, first)
    cluster.cli("cluster", "reassign", "--topic", TOPIC, "--partition", 0, "--replicas", second.id)
    assert not await_verdict(first)


def test_a_cancellation_keeps_an_added_replica_that_has_the_only_copy(cluster: DiskCluster) -> None:
    first, second, absent = cluster.brokers
    cluster.create(places=[[first.id]], unclean_leader_election_enable="true")
    produce("on both", 1, first)
    absent.stop()
    cli = Operator(second.bootstrap, *LONG_TIMEOUT)
    cli("cluster", "reassign", "--topic", TOPIC, "--partition", 0, "--replicas", f"{second.id},{absent.id}")
    cluster.await_partitions(lambda one: second.id in one.isr, "the copy", among=[second])
    first.stop()
    produce("only copy", 50, second)
    cli("cluster", "reassign", "--cancel")
    first.start()
    assert keeps_only_copy(second)


def test_a_crashed_replica_saves_what_an_unclean_election_excludes(cluster: DiskCluster) -> None:
    first = cluster.brokers[0]
    write_to_first_only(cluster)
    first.kill()
    elect_second(cluster)
    first.start()
    cluster.await_in_sync()
    assert sum(file.read_bytes().count(b"only copy") for file in first.root.glob(f"{TOPIC}-0/*.damaged*")) == 50
    assert "truncating committed records" in first.log.read_text()


def test_a_crashed_leader_saves_nothing_after_a_clean_election(cluster: DiskCluster) -> None:
    first, second, _ = cluster.brokers
    cluster.create(places=[[first.id, second.id]])
    produce("on both", 1, first)
    first.kill()
    (segment,) = first.segments()
    (stored,) = first.batches().values()
    with segment.open("r+b") as file:  # as if the leader had appended a batch that it never replicated
        file.write(stored + (1).to_bytes(8) + stored[8:])
    produce("other", 100, second)
    first.start()
    cluster.await_in_sync()
    assert "removing records" in first.log.read_text()
    assert f"leader {second.id} lacks" not in first.log.read_text()
    assert not list(first.root.glob(f"{TOPIC}-0/*.damaged*"))


def test_a_stray_blocks_a_decommission_until_its_topic_is_deleted(cluster: DiskCluster) -> None:
    first = cluster.brokers[0]
    write_to_first_only(cluster)
    first.stop()
    elect_second(cluster)
    replace_first(cluster)
    first.start()
    (stray,) = await_verdict(first)
    wait_until(lambda: f"rm -r {stray}" in (done := cluster.cli.attempt("--timeout", 3, "cluster", "decommission", first.id)).stderr
               and done.returncode == 1, "the rejection")
    cli = Operator(cluster.bootstrap, *LONG_TIMEOUT)
    cli("topic", "delete", TOPIC, "--yes")
    assert "unregistered" in cli("cluster", "decommission", first.id)
    assert not strays(first)
