#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What Metadata lists after a leader's kill -9. Java's AdminClient waits for a dead broker for as long as it is listed;
librdkafka stalls if the broker disappears together with its leaderships. The session timeout is so long here that
neither check depends on the speed of the machine."""
import pathlib
import shutil
import sys

from cairn_process import PYTHON, run
from clusters import temporary_cluster
from needs import need_clients, skip
from waiting import wait_until
from kafka_process import java
from needs import need_jars
from wire import API_VERSIONS, METADATA, Client, array, compact

SESSION_MS = 300_000
LIBRDKAFKA_BROKERS = """
import sys
from confluent_kafka.admin import AdminClient
admin = AdminClient({"bootstrap.servers": sys.argv[1]})
print(*sorted(admin.list_topics(timeout=30).brokers))
"""


def brokers_listed_for(software, node):
    client = Client(node.bootstrap)
    assert client.call(API_VERSIONS, 3, compact(software) + compact("1.0") + b"\0").number("h") == 0
    response, ids = client.call(METADATA, 1, array([])), set()
    for _ in range(response.number("i")):
        ids.add(response.number("i"))
        response.string(), response.take(4), response.string()
    return ids


def main():
    need_jars()
    need_clients(PYTHON)
    if not shutil.which("javac"):
        skip("a JDK is needed to run a Java source file, and only a runtime is installed")
    with temporary_cluster(broker_session_timeout_ms=SESSION_MS) as cluster:
        client = Client(cluster.nodes[0].bootstrap)
        assert client.create_topic("t", replicas=3) == 0
        leader, _ = client.partitions("t")[0]
        dead = cluster.nodes[leader - 1]
        survivors = [node for node in cluster.nodes if node is not dead]

        program = pathlib.Path(__file__).parent / "kafka/ListOffsetsAfterKill.java"
        print("listOffsets took", run(*java(program, cluster.bootstrap, "t", dead.process.pid)).strip(), "ms")
        dead.process.wait(10)
        cluster.nodes.remove(dead)
        for node in survivors:
            wait_until(lambda: brokers_listed_for("apache-kafka-java", node) == {1, 2, 3} - {leader}, 30, "the broker's removal")
            assert brokers_listed_for("librdkafka", node) == {1, 2, 3}
        assert run(PYTHON, "-c", LIBRDKAFKA_BROKERS, cluster.bootstrap).split() == ["1", "2", "3"]


if __name__ == "__main__":
    main()
