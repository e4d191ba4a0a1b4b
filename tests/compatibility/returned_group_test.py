#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A KIP-848 group whose member expired under Cairn is still listed, with its offsets, when its directory returns to Kafka."""
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from cairn_process import CAIRN, Cairn, run, wait_until  # noqa: E402
from kafka_process import TOOLS, java, kafka, need_jars  # noqa: E402
from protection import running  # noqa: E402
from transaction_wire import stable_offset  # noqa: E402
from wire import Client  # noqa: E402


def main():
    need_jars()
    with kafka(offsets_topic_num_partitions=1) as peer:
        def call(*words, stdin=None):
            return run(CAIRN, "-b", peer.bootstrap, *words, stdin=stdin)

        def has_offset():
            return stable_offset(Client(peer.bootstrap), "newer", "t") == (0, 1)
        call("topic", "create", "t")
        call("produce", "t", stdin="record\n")
        consumer = subprocess.Popen(java(TOOLS["console-consumer"], "--bootstrap-server", peer.bootstrap, "--topic", "t", "--group",
                                         "newer", "--from-beginning", "--command-property", "group.protocol=consumer"),
                                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            wait_until(has_offset, 120, "the consumer's commit")
        finally:
            consumer.kill()
            consumer.wait()
        peer.stop()
        node = Cairn(peer.directory)
        times = {"session.timeout": 3000, "min.session.timeout": 3000, "heartbeat.interval": 500, "min.heartbeat.interval": 500}
        node.settings = peer.settings | {f"group.consumer.{key}.ms": value for key, value in times.items()}
        segment = next((peer.directory / "data/__consumer_offsets-0").glob("*.log"))
        before = segment.read_bytes().rstrip(b"\0")
        with running(node):
            wait_until(lambda: segment.read_bytes().rstrip(b"\0") != before, 60, "the expiry of the member")
            node.stop()
        peer.start()
        wait_until(has_offset, 60, "the offsets' return")
        assert "newer" in call("group", "list")


if __name__ == "__main__":
    main()
