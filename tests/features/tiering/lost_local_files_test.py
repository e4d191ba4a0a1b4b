# SPDX-License-Identifier: Apache-2.0
"""Every replica of a tiered partition loses its local files. The remote records stay readable, and keep their offsets."""
import shutil

import pytest
from tiered_topics import EARLIEST, LATEST, TieredTopic, delete_records, restart, use_store

from cairn_process import start_all
from findings import Operator
from waiting import wait_for_records, wait_until
from wire import Client, record_batch

pytestmark = pytest.mark.cluster(start=False)
NOT_LEADER_OR_FOLLOWER = 6


def lose_local_files(cluster, topic, end="stop"):
    for node in cluster.nodes:
        getattr(node, end)()
    for node in cluster.nodes:
        shutil.rmtree(node.directory / "data/t-0")
    del topic.values[400:]


@pytest.mark.parametrize("end", ["stop", "kill"])
def test_a_single_replica_continues_behind_its_remote_records(s3, cluster, node, cli, end):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli).fill()
    restart(node)  # empties the journal, which would restore the records
    lose_local_files(cluster, topic, end)
    node.start()
    assert (topic.offset(EARLIEST), topic.offset(LATEST)) == (0, 400)
    finding = Operator(cluster.bootstrap).expect("", "replica_lost_records", "continues behind the remote records")
    assert "continues at offset 400" in finding["evidence"][0]
    topic.fill(200).expect_records()
    restart(node)
    topic.expect_records()


@pytest.mark.cluster(size=3)
def test_three_replicas_continue_behind_their_remote_records(s3, cluster, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli).fill()
    lose_local_files(cluster, topic)
    start_all(cluster.nodes)
    topic.fill(200).expect_records()
    wait_until(lambda: len(topic.partition()["isr"]) == 3, "a full ISR")


def test_deleted_records_stay_deleted_and_a_lost_object_does_not_block_the_partition(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli).fill()
    delete_records(node, "t", 150)
    wait_for_records(lambda: len(s3.keys(".log")) == 3, "the deletion")
    lose_local_files(cluster, topic)
    del s3.objects[max(s3.keys(".indexes"))]
    node.start()
    assert (topic.offset(EARLIEST), topic.offset(LATEST)) == (150, 400)
    topic.write(10)


def test_no_offset_is_used_again_while_the_store_is_down(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli).fill()
    lose_local_files(cluster, topic)
    s3.failure = (503, "SlowDown")
    node.start()
    wait_until(lambda: "remote_storage_failing" in cli.attempt("doctor", "--json").stdout, "the finding")
    assert Client(node.bootstrap).produce("t", 0, record_batch([b"early"]))[0] == NOT_LEADER_OR_FOLLOWER
    s3.failure = None
    topic.write(10)
    topic.expect_records()
