# SPDX-License-Identifier: Apache-2.0
"""Commands that read a backup while `prune` changes it. The store makes the changes of a real `prune` at each request in turn,
so no case depends on chance."""
import itertools
import re
import threading

import pytest
from backups import Backup, refusal, values
from s3_mock import KEY_ID, SECRET, S3Mock, error

from clusters import temporary_cluster
from command_line import Cli

pytestmark = pytest.mark.seconds(20)
PRUNE = ("--keep", "0s", "--erase")


class ChangingStore(S3Mock):
    """Its objects change at a chosen request. As in a folder, a listing at that moment has only the objects that exist before and
    after the change."""

    def __init__(self):
        super().__init__()
        self.page_size, self.turn = 1000, threading.Lock()
        self.begin({})

    def begin(self, *states, when=lambda method, query: True):
        """The objects have the first state. Each request for which `when` is true brings the changes to the next one."""
        self.objects, self.states, self.when = dict(states[0]), list(states), when
        self.keys_before_change, self.late = set(), ()  # the objects that were stored after the others

    @property
    def has_changed(self):
        return len(self.states) == 1

    def serve(self, method, key, query, span, body):
        with self.turn:
            added = {}
            if not self.has_changed and self.when(method, query):
                before, after, self.keys_before_change = self.states.pop(0), self.states[0], set(self.objects)
                self.objects = {name: content for name, content in self.objects.items() if name in after or name not in before}
                added = {name: content for name, content in after.items() if name not in before}
            self.objects |= {} if "list-type" in query else added
            is_taken = method == "PUT" and key in self.objects
            response = error(412, "PreconditionFailed") if is_taken else super().serve(method, key, query, span, body)
            self.objects |= added if "list-type" in query else {}
            return response

    def list_objects(self, query):
        status, listed, headers = super().list_objects(query)

        def with_time(found):
            return found[0] + b"<LastModified>2026-01-01T00:00:0%d.000Z</LastModified>" % (found[1].decode() in self.late)
        return status, re.sub(b"<Key>(.*?)</Key>", with_time, listed), headers

    def sweep(self, before, after):
        """Yields once for each request at which the change can happen, and once more for a command that ends before it."""
        for delay in itertools.count():
            requests = itertools.count()
            self.begin(before, after, when=lambda *_: next(requests) == delay)
            yield
            if not self.has_changed:
                assert delay > 3, "the command made almost no request"
                return


class History:
    """The objects of a backup in several states."""

    def __init__(self, cli, store):
        self.cli, self.store, self.backup = cli, store, Backup(cli, store.url)
        for topic in ("t", "gone"):
            cli("topic", "create", topic)
        for number in range(2):
            for topic in ("t", "gone"):
                cli("produce", topic, stdin=f"{number}\n")
            self.backup.once()
        cli("topic", "delete", "gone")
        self.write_until(lambda plan: plan["rewritten_packs"] > 0)
        self.whole = dict(store.objects)
        self.pruned = self.prune()
        self.write_until(lambda plan: plan["deleted_points"] > 0)
        self.renewed = self.prune()  # has none of the earlier points
        cli("topic", "trim", "t", "--before", "end", "--yes")
        cli("produce", "t", stdin="late\n")
        store.begin({})
        self.backup.once()
        self.stray = dict(store.objects)  # of a writer that saw no point, and then stalled

    def write_until(self, accepts):
        """A chain of points ends when its changes are large."""
        while not accepts(self.cli.json("backup", "prune", self.store.url, *PRUNE, "--dry-run")):
            for change in (("create", "wide", "--partitions", 30), ("delete", "wide")):
                self.cli("topic", *change)
                self.backup.once()

    def prune(self):
        self.cli("backup", "prune", self.store.url, *PRUNE)
        return dict(self.store.objects)


@pytest.fixture(scope="module")
def history():
    with pytest.MonkeyPatch.context() as patch, temporary_cluster(1) as cluster, ChangingStore() as store:
        patch.setenv("AWS_ACCESS_KEY_ID", KEY_ID)
        patch.setenv("AWS_SECRET_ACCESS_KEY", SECRET)
        yield History(Cli(cluster.bootstrap), store)


@pytest.fixture(params=["pruned", "renewed"])
def later(request, history):
    return getattr(history, request.param)


def packs_of(objects):
    return {key for key in objects if "/packs/" in key}


def test_verify_finds_no_damage(history, later):
    for _ in history.store.sweep(history.whole, later):
        found = history.cli.json("backup", "verify", history.store.url, "--read")
        assert found["problems"] == [] and found["packs"] >= len(packs_of(later))


def test_prune_finds_no_damage_and_leaves_none(history, later):
    for _ in history.store.sweep(history.whole, later):
        history.cli("backup", "prune", history.store.url, *PRUNE)
        expected = later if history.store.has_changed else history.pruned
        assert expected.items() <= history.store.objects.items()


def test_list_shows_existing_points(history, later):
    for _ in history.store.sweep(history.whole, later):
        listed = history.backup.listed()
        assert listed["oldest"] and listed["newest_exact"] and listed["notes"] == [], listed


def test_restore_gets_every_record(history, target):
    for number, _ in enumerate(history.store.sweep(history.whole, history.pruned)):
        target("restore", history.store.url, "--topic", "t", "--as", f"t{number}")
        assert values(target, f"t{number}") == ["0", "1"]


@pytest.mark.parametrize("command", [("verify",), ("prune", *PRUNE)], ids=["verify", "prune"])
def test_a_lost_pack_is_still_reported(history, command):
    number = re.search(r"packs/\d+", min(packs_of(history.pruned)))[0]
    damaged = [{key: content for key, content in state.items() if number not in key} for state in (history.whole, history.pruned)]
    for _ in history.store.sweep(*damaged):
        done = history.cli.attempt("backup", command[0], history.store.url, *command[1:])
        assert done.returncode == 1 and re.search(rf"{number}-\* (is|are) missing", done.stdout + done.stderr), done


@pytest.mark.staged
def test_a_single_run_reports_only_a_point_that_was_the_newest(history):
    for before in (history.whole, {}):
        for _ in history.store.sweep(before, history.renewed):
            name = f"/points/{history.backup.once()['point']:012}"
            newest = max(key for key in history.store.objects if "/points/" in key)
            assert any(key.endswith(name) for key in (newest, *history.store.keys_before_change))


@pytest.mark.staged
def test_a_restore_whose_point_is_pruned_reports_no_damage(history, target):
    for _ in history.store.sweep(history.whole, history.renewed):
        done = target.attempt("restore", history.store.url, "--dry-run")
        assert done.returncode == 0 or "was pruned" in done.stderr, done


def test_a_restore_by_time_names_a_closer_point_that_is_missing(history, target):
    history.store.begin(history.whole)
    points = history.backup.listed("--points")["points"]
    del history.store.objects[sorted(key for key in history.whole if "/points/" in key)[1]]
    done = target.attempt("restore", history.store.url, "--dry-run", "--at", points[1]["time"])
    assert done.returncode == 0 and "point 2 may be closer" in done.stdout + done.stderr, done


def test_a_stray_point_does_not_decide_what_later_points_need(history):
    history.store.begin(history.stray | history.renewed)
    history.store.late = set(history.stray)
    history.cli("backup", "prune", history.store.url, "--erase")
    assert history.renewed.items() <= history.store.objects.items()


def test_a_corrupt_generation_does_not_replace_an_intact_one(history):
    newer = min(packs_of(history.pruned) - packs_of(history.whole))
    older = {key: history.whole[key] for key in packs_of(history.whole) - packs_of(history.pruned)}
    corrupt = history.pruned[newer][:-1] + bytes([history.pruned[newer][-1] ^ 1])
    history.store.begin(history.pruned | older | {newer: corrupt})
    assert "delete it" in history.cli("backup", "prune", history.store.url, *PRUNE, code=1)
    del history.store.objects[newer]
    history.cli("backup", "verify", history.store.url, "--read")


def test_a_rewrite_keeps_its_source_if_another_prune_has_stored_a_corrupt_copy(history):
    corrupt = {key: history.pruned[key][::-1] for key in packs_of(history.pruned) - packs_of(history.whole)}
    history.store.begin(history.whole, history.whole | corrupt, when=lambda method, _: method == "DELETE")
    assert "again" in history.cli("backup", "prune", history.store.url, *PRUNE, code=1)
    for key in corrupt:
        del history.store.objects[key]
    history.cli("backup", "verify", history.store.url, "--read")


def test_a_prune_whose_plans_are_overtaken_names_the_other(history):
    """The oldest point disappears during each plan."""
    points, listings = sorted(key for key in history.whole if "/points/" in key), itertools.count(-2)
    states = [{key: content for key, content in (history.whole | history.renewed).items() if key not in points[:count]}
              for count in range(len(points))]
    history.store.begin(*states, when=lambda _, query: query.get("prefix", "").endswith("packs/") and next(listings) in (0, 2, 4))
    assert "another `cairn backup prune`" in refusal(history.cli, "backup", "prune", history.store.url)


def test_a_single_run_repairs_a_loss_while_older_points_are_deleted(history):
    points = sorted(key for key in history.whole if "/points/" in key)
    damaged = {key: content for key, content in (history.whole | history.renewed).items() if "/packs/" not in key}
    states = [{key: content for key, content in damaged.items() if key not in points[:count]} for count in range(len(points))]
    history.store.begin(*states, when=lambda _, query: query.get("prefix", "").endswith("points/") and history.store.downloads)
    history.store.downloads.clear()
    assert history.backup.once()["kind"] == "exact"


def test_a_pack_that_is_written_after_the_plan_is_kept(history):
    """A writer of 0.4.0 that continues before a damaged point uses the numbers of packs again."""
    packs = {key: history.stray[key] for key in packs_of(history.stray)}
    history.store.begin(history.whole, history.whole | packs, when=lambda method, _: method == "DELETE")
    history.cli("backup", "prune", history.store.url, *PRUNE)
    assert packs and packs.items() <= history.store.objects.items()


def test_verify_finds_a_pack_that_both_listings_have_missed(history):
    listings, without_packs = itertools.count(), {key: content for key, content in history.pruned.items() if "/packs/" not in key}
    history.store.begin(without_packs, history.pruned, when=lambda _, query: query.get("prefix", "").endswith("packs/") and next(listings))
    history.cli("backup", "verify", history.store.url)


def test_verify_ends_although_its_points_are_pruned_again_and_again(history):
    """Each pass lists the packs four times, and the points change during the first of these listings."""
    listings = itertools.count()
    history.store.begin(*[history.renewed, history.pruned] * 10,
                        when=lambda _, query: query.get("prefix", "").endswith("packs/") and next(listings) % 4 == 0)
    assert "a longer --keep" in refusal(history.cli, "backup", "verify", history.store.url)


def test_a_prune_may_be_killed_after_any_change(history, target):
    states = []

    def note_state(*_):
        if states[-1:] != [history.store.objects]:
            states.append(dict(history.store.objects))
    history.store.begin(history.whole, {}, when=note_state)
    history.cli("backup", "prune", history.store.url, *PRUNE)
    assert len(states) > 4 and len(packs_of(history.pruned)) < len(packs_of(history.whole))
    for number, state in enumerate(states):
        history.store.begin(state)
        history.cli("backup", "verify", history.store.url, "--read")
        target("restore", history.store.url, "--topic", "t", "--as", f"killed{number}")
        assert values(target, f"killed{number}") == ["0", "1"]
        assert history.prune() == history.pruned
