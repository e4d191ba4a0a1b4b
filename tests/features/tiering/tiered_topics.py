# SPDX-License-Identifier: Apache-2.0
"""Settings with which segments reach the store within a second, and a topic whose records a test knows."""
import struct

from s3_mock import KEY_ID, SECRET
from waiting import eventually, wait_until
from wire import DELETE_RECORDS, LIST_OFFSETS, Client, array, compact, compact_array, record_batch, string

QUICK = {"remote.log.manager.task.interval.ms": 200, "log.retention.check.interval.ms": 200, "log.initial.task.delay.ms": 100,
         "log.segment.delete.delay.ms": 100, "rlmm.config.remote.log.metadata.topic.num.partitions": 2}
KEYS = {"cairn.remote.storage.access.key.id": KEY_ID, "cairn.remote.storage.secret.access.key": SECRET}
LATEST, EARLIEST, LOCAL_START, LAST_UPLOADED, FIRST_PENDING = -1, -2, -4, -5, -6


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
    Client(node.bootstrap).call(DELETE_RECORDS, 1, partitions + struct.pack(">i", 5000))


def list_offset(node, topic, timestamp):
    partitions = compact_array([struct.pack(">iiq", 0, -1, timestamp) + b"\0"])
    body = struct.pack(">ib", -1, 0) + compact_array([compact(topic) + partitions + b"\0"])
    client = Client(node.bootstrap)
    response = client.call(LIST_OFFSETS, 11, body + struct.pack(">i", 30_000) + b"\0")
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
        wait_until(lambda: self.partition()["leader"] > 0, "a leader")
        return self.cluster.nodes[self.partition()["leader"] - 1]

    def write(self, count, timestamp=None, size=1000):
        client = Client(self.leader.bootstrap)
        for _ in range(count // 10):
            values = [str(len(self.values) + i).encode().ljust(size, b".") for i in range(10)]

            def produce(batch=values):
                assert client.produce(self.name, 0, record_batch(batch, timestamp)) == (0, len(self.values))
            eventually(produce)
            self.values += values
        client.close()

    def offset(self, timestamp):
        return eventually(lambda: list_offset(self.leader, self.name, timestamp))

    def await_offset(self, timestamp, least):
        wait_until(lambda: self.offset(timestamp) >= least, f"offset {least} for the time {timestamp}")

    def fill(self, count=450):
        self.write(count)
        self.await_offset(LOCAL_START, len(self.values) - 100)
        return self

    def configure(self, *settings):
        self.cli("config", "set", "topic", self.name, *settings)

    def expect_records(self, start=0):
        assert self.cli("consume", self.name, "--exit").encode().split() == self.values[start:]
