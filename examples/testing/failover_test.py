# SPDX-License-Identifier: Apache-2.0
"""Run it with pytest, after installing confluent-kafka and Cairn's wheel."""
from confluent_kafka import Consumer, Producer

from cairn_testing import ClusterFactory


def test_survives_a_failover(cairn_cluster: ClusterFactory) -> None:
    cluster = cairn_cluster(brokers=3, topics={"orders": 6})
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True})
    producer.produce("orders", b"before", partition=0)
    assert producer.flush(30) == 0

    cluster.kill(cluster.leader("orders", 0))
    producer.produce("orders", b"after", partition=0)
    assert producer.flush(30) == 0

    consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "billing", "auto.offset.reset": "earliest"})
    consumer.subscribe(["orders"])
    assert [record.value() for record in consumer.consume(2, timeout=30)] == [b"before", b"after"]
    consumer.close()
