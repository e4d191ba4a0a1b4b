# SPDX-License-Identifier: Apache-2.0
"""The store is swapped for an empty one. Nothing is uploaded or deleted until it is back, or until the operator claims it."""
import time

import pytest
from tiered_topics import LOCAL_START, TieredTopic, restart, use_store

from findings import Operator
from waiting import WAIT_SECONDS, wait_for_records, wait_until

pytestmark = pytest.mark.cluster(start=False)
SEVERAL_ROUNDS = 1.5  # seconds


class Folder:
    """The URL names a link, so that no broker sees a moment without a folder."""

    def __init__(self, parent):
        self.parent, self.link = parent, parent / "store"
        self.url = f"file://{self.link}"
        self.restore()

    def point_at(self, name):
        (self.parent / name).mkdir(exist_ok=True)
        (self.parent / "next").symlink_to(name)
        (self.parent / "next").replace(self.link)

    def empty(self):
        self.point_at("empty")

    def restore(self):
        self.point_at("right")

    def keys(self):
        return [path.name for path in self.link.resolve().rglob("*") if path.is_file()]

    def mark(self):
        return next(path for path in self.link.resolve().glob("cairn-owner-*") if path.suffix != ".partial").read_bytes()


class Bucket:
    def __init__(self, s3):
        self.s3, self.url, self.right = s3, s3.url, s3.objects

    def empty(self):
        self.s3.objects = {}

    def restore(self):
        self.s3.objects = self.right

    def keys(self):
        return list(self.s3.objects)

    def mark(self):
        return next(self.s3.objects[key] for key in self.keys() if "cairn-owner-" in key)


@pytest.fixture(params=["folder", "bucket"])
def store(request, folder):
    return Folder(folder) if request.param == "folder" else Bucket(request.getfixturevalue("s3"))


def await_report(cluster, cli):
    Operator(cluster.bootstrap).expect("", "remote_storage_failing", "has vanished", "cairn tiering claim")
    wait_until(lambda: "cairn tiering claim" in cli("cluster", "health", code=1), "the remedy")


def test_work_waits_for_the_right_store_across_a_restart(store, cluster, node, cli):
    use_store(cluster, store.url)
    topic = TieredTopic(cluster, cli).fill(250)
    TieredTopic(cluster, cli, name="deleted").fill(150)
    store.empty()
    await_report(cluster, cli)
    topic.write(200)
    cli("topic", "delete", "deleted")
    time.sleep(SEVERAL_ROUNDS)
    restart(node)
    await_report(cluster, cli)
    time.sleep(SEVERAL_ROUNDS)
    assert topic.offset(LOCAL_START) == 200 and store.keys() == []
    store.restore()
    topic.await_offset(LOCAL_START, 400)
    topic.expect_records()
    cli("cluster", "health", "--wait", WAIT_SECONDS)
    wait_for_records(lambda: sum(key.endswith(".log") for key in store.keys()) == 4, "only the segments of the remaining topic")


@pytest.mark.cluster(size=3)
def test_a_claim_accepts_a_store_that_is_lost_for_good(store, cluster, cli):
    use_store(cluster, store.url)
    topic = TieredTopic(cluster, cli).fill(150)
    # A broker that has never seen the mark takes an empty store for a new one.
    wait_until(lambda: store.mark().count(b'"site"') == 3, "all brokers in the owner mark")
    store.empty()
    await_report(cluster, cli)
    topic.write(200)
    assert cli.json("tiering", "claim", "--dry-run")["result"] == "planned"
    assert topic.offset(LOCAL_START) == 100
    assert cli.json("tiering", "claim")["result"] == "claimed"
    topic.await_offset(LOCAL_START, 300)
    assert cli("consume", "t", "--offset", 100, "--exit").encode().split() == topic.values[100:]
    cli("cluster", "health", "--wait", WAIT_SECONDS)
    assert cli.json("tiering", "claim")["result"] == "unchanged"
