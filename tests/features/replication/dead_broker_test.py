# SPDX-License-Identifier: Apache-2.0
"""What Metadata lists after a leader's kill -9. Java's AdminClient waits for a dead broker for as long as it is listed;
librdkafka stalls if the broker disappears together with its leaderships. The session timeout is so long here that
neither check depends on the speed of the machine."""
import pytest
from confluent_kafka.admin import AdminClient

from cairn_process import ROOT, run
from kafka_process import java
from needs import need_clients, need_jars
from replica_placement import create
from waiting import WAIT_SECONDS, wait_until
from wire import API_VERSIONS, METADATA, Client, array, compact

pytestmark = [pytest.mark.with_clients, pytest.mark.cluster(size=3, broker_session_timeout_ms=10 * WAIT_SECONDS * 1000)]


def brokers_listed_for(software, node):
    client = Client(node.bootstrap)
    assert client.call(API_VERSIONS, 3, compact(software) + compact("1.0") + b"\0").number("h") == 0
    response, ids = client.call(METADATA, 1, array([])), set()
    for _ in range(response.number("i")):
        ids.add(response.number("i"))
        response.string(), response.take(4), response.string()
    return ids


def test_a_killed_broker_is_listed_for_librdkafka_but_not_for_java(cluster):
    need_jars()
    need_clients("javac")
    create(cluster, "t", [[1, 2, 3]])
    dead, *survivors = cluster.nodes

    program = ROOT / "tests/clients/kafka/ListOffsetsAfterKill.java"
    print("listOffsets took", run(*java(program, cluster.bootstrap, "t", dead.process.pid)).strip(), "ms")
    dead.process.wait(WAIT_SECONDS)
    for node in survivors:
        wait_until(lambda: brokers_listed_for("apache-kafka-java", node) == {2, 3}, "the broker's removal")
        assert brokers_listed_for("librdkafka", node) == {1, 2, 3}
    admin = AdminClient({"bootstrap.servers": ",".join(node.bootstrap for node in survivors)})
    assert sorted(admin.list_topics(timeout=WAIT_SECONDS).brokers) == [1, 2, 3]
