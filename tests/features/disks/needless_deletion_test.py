# SPDX-License-Identifier: Apache-2.0
"""Missing metadata or missing files on one node must not make other nodes delete their intact records."""
import shutil

import pytest

from disk_cluster import TOPIC, DiskNode, disk_cluster
from replica_placement import STABLE_LEADERS
from waiting import wait_for_records, wait_until

pytestmark = pytest.mark.seconds(15)


def strays(node: DiskNode, topic: str) -> bytes:
    return b"".join(file.read_bytes() for file in node.root.glob(f"{topic}-0.*-stray/*.log"))


def test_running_brokers_keep_the_replicas_that_rescued_metadata_lacks() -> None:
    with disk_cluster(start=False, min_insync_replicas=1) as cluster:
        cluster.separate_controller()
        first, second, controller = cluster.start().nodes
        metadata, backup = controller.root / "__cluster_metadata-0", controller.directory / "backup"
        cluster.create("moved", places=[[first.id]])
        controller.stop()
        shutil.copytree(metadata, backup)
        controller.start()

        cluster.create("newer", places=[[second.id]])
        for topic in ("moved", "newer"):
            cluster.write_values([f"record of {topic}"], topic=topic)
        cluster.cli("cluster", "reassign", "--topic", "moved", "--partition", 0, "--replicas", second.id)
        wait_until(lambda: not first.segments(topic="moved"), "the end of the reassignment")
        assert "deleting a replica that was reassigned" in first.log.read_text()

        controller.stop()
        shutil.rmtree(metadata)
        shutil.copytree(backup, metadata)
        cluster.cli("log", "rescue", controller.root)
        controller.start()
        for topic in ("moved", "newer"):
            wait_until(lambda topic=topic: not second.segments(topic=topic), "the rescued metadata")
            assert f"record of {topic}".encode() in strays(second, topic)


def test_a_replica_without_its_first_segments_gets_them_back_before_it_leads() -> None:
    with disk_cluster(log_retention_ms=-1, **STABLE_LEADERS) as cluster:
        victim = cluster.plain_broker()
        cluster.create(places=[[node.id for node in (victim, *cluster.others(victim))]], segment_index_bytes=40, index_interval_bytes=1)
        written = cluster.write_values([f"value-{number}" for number in range(30)])
        wait_for_records(lambda: len(victim.batches()) == len(written), "the replication")
        victim.stop()
        segments = victim.segments()
        assert len(segments) > 3
        for segment in segments[:2]:
            segment.unlink()

        victim.start()
        wait_for_records(lambda: len(victim.batches()) == len(written), "the repair")
        cluster.elect_preferred_leaders()
        assert cluster.cli("consume", TOPIC, "--exit").split() == list(written.values())
