# SPDX-License-Identifier: Apache-2.0
"""A restore fails if a topic changes after its records were imported."""
import contextlib
import json
import shutil
import struct
import subprocess
import threading

import pytest
from backups import Backup

import wire
from cairn_process import CAIRN, run
from clusters import temporary_cluster
from command_line import Cli
from waiting import WAIT_SECONDS, wait_until

pytestmark = pytest.mark.seconds(15)
RECORDS = 17  # of 1 MB each, which a restore imports without waiting for the next pack


class SlowRestore:
    """The backup has a pack for the topic `t`, and one for another topic. Each download waits for the test."""

    def __init__(self, s3, cluster, options):
        self.node, self.cli = cluster.nodes[0], Cli(cluster.bootstrap)
        self.gates = {key: threading.Event() for key in s3.keys("packs/")}
        self.download, s3.download = s3.download, self.download_late
        self.has_begun = threading.Event()
        self.process = subprocess.Popen(self.cli.command("restore", s3.url, *options),
                                        stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)

    def download_late(self, key, span):
        if key in self.gates and self.has_topics():
            self.has_begun.set()
            self.gates[key].wait(WAIT_SECONDS)
        return self.download(key, span)

    def has_topics(self):
        """The restore reads the packs' tables of contents before it creates them."""
        return self.has_begun.is_set() or self.cli.json("topic", "list")

    def import_first_topic(self):
        def size():
            printed = run(CAIRN, "kafka-log-dirs", "--bootstrap-server", self.cli.bootstrap, "--describe", "--topic-list", "t")
            broker, = json.loads(printed.splitlines()[-1])["brokers"]
            return sum(one["size"] for directory in broker["logDirs"] for one in directory["partitions"])
        next(iter(self.gates.values())).set()
        wait_until(lambda: size() > RECORDS * 999_999, "the import")

    def failure(self):
        for gate in self.gates.values():
            gate.set()
        errors = self.process.communicate(timeout=WAIT_SECONDS)[1]
        assert self.process.returncode == 1, errors
        return errors


@pytest.fixture
def restore(request, cli, s3):
    cli("topic", "create", "t", "later")
    for topic, text in (("t", ("x" * 999_999 + "\n") * RECORDS), ("later", "x\n")):
        cli("produce", topic, stdin=text)
        Backup(cli, s3.url).once()
    with temporary_cluster(1) as cluster:
        slow = SlowRestore(s3, cluster, getattr(request, "param", ()))
        try:
            assert slow.has_begun.wait(WAIT_SECONDS)
            yield slow
        finally:
            slow.process.kill()
            slow.process.wait()


def test_a_trim_is_named(restore):
    def trim():
        partitions = wire.array([struct.pack(">iq", 0, 5)])
        with contextlib.closing(wire.Client(restore.cli.bootstrap)) as client:
            response = client.call(wire.DELETE_RECORDS, 0, wire.array([wire.string("t") + partitions]) + struct.pack(">i", 1000))
        response.take(8), response.string(), response.take(8)
        return response.number("q") == 5
    restore.import_first_topic()
    wait_until(trim, "the trim")
    assert "has deleted the records of t-0 below offset 5" in restore.failure()


def test_a_log_that_the_broker_has_lost_is_named(restore, folder):
    node, data = restore.node, restore.node.directory / "data"
    node.stop()
    shutil.copytree(data, folder / "snapshot")
    node.start()
    restore.import_first_topic()
    node.stop()
    shutil.rmtree(data)
    shutil.copytree(folder / "snapshot", data)
    node.start()
    for _ in range(2):  # clients ignore leader epochs that are lower than those of the first run
        node.stop()
        node.start()
    assert f"t-0 ends at offset 0 instead of {RECORDS}" in restore.failure()


@pytest.mark.staged
@pytest.mark.parametrize("restore", [("--timeout", 5)], indirect=True)
def test_a_topic_that_was_replaced_is_left_alone(restore):
    restore.import_first_topic()
    restore.cli("topic", "delete", "t")
    restore.cli("topic", "create", "t")
    assert "t-0 cannot be written" in restore.failure()
    assert restore.cli("consume", "t", "--exit") == ""
