# SPDX-License-Identifier: Apache-2.0
"""A Kafka cluster with tiered topics. Its remote storage is a directory."""
import contextlib
import pathlib
import shutil

from cairn_process import ROOT, run
from command_line import Cli
from kafka_process import JARS, Kafka
from needs import need_jars, skip
from waiting import wait_until
from wire import Client, record_batch

TOPICS = ("moved", "copied", "truncated")
VALUES = [b"%04d" % number + b"x" * 500 for number in range(5000)]
# Log directories that Kafka wrote, before and after apply_remedies(). store_tiered_directories.py writes them.
TIERED, REMEDIED = (pathlib.Path(__file__).parent / f"stored/{name}.tar.xz" for name in ("tiered", "remedied"))


def create_broker(folder, node_id, **overrides):
    (folder / str(node_id)).mkdir()
    node = Kafka(folder / str(node_id), node_id=node_id, **overrides)
    node.settings |= {
        "remote.log.storage.system.enable": "true", "remote.log.storage.manager.class.name": "DirectoryStorage",
        "remote.log.storage.manager.class.path": f"{folder}/plugin/", "rsm.config.directory": folder / "remote",
        "remote.log.metadata.manager.listener.name": "PLAINTEXT", "remote.log.manager.task.interval.ms": 500,
        "rlmm.config.remote.log.metadata.topic.replication.factor": 1, "rlmm.config.remote.log.metadata.topic.min.isr": 1,
        "rlmm.config.remote.log.metadata.topic.num.partitions": 1, "offsets.topic.num.partitions": 1,
        "log.retention.ms": -1, "log.retention.check.interval.ms": 500, "log.initial.task.delay.ms": 500}
    return node


def fill_tiered_topics(peer):
    client = Client(peer.bootstrap)
    for topic in TOPICS:
        assert client.create_topic(topic, remote_storage_enable="true", segment_bytes=1 << 20, local_retention_bytes=1) == 0
        wait_until(lambda: client.latest_offset(topic) == 0, f"a leader for {topic}")
        for first in range(0, len(VALUES), 100):
            assert client.produce(topic, 0, record_batch(VALUES[first:first + 100])) == (0, first)
    wait_until(lambda: not any((peer.directory / f"data/{topic}-0/{0:020}.log").exists() for topic in TOPICS),
               "the deletion of the first local segments")


def apply_remedies(peer, other):
    """Applies each remedy that cairnd's error names to one topic."""
    cli = Cli(peer.bootstrap)
    cli("topic", "create", "copy", "--assign", "1")
    cli("produce", "copy", stdin=cli("consume", "copied", "--exit"))
    cli("topic", "delete", "copied")
    cli("config", "set", "topic", "truncated", "remote.storage.enable=false", "remote.log.delete.on.disable=true")
    other.format()
    other.start()
    cli("cluster", "reassign", "--topic", "moved", "--brokers", "2")
    wait_until(lambda: Client(peer.bootstrap).partitions("moved")[0] == (2, [2]), "the reassignment")


@contextlib.contextmanager
def tiered_cluster(folder):
    """Two stopped brokers. The first is also the controller, and has the tiered topics. The second is not formatted yet."""
    need_jars()
    if not shutil.which("javac"):
        skip("no JDK")
    run("javac", "-proc:none", "-cp", f"{JARS}/*", "-d", folder / "plugin", ROOT / "tests/clients/kafka/DirectoryStorage.java")
    (folder / "remote").mkdir()
    peer, other = create_broker(folder, 1), create_broker(folder, 2, process_roles="broker")
    other.settings |= {"listeners": f"PLAINTEXT://{other.bootstrap}", "controller.quorum.voters": peer.settings["controller.quorum.voters"]}
    try:
        peer.format(*(word for name in ("group", "share", "streams") for word in ("--feature", f"{name}.version=0")))
        peer.start()
        fill_tiered_topics(peer)
        peer.stop()
        yield peer, other
    finally:
        other.kill()
        peer.kill()
