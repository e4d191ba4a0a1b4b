# SPDX-License-Identifier: Apache-2.0
"""`prune` merges the packs below its oldest point, and keeps what any kept point needs."""
import os
import time

import pytest
from backups import lines, refusal, values

pytestmark = pytest.mark.seconds(20)
PRUNE = ("--keep", "0s")


def write_chains(cli, backup, count):
    """Each chain has new records. Returns all values."""
    cli("topic", "create", "t")
    for number in range(count):
        cli("produce", "t", stdin=f"{number}\n")
        backup.once()
        end_chain(cli, backup)
    return lines(0, count).split()


def end_chain(cli, backup):
    """A chain ends when its changes are large."""
    def oldest():
        return cli.json("backup", "prune", backup.url, *PRUNE, "--dry-run")["oldest"]["point"]
    before = oldest()
    while oldest() == before:
        for change in (("create", "wide", "--partitions", 30), ("delete", "wide")):
            cli("topic", *change)
            backup.once()


def test_packs_are_merged_again_and_again_and_a_writer_builds_on_them(cli, backup, target):
    expected = write_chains(cli, backup, 3)
    assert cli.json("backup", "prune", backup.url, *PRUNE, "--dry-run")["merged_packs"] == 3
    assert "merged 3 packs" in cli("backup", "prune", backup.url, *PRUNE)
    cli("produce", "t", stdin="late\n")
    assert backup.once()["copied_bytes"] < 100
    end_chain(cli, backup)
    assert cli.json("backup", "prune", backup.url, *PRUNE)["merged_packs"] == 2
    merged, = backup.files("packs")
    cli("backup", "verify", backup.url, "--read")
    target("restore", backup.url)
    assert values(target, "t") == [*expected, "late"]
    merged.unlink()
    assert merged.name[:12] in refusal(target, "restore", backup.url, "--topic", "t", "--as", "again")


def test_a_corrupt_pack_stays_and_the_others_are_merged(cli, backup, target):
    expected = write_chains(cli, backup, 5)
    oldest_kept = cli.json("backup", "prune", backup.url, *PRUNE, "--dry-run")["oldest"]["point"]
    points, packs = backup.files("points"), backup.files("packs")
    pack = packs[2]
    content = pack.read_bytes()
    pack.write_bytes(content[:-1] + bytes([content[-1] ^ 1]))
    # Only the points before the corrupt pack can be restored, so prune keeps them.
    assert pack.name[:12] in refusal(cli, "backup", "prune", backup.url, *PRUNE)
    assert (backup.files("points"), backup.files("packs")) == (points, packs)
    for point in points[:oldest_kept - 1]:
        point.unlink()
    assert pack.name in cli("backup", "prune", backup.url, *PRUNE, code=1)
    assert len(backup.files("packs")) == 3
    pack.write_bytes(content)
    target("restore", backup.url)
    assert values(target, "t") == expected


def test_points_that_return_after_their_numbers_were_used_again_keep_their_packs(cli, backup, target):
    expected = write_chains(cli, backup, 3)
    aside = {path: path.read_bytes() for path in backup.files("points")[1:]}
    for path in aside:
        path.unlink()
    cli("produce", "t", stdin="fork\n")
    fork = backup.once()["point"]
    for path, content in aside.items():
        if not path.exists():
            path.write_bytes(content)
    cli("backup", "prune", backup.url)
    target("restore", backup.url, "--topic", "t", "--as", "forked", "--point", fork)
    target("restore", backup.url, "--topic", "t")
    assert (values(target, "forked"), values(target, "t")) == ([*expected, "fork"], expected)


def test_a_lost_chain_is_not_taken_for_a_pruned_one(cli, backup):
    write_chains(cli, backup, 4)
    points, bases = backup.files("points"), set()
    for newer in range(len(points)):
        for number, path in enumerate(points):
            os.utime(path, (time.time() - (7200 if number <= newer else 0),) * 2)
        bases.add(cli.json("backup", "prune", backup.url, "--keep", "1h", "--dry-run")["oldest"]["point"])
    first, after = sorted(bases)[2:4]
    for path in points[first - 1:after - 1]:
        path.unlink()
    assert f"points/{first:012}" in cli("backup", "verify", backup.url, code=1)


def test_prune_erases_what_a_killed_upload_has_left(cli, backup):
    write_chains(cli, backup, 1)
    leftover = backup.files("packs")[0].with_name("upload.partial")
    leftover.write_bytes(b"records")
    cli("backup", "prune", backup.url, "--erase")
    assert not leftover.exists()
