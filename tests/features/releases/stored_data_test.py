# SPDX-License-Identifier: Apache-2.0
"""Today's programs open the log directories that each release wrote, after a clean stop and after SIGKILL, with all their records,
offsets, settings, transactions, users, ACLs, quotas, groups, remote objects, owner marks, strays, profiles and moves in progress.
store_release.py wrote the archives."""
import json

import pytest

from archives import unpack
from command_line import Cli
from findings import LONG_TIMEOUT
from log_files import batches_of
from released import BACKED_UP, JOURNALED, RELEASES, SECURED, TIERED, assert_contained, assert_continues, outputs_of, read, read_topic
from resizing import await_report, await_rest, loads, set_rate
from stored_data import (
    MOVED_PARTITIONS,
    RECORDS,
    STOPS,
    archive_of,
    check_security,
    configure,
    describe_groups,
    form_pair,
    journaled_partitions,
    newer_groups,
    overlapping_records,
    portable,
    read_tiered,
    remote_objects,
    tiers_of,
)
from waiting import eventually, wait_for_records, wait_until

pytestmark = pytest.mark.seconds(20)


@pytest.fixture
def cli(cluster):
    return Cli(cluster.bootstrap, *LONG_TIMEOUT)


def check_transactions(cli, open_producer):
    """The open transaction has timed out since, or is aborted by the next producer of its ID."""
    def committed():
        return cli("consume", "transactions", "--exit", "--isolation", "committed").split()
    assert cli("consume", "transactions", "--exit", "--isolation", "uncommitted").split() == ["committed", "aborted", "open"]
    assert committed() == ["committed"]
    cli("produce", "transactions", "--transactional-id", "open", stdin="after\n")
    wait_for_records(lambda: committed() == ["committed", "after"], "the read of only the committed records")
    assert cli.json("transaction", "describe", "open")[0]["producer_id"] == open_producer


def check_groups(node, expected):
    consumer, share, streams = groups = newer_groups(node)

    def is_loaded():
        assert describe_groups(*groups) == expected
    eventually(is_loaded)
    epochs = {member[0]: member[3] for member in consumer.describe()[5]}
    assert consumer.full("b", epochs["b"])["assigned"] == [], "a has not released the partition"
    kept = consumer.full("a", epochs["a"], [0, 1])["assigned"]
    assert consumer.heartbeat("a", epochs["a"], kept)["error"] == 0
    assert sorted(kept + consumer.full("b", epochs["b"])["assigned"]) == [0, 1]
    released = [(1, 1, 2), (4, 5, 2)]  # (first offset, last offset, delivery count)
    assert share.share_fetch("a", 0, wait=30_000) == (0, [(0, 0, 0, released)])
    assert streams.streams_heartbeat("a", streams.streams_describe()[3], [0, 1])[0] == 0


def check_remote_metadata_is_internal(cli, released_list):
    """A deliberate change: 0.3.0 listed it among the user's topics. Removes it from that list."""
    [released] = [topic for topic in released_list if topic["topic"] == "__remote_log_metadata"]
    released_list.remove(released)
    [today] = [topic for topic in cli.json("topic", "list", "--internal") if topic["topic"] == released["topic"]]
    assert_contained(released | {"internal": True}, today)


def stray_files(node):
    return {file.name: file.read_bytes() for file in node.directory.glob("data/orphan-0.*-stray/*")}


def owner_mark(file):
    return json.loads(file.read_text().splitlines()[0])


def check_owner(node, cli, released_mark, released_history):
    """The unpacked files are a copy of the cluster, so the mark names another owner until the copy claims the store."""
    def claim(*options):
        return eventually(lambda: cli.json("tiering", "claim", *options))

    def foreign_periods():
        return cli.json("config", "get", "broker", "default", "cairn.remote.storage.foreign.periods")[0]["value"]
    periods = foreign_periods()
    assert periods.endswith(f"-{released_mark['claim']}")
    planned = claim("--dry-run")
    assert planned["result"] == "planned" and released_mark["brokers"][0]["site"]["addresses"][0] in planned["previous_owner"]
    claim()
    wait_until(lambda: claim("--dry-run")["result"] == "unchanged", "the claim")
    assert foreign_periods() == periods, "the stored claim was not recognized as this cluster's"
    history = (node.directory / "data/cairn-store-owner").read_text()
    assert released_history["brokers"] and all(start["incarnation"] in history for start in released_history["brokers"])


def check_protection(cli):
    for topic in ("rolled", "plain-zstd"):
        assert "POLICY_VIOLATION" in cli.attempt("topic", "delete", topic).stderr


def check_uploads(node, cli, released_objects, expected):
    """New segments are uploaded after those of the release, which stay as they are."""
    local_start = tiers_of(cli)["local_start"]
    values = [f"today {number}" for number in range(8)]
    for value in values:
        cli("produce", "tiered", stdin=value + "\n")
    wait_until(lambda: tiers_of(cli)["local_start"] > local_start, "an upload and local retention")
    assert released_objects.items() < remote_objects(node).items()
    found = read_tiered(cli)["committed"]
    assert found[:-len(values)] == expected["committed"]
    assert [line.split(maxsplit=2)[2].strip() for line in found[-len(values):]] == values


@pytest.mark.cluster(start=False)
@pytest.mark.parametrize("stop", STOPS)
@pytest.mark.parametrize("commit", RELEASES)
def test_the_stored_directory_opens_whole(node, cli, monkeypatch, commit, stop):
    unpack(archive_of(commit, stop), node.directory)
    expected = json.loads((node.directory / "expected.json").read_text())
    if commit in JOURNALED and stop == "killed":
        for partition in journaled_partitions(commit):
            written = sum(line.startswith(f"{partition} ") for line in expected["journaled"])
            assert len(batches_of(node.directory / f"data/journaled-{partition}")) < written, "no record is only in the journal"
    released_objects, stray = remote_objects(node), stray_files(node)
    if commit in BACKED_UP:
        assert stop == "clean" or any(b"journaled" in record for record in overlapping_records(node))
        assert stray["cairn-high-watermark"].strip() == b"3"
        assert any(b"cairn.log.start" in file.read_bytes() for file in node.directory.glob("data/__remote_log_metadata-*/*.log"))
        marks = [owner_mark(next(node.directory.glob(name))) for name in ("store/cairn-owner-*", "data/cairn-store-owner")]
        monkeypatch.setenv("XDG_CONFIG_HOME", str(node.directory / "config"))
    configure(node, expected["settings"])
    node.start()
    assert read(cli, RECORDS) == expected["records"]
    if commit in JOURNALED:
        assert read_topic(cli, "journaled") == expected["journaled"]
    if commit in TIERED:
        assert released_objects and read_tiered(cli) == expected["tiered"]
        wait_until(lambda: tiers_of(cli)["remote_segments"] is not None, "the first count of the remote segments")
    if commit == "8f09f08":
        check_remote_metadata_is_internal(cli, expected["outputs"]["topic list"])
    if commit in SECURED:
        check_transactions(cli, expected["open_producer"])
        check_security(node)
    health = {"cluster health": expected["outputs"].pop("cluster health")} if commit in TIERED else {}
    assert_contained(expected["outputs"], portable(node, outputs_of(cli, expected["outputs"])))
    if commit in JOURNALED:
        check_groups(node, expected["groups"])
    if commit in BACKED_UP:
        check_protection(cli)
        wait_until(lambda: "cairn tiering claim" in cli("cluster", "health", code=1), "the report that the node is a copy")
        check_owner(node, cli, *marks)
    if commit in TIERED:
        assert_contained(health, portable(node, eventually(lambda: outputs_of(cli, health))))  # once the node owns the store
        check_uploads(node, cli, released_objects, expected["tiered"])
    assert_continues(node, cli, RECORDS)
    assert stray_files(node) == stray


@pytest.mark.cluster(size=2, start=False)
@pytest.mark.parametrize("commit", TIERED)
def test_the_balancer_continues_the_stored_drain(cluster, cli, commit):
    def moves_of(report):
        return sorted((move["topic"], move["partition"], move["from"], move["to"], move["reason"]) for move in report["in_progress"])
    unpack(archive_of(commit, "balancing"), cluster.directory)
    expected = json.loads((cluster.directory / "expected.json").read_text())
    if commit in BACKED_UP:
        metadata = b"".join(batches_of(cluster.directory / "1/data/__cluster_metadata-0").values())
        assert all(name in metadata for name in (b"cairn.handover", b"cairn.early.fetch", b"cairn.balancer.file.settle.ms"))
    form_pair(cluster)
    cluster.nodes[0].start()  # alone, because a first fetch can complete a move despite the throttle
    report = await_report(cli, lambda report: report["mode"] != "unavailable", "the balancer")
    assert report["mode"] == expected["report"]["mode"] == "on"
    assert report["drains"] == expected["report"]["drains"]
    assert moves_of(report) == moves_of(expected["report"]) != []
    cluster.nodes[1].start()
    set_rate(cli, 100_000_000)
    await_rest(cli, lambda report: loads(report) == {1: MOVED_PARTITIONS, 2: 0})
    cluster.nodes[1].stop()
    found = read_topic(Cli(cluster.nodes[0].bootstrap, *LONG_TIMEOUT), "moved")
    assert [line.rstrip(".") for line in found] == expected["records"]
    assert {len(line.split()[-1]) for line in found} == {4000}
