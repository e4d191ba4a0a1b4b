# SPDX-License-Identifier: Apache-2.0
"""What `cairn log dump` and `cairn log rescue` read from the files of a stopped node."""
import json
import shutil

import pytest

from findings import ALONE
from left_open import Producer
from waiting import wait_until

pytestmark = [pytest.mark.staged, pytest.mark.seconds(5), pytest.mark.cluster(**ALONE | {"transaction.state.log.num.partitions": 1})]


def test_a_dump_shows_records_as_json_and_the_producers_of_a_snapshot(node, cli, folder):
    cli("topic", "create", "t", "--partitions", 1)
    cli("produce", "t", "--key", "k", "--header", "h=1", stdin='"quoted"\n')
    Producer(node.bootstrap).leave_open("writer", "t")
    node.stop()

    def records(path, *options):
        batches = cli("log", "dump", "--json", "--records", path, *options).splitlines()
        return [one for line in batches for one in json.loads(line)["content"]]
    data = node.directory / "data"
    first = records(next(data.glob("t-0/*.log")))[0]
    assert (first["offset"], first["key"], first["value"], first["headers"]) == (0, "k", '"quoted"', [{"key": "h", "value": "1"}])
    original = next(data.glob("__transaction_state-0/*.log"))
    copy = shutil.copy(original, folder)
    assert records(original)[0]["key"]["data"] == {"TransactionalId": "writer"}
    assert records(copy, "--decode", "transaction") == records(original) != records(copy)
    producers = cli.json("log", "dump", max(data.glob("t-0/*.snapshot")))
    assert sorted((one["last_offset"], one["transaction_from"] == 1) for one in producers) == [(0, False), (1, True)]


def test_a_rescue_recreates_the_partitions_that_are_not_on_disk(node, cli):
    cli("topic", "create", "t", "--partitions", 1)
    cli("produce", "t", stdin="kept\n")
    node.stop()
    data = node.directory / "data"
    shutil.rmtree(data / "__cluster_metadata-0")
    for wrong in ("t", "=3", "t=0", "t=many"):
        assert "expected TOPIC=NUMBER" in cli.attempt("log", "rescue", data, "--partitions", wrong).stderr
    cli("log", "rescue", data, "--partitions", "t=3")
    node.start()
    wait_until(lambda: cli.attempt("produce", "t", "--partition", 2, stdin="new\n").returncode == 0, "a write to the last partition")
    assert sorted(cli("consume", "t", "--exit").split()) == ["kept", "new"]
