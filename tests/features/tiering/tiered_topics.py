# SPDX-License-Identifier: Apache-2.0
"""Settings with which segments reach the store within a second, and a topic whose records a test knows."""
import itertools
import struct

from s3_mock import KEY_ID, SECRET
from waiting import WAIT_SECONDS, eventually, wait_for_records, wait_until
from wire import DELETE_RECORDS, LIST_OFFSETS, Client, array, compact, compact_array, record_batch, string

QUICK = {"remote.log.manager.task.interval.ms": 200, "log.retention.check.interval.ms": 200, "log.initial.task.delay.ms": 100,
         "log.segment.delete.delay.ms": 100, "rlmm.config.remote.log.metadata.topic.num.partitions": 2}
KEYS = {"cairn.remote.storage.access.key.id": KEY_ID, "cairn.remote.storage.secret.access.key": SECRET}
LATEST, EARLIEST, LOCAL_START, LAST_UPLOADED, FIRST_PENDING = -1, -2, -4, -5, -6
PRODUCER_IDS = itertools.count(1_000_000)  # above those that a cluster of a test assigns


def use_store(cluster, url, **more):
    for node in cluster.nodes:
        node.settings |= QUICK | KEYS | {"cairn.remote.storage.url": url, "cairn.http.listener": f"127.0.0.1:{node.http_port}"} | more
    cluster.start()


def restart(node):
    """Empties the cache of downloads."""
    node.stop()
    node.start()


def delete_records(node, topic, before):
    partitions = array([string(topic) + array([struct.pack(">iq", 0, before)])])
    Client(node.bootstrap).call(DELETE_RECORDS, 1, partitions + struct.pack(">i", WAIT_SECONDS * 1000))


def list_offset(node, topic, timestamp):
    partitions = compact_array([struct.pack(">iiq", 0, -1, timestamp) + b"\0"])
    body = struct.pack(">ib", -1, 0) + compact_array([compact(topic) + partitions + b"\0"])
    client = Client(node.bootstrap)
    response = client.call(LIST_OFFSETS, 11, body + struct.pack(">i", WAIT_SECONDS * 1000) + b"\0")
    client.close()
    response.take(4), response.uvarint(), response.compact(), response.uvarint(), response.take(4)
    code, _, offset = response.number("h"), response.number("q"), response.number("q")
    assert code == 0, code
    return offset


class TieredTopic:
    """One partition. A segment holds about 100 records, and leaves the disks as soon as it is uploaded."""

    def __init__(self, cluster, cli, *configs, name="t"):
        self.cluster, self.cli, self.name, self.values = cluster, cli, name, []
        settings = dict(one.split("=") for one in ("remote.storage.enable=true", "internal.segment.bytes=110000",
                                                   "local.retention.bytes=1", *configs))
        cli("topic", "create", name, *(word for pair in settings.items() for word in ("-c", "=".join(pair))))

    @classmethod
    def existing(cls, cluster, cli, values=(), name="t"):
        topic = cls.__new__(cls)
        topic.cluster, topic.cli, topic.name, topic.values = cluster, cli, name, list(values)
        return topic

    def partition(self):
        return self.cli.json("topic", "describe", self.name)[0]["partitions"][0]

    @property
    def leader(self):
        if len(self.cluster.nodes) == 1:
            return self.cluster.nodes[0]
        return self.cluster.nodes[wait_until(lambda: max(self.partition()["leader"], 0), "a leader") - 1]

    def write(self, count, timestamp=None, size=1000):
        """On a slow machine a write can time out, and the leader can change. The producer is idempotent, so a retry is stored once."""
        client, producer_id = Client(self.leader.bootstrap), next(PRODUCER_IDS)

        def produce(batch):
            nonlocal client
            code, offset = client.produce(self.name, 0, batch)
            if code:
                client.close()
                client = Client(self.leader.bootstrap)
            assert code == 0, code
            return offset
        for sequence in range(0, count - 9, 10):
            values = [str(len(self.values) + i).encode().ljust(size, b".") for i in range(10)]
            batch = record_batch(values, timestamp, (producer_id, 0, sequence))
            assert eventually(lambda batch=batch: produce(batch)) == len(self.values)
            self.values += values
        client.close()

    def offset(self, timestamp):
        return eventually(lambda: list_offset(self.leader, self.name, timestamp))

    def await_offset(self, timestamp, least):
        wait_for_records(lambda: self.offset(timestamp) >= least, f"offset {least} for the time {timestamp}")

    def fill(self, count=450):
        self.write(count)
        self.await_offset(LOCAL_START, len(self.values) - 100)
        return self

    def await_round(self):
        """Closes one more segment and waits for its upload. In each round, the leader first runs a rebuild and applies retention."""
        self.write(100)
        self.await_offset(LAST_UPLOADED, len(self.values) - 100)

    def configure(self, *settings):
        self.cli("config", "set", "topic", self.name, *settings)

    def expect_records(self, start=0):
        assert self.cli("consume", self.name, "--exit").encode().split() == self.values[start:]
