# SPDX-License-Identifier: Apache-2.0
"""A node whose metadata log has no space: Kafka exits, and Cairn refuses clients until there is space."""
import contextlib
import itertools

import pytest
from confluent_kafka import KafkaException
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource

from both_servers import SERVERS, SMALL, NumberProducer, assert_stored, client_settings, create, wait_for_isr
from chaos_cluster import SmallDisk
from clusters import Cluster, temporary_folder
from kafka_process import Kafka
from mounts import private_mounts
from needs import skip
from waiting import WAIT_SECONDS, wait_until
from wire import Client

pytestmark = [pytest.mark.long, pytest.mark.seconds(200)]
CHANGES = itertools.count()


@contextlib.contextmanager
def cluster_with_metadata_disks(server):
    """The partitions are on another file system, so only the metadata log lacks space."""
    if not private_mounts():
        skip("needs root")
    with temporary_folder() as folder, contextlib.ExitStack() as mounted, Cluster(folder, 3, server, **SMALL) as cluster:
        disks = [mounted.enter_context(contextlib.closing(SmallDisk(node))) for node in cluster.nodes]
        for node, disk in zip(cluster.nodes, disks, strict=True):
            node.settings |= {"metadata.log.dir": disk.root / "metadata", "log.dirs": node.directory / "partitions"}
        yield cluster.start(), disks


def write_metadata(admin):
    """About 200 KiB, in a setting that has no effect without a throttle rate. The controller may fail meanwhile."""
    replicas = ",".join(f"{partition}:1" for partition in range(10_000, 13_000))
    entries = [ConfigEntry(f"{side}.replication.throttled.replicas", f"{replicas},0:{next(CHANGES)}",
                           incremental_operation=AlterConfigOpType.SET) for side in ("leader", "follower")]
    changes = admin.incremental_alter_configs([ConfigResource("topic", f"filler-{number}", incremental_configs=entries)
                                               for number in range(4)], request_timeout=5)
    for change in changes.values():
        with contextlib.suppress(KafkaException):
            change.result()


def serves_clients(node):
    with contextlib.suppress(OSError, AssertionError), contextlib.closing(Client(node.bootstrap)) as client:
        return bool(client.partitions("t"))
    return False


@contextlib.contextmanager
def full_metadata_disk(cluster, node, disk, producer):
    """The producer sends while the node fails. A partition without other replicas returns with the node."""
    admin, brokers = AdminClient(client_settings(cluster, {})), {1, 2, 3}
    alone = NumberProducer(cluster, f"only-on-{cluster.id_of(node)}")
    create(cluster, alone.topic, cluster.id_of(node))
    alone.send(20).flush()
    with producer.sending():
        disk.fill()
        wait_until(lambda: write_metadata(admin) or not serves_clients(node), "the refusal of clients")
        wait_for_isr(cluster, "t", brokers - {cluster.id_of(node)})
    yield
    disk.free()
    if cluster.implementation is Kafka:
        assert node.process.wait(WAIT_SECONDS) == 1
        node.stop()
        node.start()
    wait_for_isr(cluster, "t", brokers)
    assert_stored(cluster, alone.topic, alone.send(20).flush())


@SERVERS
def test_clients_go_on_while_each_node_in_turn_has_no_space_for_metadata(server):
    """One of the nodes is the active controller when its turn comes."""
    with cluster_with_metadata_disks(server) as (cluster, disks):
        create(cluster, "t", "1:2:3", "min.insync.replicas=2")
        for number in range(4):
            create(cluster, f"filler-{number}", "1:2:3")
        producer = NumberProducer(cluster, "t")
        for node, disk in zip(cluster.nodes, disks, strict=True):
            with full_metadata_disk(cluster, node, disk, producer):
                assert_stored(cluster, "t", producer.send(20).flush())
        assert_stored(cluster, "t", producer.send(20).flush())
