# SPDX-License-Identifier: Apache-2.0
"""One device of three hangs or is slow: its node leaves leadership and the ISRs, and returns when the device has recovered."""
import time

import pytest

from disk_cluster import EXT4, NO_CLIENT_TIMEOUTS, NO_LAG_TIMEOUT, XFS, await_writes, cases, disk_cluster
from steady_clients import JAVA, LIBRDKAFKA
from waiting import wait_until

pytestmark = pytest.mark.seconds(60)


def survive_hang(cluster, victim, library):
    with cluster.producing(library, properties=NO_CLIENT_TIMEOUTS) as producer:
        changes, began = victim.partition_changes(), time.monotonic()
        victim.disk.hang()
        await_writes(producer)
        print(f"{library} wrote to every partition again after {producer.longest_pause(began):.1f} s")
        cluster.await_excluded(victim)
        await_writes(producer, count=10)
        await_return(cluster, victim, producer)
        assert victim.partition_changes() > changes, "needless_failover_test.py relies on this count"


def await_return(cluster, victim, producer):
    began = time.monotonic()
    victim.disk.recover()
    cluster.await_preferred_leaders()
    print(f"node {victim.id} led its partitions again {time.monotonic() - began:.1f} s after its disk had recovered")
    await_writes(producer)
    cluster.check_acknowledged(producer)


@cases((EXT4, LIBRDKAFKA))
def test_writes_continue_while_the_device_of_a_broker_hangs(storage, library):
    with disk_cluster(storage, **NO_LAG_TIMEOUT) as cluster:
        cluster.create()
        survive_hang(cluster, cluster.plain_broker(), library)


@pytest.mark.staged
@cases((XFS, JAVA))
def test_writes_continue_while_the_device_of_the_active_controller_hangs(storage, library):
    with disk_cluster(storage, **NO_LAG_TIMEOUT) as cluster:
        cluster.create()
        survive_hang(cluster, cluster.active(), library)


@pytest.mark.staged
@cases((XFS, LIBRDKAFKA))
def test_a_node_with_slow_flushes_leaves_the_isrs_and_returns(storage, library):
    with disk_cluster(storage) as cluster:
        victim = cluster.plain_broker()
        cluster.create()
        cluster.create("single", places=[[victim.id]])
        with cluster.producing(library) as producer:
            usual, began = producer.median_latency(0), time.monotonic()
            victim.disk.delay_flushes(0.3)
            cluster.await_excluded(victim)
            excluded = time.monotonic()
            await_writes(producer)  # the records that were delayed have now been acknowledged
            settled = time.monotonic()
            await_writes(producer, count=40)
            print(f"excluded after {excluded - began:.1f} s; median latency {1000 * usual:.0f} ms before the fault, "
                  f"and {1000 * producer.median_latency(settled):.0f} ms now")
            cluster.await_excluded(victim)
            single = wait_until(lambda: cluster.others(victim)[0].leaders_and_isrs("single"), "a response to Metadata")
            assert single == {0: (victim.id, [victim.id])}
            await_return(cluster, victim, producer)
