# SPDX-License-Identifier: Apache-2.0
"""Tiered storage with quotas, delayed uploads, the balancer, brokers without a store, and `cairn migrate check`."""
import json
import time

import pytest
from tiered_topics import LAST_UPLOADED, LOCAL_START, TieredTopic, use_store

from findings import LONG_TIMEOUT, Operator
from node_metrics import metric
from resizing import QUICK, await_rest, new_node
from waiting import wait_for_records
from wire import Client

pytestmark = pytest.mark.cluster(start=False)
UNLIMITED = 2**63 - 1


def set_quota(cli, direction, bytes_per_second):
    cli("config", "set", "broker", "default", f"remote.log.manager.{direction}.max.bytes.per.second={bytes_per_second}")


def test_the_copy_quota_holds_uploads_back_until_it_is_raised(s3, cluster, cli):
    use_store(cluster, s3.url)
    set_quota(cli, "copy", 100)
    topic = TieredTopic(cluster, cli)
    topic.write(450)
    time.sleep(1.5)
    assert len(s3.keys(".log")) <= 1 and topic.offset(LOCAL_START) <= 100
    set_quota(cli, "copy", UNLIMITED)
    topic.await_offset(LOCAL_START, 400)


def test_a_future_timestamp_that_blocks_remote_retention_is_explained(s3, cluster, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli, "retention.ms=1000")
    topic.write(10, timestamp=int(time.time() + 1800) * 1000)
    topic.write(240)
    topic.await_offset(LOCAL_START, 200)
    Operator(cluster.bootstrap, *LONG_TIMEOUT).expect("topic t", "retention_future_timestamps", "oldest remote segment")


def test_the_fetch_quota_gives_remote_reads_no_records_and_no_error(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    set_quota(cli, "fetch", 100)  # the uploads show that the broker has applied this earlier change
    topic = TieredTopic(cluster, cli).fill()
    client = Client(node.bootstrap)
    wait_for_records(lambda: client.fetch("t", 0, 0)[2], "the read that uses up the quota")
    assert [client.fetch("t", 0, 100)[::2] for _ in range(3)] == [(0, b"")] * 3
    assert client.fetch("t", 0, 400)[2]
    set_quota(cli, "fetch", UNLIMITED)
    topic.expect_records()


def test_a_segment_is_uploaded_when_it_is_old_enough_or_has_enough_bytes_after_it(s3, cluster, cli):
    use_store(cluster, s3.url)
    topic = TieredTopic(cluster, cli, "local.retention.bytes=-2", "remote.copy.lag.ms=3600000", "remote.copy.lag.bytes=200000")
    topic.write(450)
    topic.await_offset(LAST_UPLOADED, 199)
    time.sleep(1)
    assert topic.offset(LAST_UPLOADED) == 199
    topic.configure("remote.copy.lag.ms=500")
    topic.await_offset(LAST_UPLOADED, 399)


@pytest.mark.cluster(**QUICK)
def test_the_balancer_counts_and_moves_only_the_local_bytes(s3, cluster, node, cli):
    use_store(cluster, s3.url)
    topics = [TieredTopic(cluster, cli, name=name).fill() for name in "ab"]
    (second := new_node(cluster)).start()
    report = await_rest(cli, lambda report: sorted(one.partition()["replicas"] for one in topics) == [[1], [2]])
    assert sum(broker["now"]["bytes"] for broker in report["brokers"]) < 200_000, report
    assert metric(second, "kafka_server_brokertopicmetrics_buildremotelogauxstaterequests_total") >= 1
    for topic in topics:
        topic.expect_records()


def test_a_topic_cannot_be_tiered_while_a_broker_has_no_store(s3, cluster, cli):
    use_store(cluster, s3.url)
    second = new_node(cluster)
    second.settings = {key: value for key, value in second.settings.items() if not key.startswith("cairn.remote.")}
    second.start()
    assert "These brokers have no remote storage: 2" in cli.attempt("topic", "create", "t", "-c", "remote.storage.enable=true").stderr


def test_migrate_check_says_that_kafka_needs_the_plug_in(s3, cluster, cli):
    use_store(cluster, s3.url)
    TieredTopic(cluster, cli, name="events")
    report = json.loads(cli.attempt("migrate", "check", "--to", "kafka", "--accept-downtime", "--json").stdout)
    assert [one["message"] for one in report["findings"] if one["code"] == "tiered-storage"] == [
        "Kafka needs a plug-in for these tiered topics: events"]
