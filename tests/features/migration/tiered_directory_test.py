# SPDX-License-Identifier: Apache-2.0
"""cairnd rejects the directory of a Kafka that has tiered topics and leaves it unchanged. Kafka then serves every
record, and cairnd starts once each remedy that its error names has been applied to one of the topics."""
import subprocess

import pytest

from archives import unpack
from cairn_process import Cairn
from command_line import Cli
from protection import running
from tiering_kafka import REMEDIED, TIERED, TOPICS, VALUES, apply_remedies, tiered_cluster
from waiting import WAIT_SECONDS

pytestmark = pytest.mark.cluster(start=False, log_retention_ms=-1)


def values(server, topic):
    return Cli(server.bootstrap)("consume", topic, "--exit").encode().split()


def contents(directory):
    return {path: path.is_file() and path.read_bytes() for path in directory.rglob("*")}


def expect_rejection(node):
    before = contents(node.directory / "data")
    done = subprocess.run(node.command(), capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
    assert done.returncode == 1 and ", ".join(sorted(TOPICS)) in done.stderr, done.stderr
    assert "Start Kafka" in done.stderr and "remote.log.delete.on.disable=true" in done.stderr, done.stderr
    after = contents(node.directory / "data")
    assert after == before, [path for path in before | after if before.get(path) != after.get(path)]


def expect_copied_and_local_records(node):
    assert values(node, "copy") == VALUES
    local = values(node, "truncated")
    assert 0 < len(local) < len(VALUES) and local == VALUES[-len(local):], len(local)


@pytest.mark.parametrize("settings", [{}, {"remote.log.storage.system.enable": "true"}], ids=["without the key", "with the key"])
def test_a_stored_directory_with_tiered_topics_is_rejected_and_unchanged(node, settings):
    unpack(TIERED, node.directory)
    node.settings |= settings
    expect_rejection(node)


@pytest.mark.promise
def test_a_stored_directory_opens_after_the_remedies(node):
    unpack(REMEDIED, node.directory)
    node.start()
    expect_copied_and_local_records(node)


@pytest.mark.long
@pytest.mark.seconds(90)
def test_tiered_topics_are_rejected_and_the_remedies_work(folder):
    with tiered_cluster(folder) as (peer, other):
        node = Cairn(peer.directory)
        node.port = peer.port
        node.settings = {key: value for key, value in peer.settings.items() if not key.startswith(("remote.", "rsm.", "rlmm."))}
        expect_rejection(node)
        node.settings = peer.settings
        expect_rejection(node)

        peer.start()
        for topic in TOPICS:
            assert values(peer, topic) == VALUES, topic
        apply_remedies(peer, other)
        peer.stop()
        with running(node):
            expect_copied_and_local_records(node)
            assert values(node, "moved") == VALUES
