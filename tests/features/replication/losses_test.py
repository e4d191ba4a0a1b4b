# SPDX-License-Identifier: Apache-2.0
"""What was acknowledged with acks=all outlives losses of three real nodes: all processes at once, of which one stays
away and then comes with an empty disk; one of the two disks that hold a record."""
import contextlib
import shutil
import socket

import pytest

from cairn_process import start_all
from command_line import Cli
from waiting import WAIT_SECONDS, wait_until

pytestmark = pytest.mark.cluster(size=3)

RECORDS = 300


def produce(node, topic):
    lines = "".join(f"k{i}:{i}\n" for i in range(RECORDS))
    Cli(node.bootstrap, "--timeout", WAIT_SECONDS)("produce", topic, "--key-separator", ":", stdin=lines)


def count(node, topic):
    return len(Cli(node.bootstrap, "--timeout", WAIT_SECONDS)("consume", topic, "--exit").split())


def partitions(node, topic):
    return Cli(node.bootstrap).json("topic", "describe", topic)[0]["partitions"]


def wait_for_leaders(node, topic):
    wait_until(lambda: all(one["leader"] > 0 for one in partitions(node, topic)), f"leaders of {topic}")


def wait_for_copies(node, topic):
    whole = lambda: all(len(one["isr"]) == len(one["replicas"]) for one in partitions(node, topic))
    wait_until(whole, f"all replicas of {topic} in sync")


@contextlib.contextmanager
def silent(port):
    """A machine that is gone does not even refuse."""
    with socket.socket() as deaf:
        deaf.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        deaf.bind(("127.0.0.1", port))
        deaf.listen(500)
        yield


def kill_all(nodes):
    for node in nodes:
        node.process.kill()
    for node in nodes:
        node.process.wait()


def test_all_at_once(cluster):
    *back, away = cluster.nodes
    Cli(away.bootstrap)("topic", "create", "power", "--partitions", "6")
    Cli(away.bootstrap)("topic", "create", "lenient", "--partitions", "6", "--config", "min.insync.replicas=1")
    for topic in ("power", "lenient"):
        produce(away, topic)
    kill_all(cluster.nodes)
    with silent(away.port):
        start_all(back)
        for topic in ("power", "lenient"):
            wait_for_leaders(back[0], topic)
    shutil.rmtree(away.directory / "data")
    away.start()
    for topic in ("power", "lenient"):
        wait_for_copies(away, topic)
        assert count(away, topic) == RECORDS, f"{count(away, topic)} records of {topic} are left"


def test_one_of_two_copies(cluster):
    one, two, three = cluster.nodes
    Cli(three.bootstrap)("topic", "create", "pair", "--assign", "1,2")
    produce(three, "pair")
    two.stop()
    kill_all([one])
    shutil.rmtree(one.directory / "data")
    two.start()
    one.start()
    wait_for_copies(three, "pair")
    assert count(three, "pair") == RECORDS, f"{count(three, 'pair')} records are left"
