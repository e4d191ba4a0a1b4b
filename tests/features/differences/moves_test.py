# SPDX-License-Identifier: Apache-2.0
"""The workloads that Cairn's handovers and its care for slow replicas are most likely to harm."""
import signal
import time

import pytest

from both_servers import SERVERS, NumberProducer, assert_stored, assigned_consumer, cluster_of, create, read_until, wait_for_isr
from command_line import Cli
from waiting import WAIT_SECONDS, wait_for_records, wait_until
from wire import Client

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]


def reassign(cluster, replicas, *options):
    Cli(cluster.bootstrap)("cluster", "reassign", "--topic", "t", "--partition", 0, "--replicas", replicas, *options)


@SERVERS
def test_a_preferred_election_beside_a_paused_follower_ends_and_blocks_no_producer(server):
    """The handover waits for the whole ISR, so the election may time out and complete later."""
    with cluster_of(server, 3, replica_lag_time_max_ms=3000) as cluster:
        create(cluster, "t", "1:2:3")
        reassign(cluster, "2,1,3", "--wait")
        with NumberProducer(cluster, "t").sending() as producer:
            cluster.nodes[2].process.send_signal(signal.SIGSTOP)
            try:
                def has_moved():
                    Cli(cluster.nodes[0].bootstrap).attempt("cluster", "elect", "preferred", "--topic", "t")
                    return Client(cluster.nodes[0].bootstrap).partitions("t")[0][0] == 2
                wait_until(has_moved, "the election")
            finally:
                cluster.nodes[2].process.send_signal(signal.SIGCONT)
        assert_stored(cluster, "t", producer.flush())


@SERVERS
def test_a_log_is_compacted_while_a_replica_is_down(server):
    """Cairn keeps the tombstones meanwhile, but nothing else."""
    with cluster_of(server, 3, log_cleaner_backoff_ms=200) as cluster:
        create(cluster, "t", "1:2:3", "cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0.01")
        cluster.nodes[2].stop()
        producer = NumberProducer(cluster, "t").producer
        for number in range(40):
            producer.produce("t", b"%d" % number, key=b"same")
            producer.flush(WAIT_SECONDS)
            time.sleep(0.05)

        def stored():
            with assigned_consumer(cluster, "t") as consumer:
                return read_until(consumer, [39])
        wait_for_records(lambda: len(stored()) < 10, "compaction")


@SERVERS
def test_a_consumer_reads_each_record_once_while_the_follower_of_its_rack_restarts(server):
    """The follower is out of sync after its restart, so Cairn sends the consumer back to the leader."""
    selector = "org.apache.kafka.common.replica.RackAwareReplicaSelector"
    with cluster_of(server, 3, start=False, replica_selector_class=selector) as cluster:
        for node in cluster.nodes:
            node.settings["broker.rack"] = f"rack-{cluster.id_of(node)}"
        create(cluster.start(), "t", "1:2:3")
        producer = NumberProducer(cluster, "t")
        with assigned_consumer(cluster, "t", client_rack="rack-2") as consumer:
            producer.send(20).flush()
            assert read_until(consumer, [19]) == list(range(20))
            cluster.nodes[1].stop()
            producer.send(20).flush()
            cluster.nodes[1].start()
            wait_for_isr(cluster, "t", {1, 2, 3})
            assert read_until(consumer, [39]) == list(range(20, 40))
