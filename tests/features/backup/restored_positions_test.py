# SPDX-License-Identifier: Apache-2.0
"""librdkafka reaches the end of a restored partition, whatever its last offsets were on the source."""
import contextlib

import confluent_kafka
import pytest
from backups import bounds, values

import wire
from transaction_wire import READ_COMMITTED, Owner, offset_at
from waiting import wait_for_records

pytestmark = [pytest.mark.seconds(20), pytest.mark.with_clients,
              pytest.mark.cluster(transaction_state_log_replication_factor=1, transaction_state_log_min_isr=1)]
VALUES = {"committed": ["x"], "aborted": [], "open": [], "markers": []}


def await_position(bootstrap, topic, isolation, end):
    settings = {"bootstrap.servers": bootstrap, "group.id": "reader", "enable.auto.commit": False, "isolation.level": isolation}
    with contextlib.closing(confluent_kafka.Consumer(settings)) as consumer:
        partition = confluent_kafka.TopicPartition(topic, 0, confluent_kafka.OFFSET_BEGINNING)
        consumer.assign([partition])

        def is_at_end():
            consumer.poll(0.05)
            return consumer.position([partition])[0].offset == end
        wait_for_records(is_at_end, f"the position {end} in {topic}")


@pytest.mark.parametrize("advance", [0, 1000])
def test_the_position_reaches_the_log_end(node, cli, backup, target, advance):
    cli("topic", "create", *VALUES)
    for topic in VALUES:
        owner = Owner(node.bootstrap, topic, timeout_ms=900_000)
        assert owner.write(topic, b"x")[0] == 0
        if topic != "open":
            assert owner.end(topic != "aborted") == 0
            wait_for_records(lambda topic=topic: bounds(cli, topic) == [(0, 2)], "the marker")
    cli("topic", "trim", "markers", "--before", 1)
    cli("group", "reset", "done", "--topic", "markers", "--to", "end")
    backup.once()
    target("restore", backup.url, "--advance", advance)
    assert target.json("group", "describe", "done")[0]["partitions"][0]["committed"] == 2 + advance
    for topic, expected in VALUES.items():
        end = bounds(cli, topic)[0][1] + advance
        for isolation in ("read_committed", "read_uncommitted"):
            await_position(target.bootstrap, topic, isolation, end)
        assert values(target, topic) == expected and offset_at(wire.Client(target.bootstrap), topic, -1, READ_COMMITTED) == end
