#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""cairnd refuses the directory of a Kafka that has tiered topics and leaves it unchanged. Kafka then serves every
record, and cairnd starts once each remedy that its error names has been applied to one of the topics."""
import pathlib
import shutil
import subprocess
import sys

from cairn_process import CAIRN, Cairn, run
from needs import skip
from waiting import wait_until
from checks import run_checks
from kafka_process import JARS, Kafka
from needs import need_jars
from protection import running
from wire import Client, record_batch

TOPICS = ("moved", "copied", "truncated")
VALUES = [b"%04d" % number + b"x" * 500 for number in range(5000)]


def cairn(server, *words, **options):
    return run(CAIRN, "-b", server.bootstrap, *words, **options)


def values(server, topic):
    return cairn(server, "consume", topic, "--exit").encode().split()


def tiering_kafka(folder, node_id, **overrides):
    (folder / str(node_id)).mkdir()
    node = Kafka(folder / str(node_id), node_id=node_id, **overrides)
    node.settings |= {
        "remote.log.storage.system.enable": "true", "remote.log.storage.manager.class.name": "DirectoryStorage",
        "remote.log.storage.manager.class.path": f"{folder}/plugin/", "rsm.config.directory": folder / "remote",
        "remote.log.metadata.manager.listener.name": "PLAINTEXT", "remote.log.manager.task.interval.ms": 500,
        "rlmm.config.remote.log.metadata.topic.replication.factor": 1, "rlmm.config.remote.log.metadata.topic.min.isr": 1,
        "rlmm.config.remote.log.metadata.topic.num.partitions": 1, "offsets.topic.num.partitions": 1,
        "log.retention.check.interval.ms": 500, "log.initial.task.delay.ms": 500}
    return node


def fill_tiered_topics(peer):
    client = Client(peer.bootstrap, 60)
    for topic in TOPICS:
        assert client.create_topic(topic, remote_storage_enable="true", segment_bytes=1 << 20, local_retention_bytes=1) == 0
        wait_until(lambda: client.latest_offset(topic) == 0, 60, f"a leader for {topic}")
        for first in range(0, len(VALUES), 100):
            assert client.produce(topic, 0, record_batch(VALUES[first:first + 100])) == (0, first)
    wait_until(lambda: not any((peer.directory / f"data/{topic}-0/{0:020}.log").exists() for topic in TOPICS), 120,
               "the deletion of the first local segments")


def contents(directory):
    return {path: path.is_file() and path.read_bytes() for path in directory.rglob("*")}


def expect_refusal(node):
    before = contents(node.directory / "data")
    done = subprocess.run(node.command(), capture_output=True, text=True, timeout=30, check=False)
    print(done.stderr)
    assert done.returncode == 1 and ", ".join(sorted(TOPICS)) in done.stderr, done.stderr
    assert "Start Kafka" in done.stderr and "remote.log.delete.on.disable=true" in done.stderr, done.stderr
    after = contents(node.directory / "data")
    assert after == before, [path for path in before | after if before.get(path) != after.get(path)]


def apply_remedies(peer, other):
    cairn(peer, "topic", "create", "copy", "--assign", "1")
    cairn(peer, "produce", "copy", stdin=cairn(peer, "consume", "copied", "--exit"))
    cairn(peer, "topic", "delete", "copied")
    cairn(peer, "config", "set", "topic", "truncated", "remote.storage.enable=false", "remote.log.delete.on.disable=true")
    other.format()
    other.start()
    cairn(peer, "cluster", "reassign", "--topic", "moved", "--brokers", "2")
    wait_until(lambda: Client(peer.bootstrap).partitions("moved")[0] == (2, [2]), 120, "the reassignment")


def tiered_topics_are_refused_and_the_remedies_work(folder):
    run("javac", "-proc:none", "-cp", f"{JARS}/*", "-d", folder / "plugin", pathlib.Path(__file__).parent / "kafka/DirectoryStorage.java")
    (folder / "remote").mkdir()
    peer, other = tiering_kafka(folder, 1), tiering_kafka(folder, 2, process_roles="broker")
    other.settings |= {"listeners": f"PLAINTEXT://{other.bootstrap}", "controller.quorum.voters": peer.settings["controller.quorum.voters"]}
    node = Cairn(peer.directory)
    node.port = peer.port
    try:
        peer.format(*(word for name in ("group", "share", "streams") for word in ("--feature", f"{name}.version=0")))
        peer.start()
        fill_tiered_topics(peer)
        peer.stop()
        node.settings = {key: value for key, value in peer.settings.items() if not key.startswith(("remote.", "rsm.", "rlmm."))}
        expect_refusal(node)
        node.settings = peer.settings
        expect_refusal(node)

        peer.start()
        for topic in TOPICS:
            assert values(peer, topic) == VALUES, topic
        apply_remedies(peer, other)
        peer.stop()
        with running(node):
            assert values(node, "copy") == VALUES
            local = values(node, "truncated")
            assert 0 < len(local) < len(VALUES) and local == VALUES[-len(local):], len(local)
            assert values(node, "moved") == VALUES
            print(f"{len(local)} of {len(VALUES)} records were local")
    finally:
        other.stop()
        peer.stop()


if __name__ == "__main__":
    need_long_tests()
    need_jars()
    if not shutil.which("javac"):
        skip("a JDK is needed to compile the storage plug-in, and only a runtime is installed")
    run_checks(tiered_topics_are_refused_and_the_remedies_work)
