# SPDX-License-Identifier: Apache-2.0
"""Today's programs list, verify, restore, prune and continue the backup that each release wrote. store_release.py wrote the archives."""
import json

import pytest

from archives import unpack
from command_line import Cli
from findings import LONG_TIMEOUT
from released import BACKED_UP, assert_contained
from stored_backup import UNFINISHED_RESTORE, WITHOUT_CLEANER, contents_of, heartbeats_of, records_of, restore_into, without
from stored_data import archive_of, check_security, configure
from waiting import eventually

pytestmark = [pytest.mark.seconds(10), pytest.mark.cluster(start=False), pytest.mark.parametrize("commit", BACKED_UP)]


@pytest.fixture
def cli(node):
    return Cli(node.bootstrap, *LONG_TIMEOUT)


@pytest.fixture
def expected(node, folder, commit):
    """Unpacks the archive into `folder`, and configures the node like the backup's source."""
    unpack(archive_of(commit, "backup"), folder)
    expected = json.loads((folder / "expected.json").read_text())
    configure(node, expected["settings"] | WITHOUT_CLEANER)
    return expected


def check_restore(node, cli, url, expected, *options):
    node.start()
    assert_contained(expected["report"], restore_into(cli, url, *options))
    eventually(lambda: assert_contained(expected["contents"], contents_of(cli)))
    check_security(node)


def write_exact_point(cli, url):
    """The exit code is 3 if the clock is behind the archive's, because the stored loss then counts as this run's."""
    done = cli.attempt("backup", "run", url, "--once", "--json")
    assert done.returncode in (0, 3), done
    assert_contained({"kind": "exact", "omissions": []}, json.loads(done.stdout.splitlines()[-1]))


def test_the_backup_is_listed_and_verified(cli, folder, expected):
    url = folder / "backup"
    generations = [pack.name.split("-")[2] for pack in url.glob("*/packs/[0-9]*")]
    assert generations.count("0") > 2 and "1" in generations, "no pack was rewritten"
    assert {point.read_bytes()[:9] for point in url.glob("*/points/[0-9]*")} == {b"CAIRNPNT\1"}
    listed, = cli.json("backup", "list", url, "--points")
    released, = expected["list"]
    assert released["deleted_topics"] and len(listed["notes"]) >= len(released["notes"]) > 0, "the lost offsets have a note"
    assert_contained(without({"notes"}, released), listed)
    assert_contained(without({"notes"}, expected["verify"]), cli.json("backup", "verify", url, "--read"))


def test_an_older_point_is_restored(node, cli, folder, expected):
    """A transaction is open at that point."""
    older = expected["older"]
    assert [record["value"] for record in older["contents"]["consumed"]["payments"]] == ["committed", "plain"]
    check_restore(node, cli, folder / "backup", older, "--point", older["report"]["point"])


def test_the_newest_point_is_restored(node, cli, folder, expected):
    records = expected["newest"]["contents"]["consumed"]
    assert [record["value"] for record in records["payments"]] == ["committed", "late", "plain", "last"]
    assert records["orders"][0]["offset"] == 10 and records["table"][0]["offset"] > 4 and records["table"][-1]["value"] is None
    check_restore(node, cli, folder / "backup", expected["newest"])


def test_the_newest_point_is_restored_after_pruning(node, cli, folder, expected):
    """`--keep 0s` needs only the order of the files' times, which the archive preserves."""
    url = folder / "backup"
    pruned = cli.json("backup", "prune", url, "--keep", "0s", "--erase")
    assert pruned["deleted_points"] == expected["prune"]["deleted_points"] > 1 and pruned["rewritten_packs"] > 0
    assert pruned["kept_points"] == expected["prune"]["kept_points"] > 1
    cli("backup", "verify", url, "--read")
    check_restore(node, cli, url, expected["newest"])


def test_the_source_continues_its_restore_and_its_backup(node, cli, folder, expected):
    url, records = folder / "backup", expected["newest"]["contents"]["consumed"]
    node.settings["log.dirs"] = folder / "data"
    node.start()
    assert expected["heartbeats"]
    eventually(lambda: assert_contained(expected["heartbeats"], heartbeats_of(cli)))
    assert restore_into(cli, url, *UNFINISHED_RESTORE)["resumed"]
    assert_contained(records["payments"], records_of(cli, "unfinished"))

    cli("produce", "payments", stdin="today\n")
    eventually(lambda: write_exact_point(cli, url))  # a point is inexact while a partition loads
    cli("backup", "verify", url, "--read")
    before = {topic: records_of(cli, topic) for topic in ("orders", "payments")}
    assert before["payments"][-1]["value"] == "today"
    for topic, written in before.items():
        assert restore_into(cli, url, "--topic", topic, "--as", f"{topic}-copy")["point"] > expected["newest"]["report"]["point"]
        assert records_of(cli, f"{topic}-copy") == written
