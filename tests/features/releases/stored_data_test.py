# SPDX-License-Identifier: Apache-2.0
"""Today's programs open the log directories that each release wrote, after a clean stop and after SIGKILL, with all their records,
offsets, settings, transactions, users, ACLs, quotas and groups. store_release.py wrote the archives."""
import json

import pytest

from archives import unpack
from command_line import Cli
from log_files import batches_of
from protection import client_settings, write_properties
from released import JOURNALED, RELEASES, SECURED, assert_contained, assert_continues, outputs_of, read, read_topic
from stored_data import PASSWORD, RECORDS, STOPS, USER, archive_of, configure, describe_groups, newer_groups, portable
from waiting import eventually, wait_for_records

pytestmark = pytest.mark.seconds(20)


def check_transactions(cli, open_producer):
    """The open transaction has timed out since, or is aborted by the next producer of its ID."""
    def committed():
        return cli("consume", "transactions", "--exit", "--isolation", "committed").split()
    assert cli("consume", "transactions", "--exit", "--isolation", "uncommitted").split() == ["committed", "aborted", "open"]
    assert committed() == ["committed"]
    cli("produce", "transactions", "--transactional-id", "open", stdin="after\n")
    wait_for_records(lambda: committed() == ["committed", "after"], 60, "the read of only the committed records")
    assert cli.json("transaction", "describe", "open")[0]["producer_id"] == open_producer


def check_security(node):
    def cli_with(password):
        settings = client_settings("SASL_PLAINTEXT", "SCRAM-SHA-512", user=USER, password=password)
        return Cli(f"127.0.0.1:{node.sasl_port}", "--command-config", write_properties(node.directory / "client.properties", settings))
    cli_with(PASSWORD)("produce", "allowed", stdin="one\n")
    assert "TOPIC_AUTHORIZATION_FAILED" in cli_with(PASSWORD).attempt("produce", "rolled", stdin="one\n").stderr
    assert "SASL_AUTHENTICATION_FAILED" in cli_with("wrong").attempt("produce", "allowed", stdin="one\n").stderr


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


@pytest.mark.cluster(start=False)
@pytest.mark.parametrize("stop", [pytest.param(stop, marks=[pytest.mark.asan] * (stop == "killed")) for stop in STOPS])
@pytest.mark.parametrize("commit", RELEASES)
def test_the_stored_directory_opens_whole(node, cli, commit, stop):
    unpack(archive_of(commit, stop), node.directory)
    expected = json.loads((node.directory / "expected.json").read_text())
    if commit in JOURNALED and stop == "killed":
        assert len(batches_of(node.directory / "data/journaled-0")) < len(expected["journaled"]), "no record is only in the journal"
    configure(node, expected["settings"])
    node.start(seconds=60)
    assert read(cli, RECORDS) == expected["records"]
    if commit in JOURNALED:
        assert read_topic(cli, "journaled") == expected["journaled"]
    if commit in SECURED:
        check_transactions(cli, expected["open_producer"])
        check_security(node)
    assert_contained(expected["outputs"], portable(node, outputs_of(cli, expected["outputs"])))
    if commit in JOURNALED:
        check_groups(node, expected["groups"])
    assert_continues(node, cli, RECORDS)
