# SPDX-License-Identifier: Apache-2.0
"""What the writer, `doctor`, the metric and `list` report about a backup that cannot be restored, or lacks something."""
import shutil
import time
import urllib.request

import pytest
from backups import Backup, lines, refusal, values
from s3_mock import KEY_ID, SECRET, S3Mock, error

from findings import LONG_TIMEOUT, Operator
from waiting import WAIT_SECONDS, wait_until

pytestmark = pytest.mark.seconds(15)


class LossyStore(S3Mock):
    """It rejects overwrites, and can reject or silently drop new objects."""

    def __init__(self):
        super().__init__()
        self.page_size, self.overwrites, self.is_full, self.drops, self.writes = 1000, False, False, None, []

    def serve(self, method, key, query, span, body):
        if method != "PUT":
            return super().serve(method, key, query, span, body)
        if key in self.objects and not self.overwrites:
            return error(412, "PreconditionFailed")
        if self.is_full and "/clusters/" not in key:
            return error(403, "AccessDenied")
        self.writes.append(key)
        if not (self.drops and self.drops in key):
            self.objects[key] = body
        return 200, b"", {}


@pytest.fixture
def store(monkeypatch):
    monkeypatch.setenv("AWS_ACCESS_KEY_ID", KEY_ID)
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", SECRET)
    with LossyStore() as server:
        yield server


@pytest.fixture
def operator(cluster):
    return Operator(cluster.bootstrap, *LONG_TIMEOUT)


def exact_time(operator):
    """Of the continuous writer; None if it reports no exact point."""
    return next((one["last_exact_point"] for one in operator.diagnose("").get("backups", ()) if one["continuous"]), None)


def await_confirmation(operator):
    now = time.time() * 1000
    wait_until(lambda: (exact_time(operator) or 0) > now, "a confirmed point")


def fill(cli, backup, steps=3):
    cli("topic", "create", "t")
    for step in range(steps):
        cli("produce", "t", stdin=lines(10 * step, 10 * step + 10))
        backup.once()


def lose(store, damage):
    packs, points = store.keys("/packs/"), store.keys("/points/")
    if damage == "truncated pack":
        store.objects[packs[0]] = store.objects[packs[0]][:-1]
    elif damage.startswith("corrupt"):
        key = packs[1] if damage == "corrupt pack" else points[-1]
        store.objects[key] = b"?" + store.objects[key][1:]
    else:
        lost = {"all packs": packs, "middle pack": packs[1:2], "earlier points": points[:-1], "newest point": points[-1:]}[damage]
        for key in lost:
            del store.objects[key]


@pytest.mark.parametrize("damage", ["all packs", "middle pack", "truncated pack", "corrupt pack", "earlier points", "newest point",
                                    "corrupt point"])
def test_an_idle_writer_reports_no_point_until_it_has_repaired_a_loss(cli, operator, store, target, folder, damage):
    backup = Backup(cli, store.url)
    fill(cli, backup)
    with backup.running(folder / "log", "100ms"):
        await_confirmation(operator)
        store.is_full = True
        lose(store, damage)
        operator.expect("", "backup_damaged", "missing or corrupt")
        assert exact_time(operator) is None
        store.is_full = False
        await_confirmation(operator)
        operator.expect("", "backup_damaged")
    target("restore", store.url)
    assert values(target, "t") == lines(0, 30).split()


def test_a_writer_finds_a_pack_that_was_lost_before_its_start(cli, operator, backup, target, folder):
    fill(cli, backup)
    backup.files("packs")[0].unlink()
    with backup.running(folder / "log"):
        await_confirmation(operator)
        operator.expect("", "backup_damaged", "packs/000000000001")
    target("restore", backup.url)
    assert values(target, "t") == lines(0, 30).split()


def test_an_idle_writer_notices_a_missing_and_a_deleted_folder(cli, operator, target, folder):
    (folder / "mount").mkdir()
    backup = Backup(cli, folder / "mount/backup")
    fill(cli, backup, 1)
    with backup.running(folder / "log"):
        await_confirmation(operator)
        (folder / "mount").rename(folder / "unmounted")
        operator.expect("", "backup_damaged", "requests to the store fail")
        assert exact_time(operator) is None and "has no exact restore point" in operator.attempt("doctor").stdout
        shutil.rmtree(folder / "unmounted/backup")
        (folder / "unmounted").rename(folder / "mount")
        await_confirmation(operator)
        operator.expect("", "backup_damaged", "all points are missing")
    target("restore", backup.url)
    assert values(target, "t") == lines(0, 10).split()


def test_an_unreadable_pack_withdraws_the_claim_but_stops_no_point(cli, operator, store, folder):
    backup = Backup(cli, store.url)
    fill(cli, backup, 2)
    store.failing_keys[store.keys("/packs/")[0]] = (403, "InvalidObjectState")
    with backup.running(folder / "log") as (_, points):
        operator.expect("", "backup_damaged", "cannot be read")
        cli("produce", "t", stdin="later\n")
        wait_until(lambda: points()[-1]["copied_bytes"] > 0, "a later point")
        assert exact_time(operator) is None
        store.failing_keys.clear()
        await_confirmation(operator)


def test_a_store_that_drops_packs_gets_no_confirmation_and_no_exit_code_0(cli, operator, store, folder):
    backup, store.drops = Backup(cli, store.url), "/packs/"
    cli("topic", "create", "t")
    cli("produce", "t", stdin="a\n")
    assert "is missing" in refusal(cli, "backup", "run", store.url, "--once")
    operator.expect("", "backup_damaged")
    with backup.running(folder / "log"):
        wait_until(lambda: "lost objects again" in (folder / "log").read_text(), "the delay of the next copy")
        assert exact_time(operator) is None


def test_prune_beside_a_writer_is_no_loss(cli, operator, backup, folder):
    cli("topic", "create", "t")
    with backup.running(folder / "log", "100ms"):
        for step in range(1, 9):
            cli("produce", "t", stdin=lines(0, 10))
            await_confirmation(operator)
            cli("topic", "trim", "t", "--before", 4 * step)
            cli("backup", "prune", backup.url, "--keep", "0s", "--erase")
        await_confirmation(operator)
        operator.expect_none(tolerates=lambda finding: finding["severity"] == "info")
    assert "missing" not in (folder / "log").read_text()


@pytest.mark.cluster(start=False)
@pytest.mark.parametrize("settings", [{}, {"offsets.topic.num.partitions": 1}, {"offset.metadata.max.bytes": 200}])
def test_a_misspelt_topic_is_a_finding_and_no_restore_point(cluster, node, cli, backup, settings):
    node.settings |= settings | {"cairn.http.listener": f"127.0.0.1:{node.http_port}"}
    cluster.start()
    cli("topic", "create", "orders")
    backup.once("--topic", "odrers" * 20, code=3)
    Operator(cluster.bootstrap).expect("", "backup_incomplete", "match no topic")

    def scrape():
        with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/metrics", timeout=WAIT_SECONDS) as response:
            return response.read().decode()
    wanted = f'cairn_backup_exact_point_timestamp_seconds{{url="file://{backup.url}",continuous="false"}} 0\n'
    wait_until(lambda: wanted in scrape(), "the metric")


def test_omissions_and_losses_are_findings_and_a_corrected_run_clears_them(cli, operator, backup):
    cli("topic", "create", "t")
    cli("produce", "t", stdin="a\n")
    backup.once("--exclude", "*", code=3)
    backup.once("--topic", "t", "--topic", "nope", code=3)
    operator.expect("", "backup_incomplete", "nope")
    backup.once()
    operator.expect_none(tolerates=lambda finding: finding["severity"] == "info")
    cli("produce", "t", stdin=lines(1, 10))
    cli("topic", "trim", "t", "--before", 5)
    backup.once(code=3)
    operator.expect("", "backup_incomplete", "offsets 1 to 4 of t-0")


def test_a_store_that_ignores_if_none_match_is_a_warning_and_is_probed_once(cli, operator, store, folder):
    store.overwrites = True
    with Backup(cli, store.url).running(folder / "log"):
        operator.expect("", "backup_store_unsafe", "overwrite")
        store.is_full = True
        cli("topic", "create", "t")
        wait_until(lambda: "no restore point is written" in (folder / "log").read_text(), "the failure")
        store.is_full = False
        await_confirmation(operator)
    assert "ignores If-None-Match" in (folder / "log").read_text()
    assert sum("/clusters/" in key for key in store.writes) == 2


def test_list_says_that_it_has_not_checked_the_records_and_misses_the_newest_pack(cli, backup):
    fill(cli, backup, 2)
    assert "not checked" in cli("backup", "list", backup.url) and backup.listed()["notes"] == []
    backup.files("packs")[-1].unlink()
    assert "packs/000000000002-* is missing" in backup.listed()["notes"][0]


def test_a_loss_is_still_reported_after_the_next_run(cli, operator, backup):
    fill(cli, backup, 2)
    backup.files("packs")[0].unlink()
    for _ in range(2):
        backup.once()
        operator.expect("", "backup_damaged", "is missing")


def test_a_single_run_reports_a_store_that_has_vanished(cli, operator, folder):
    volume = folder / "volume"
    backup = Backup(cli, volume / "backup")
    refusal(cli, "backup", "run", backup.url, "--once")
    operator.expect_none(tolerates=lambda finding: finding["severity"] == "info")
    volume.mkdir()
    fill(cli, backup, 1)
    shutil.rmtree(volume)
    refusal(cli, "backup", "run", backup.url, "--once")
    operator.expect("", "backup_damaged", "does not exist")
    volume.mkdir()
    backup.once()
    operator.expect("", "backup_damaged", "all earlier points are missing")


def test_a_cluster_that_had_no_group_is_not_taken_for_a_rebuilt_one(cli, backup):
    fill(cli, backup, 1)
    cli("topic", "delete", "t")
    cli("restore", backup.url)
    backup.once()
