# SPDX-License-Identifier: Apache-2.0
"""Power losses on real ext4 and XFS, while a producer writes: every acknowledged record survives."""
import itertools
import random

import pytest

from disk_cluster import EXT4, XFS, await_writes, cases, disk_cluster, long
from steady_clients import LIBRDKAFKA
from wire import Client

DROP, TEAR, KEEP = 0.0, 0.5, 1.0  # the share of the unflushed sectors that survive
NEVER = (1 << 63) - 1

pytestmark = pytest.mark.seconds(20)


def survive(cluster, producer, nodes, keep):
    cluster.lose_power(nodes, keep)
    if len(nodes) == 1:
        await_writes(producer)
    cluster.restart(nodes)
    cluster.await_in_sync()
    await_writes(producer, count=10)


@cases((XFS, LIBRDKAFKA))
def test_acknowledged_records_survive_a_power_loss_of_one_node_and_of_all(storage, library):
    with disk_cluster(storage) as cluster:
        cluster.create()
        with cluster.producing(library) as producer:
            survive(cluster, producer, [cluster.active()], TEAR)
            survive(cluster, producer, cluster.nodes, TEAR)
            cluster.check_acknowledged(producer)


@pytest.mark.parametrize("storage", [EXT4, long(XFS)])
def test_only_a_topic_that_does_not_flush_loses_records(storage):
    """The control of the other tests: the device does lose what was not flushed."""
    with disk_cluster(storage) as cluster:
        cluster.create()
        cluster.create("unflushed", 1, flush_messages=NEVER)
        with cluster.producing() as producer:
            written = cluster.write_values([f"value-{number}" for number in range(200)], topic="unflushed")
            survive(cluster, producer, cluster.nodes, DROP)
            cluster.check_acknowledged(producer)
        cluster.elect_preferred_leaders("unflushed")
        left = Client(cluster.nodes[0].bootstrap).read_all("unflushed")
        print(f"{len(left)} of {len(written)} unflushed records are left")
        assert len(left) < len(written)


@pytest.mark.long
@pytest.mark.seconds(300)
@cases()
def test_acknowledged_records_survive_many_power_losses(storage, library):
    with disk_cluster(storage) as cluster:
        cluster.create()
        with cluster.producing(library) as producer:
            for count, keep in itertools.product((1, 2, 3), (DROP, TEAR, TEAR, KEEP)):
                await_writes(producer, count=random.randint(1, 40))
                survive(cluster, producer, random.sample(cluster.nodes, count), keep)
            cluster.check_acknowledged(producer)
        cluster.stop_and_verify()
