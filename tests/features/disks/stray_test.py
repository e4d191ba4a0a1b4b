# SPDX-License-Identifier: Apache-2.0
"""A replica that was replaced while its broker was unavailable is deleted only if the leader has its whole log."""
import contextlib
import pathlib
import re
import signal
import subprocess
from collections.abc import Iterator

import pytest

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


def await_verdict(node: DiskNode) -> list[pathlib.Path]:
    """Returns the strays that the node keeps."""
    wait_until(lambda: re.search("keeping the stray|deleting a (stray|replica)", node.log.read_text()), "the check of the replica")
    return list(node.root.glob("*-stray")) if "keeping the stray" in node.log.read_text() else []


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

    def is_compacted() -> bool:
        produce("other", 1, second)
        return min(second.batches(), default=0) > 51
    wait_until(is_compacted, "the compaction")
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
