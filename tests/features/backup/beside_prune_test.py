# SPDX-License-Identifier: Apache-2.0
"""Commands that read a backup while `prune` changes it. The store makes the changes of a real `prune` at each request in turn,
so no case depends on chance."""
import itertools
import re
import threading

import pytest
from backups import Backup, values
from s3_mock import KEY_ID, SECRET, S3Mock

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
        self.later, self.requests_left = None, 0

    def serve(self, method, key, query, span, body):
        with self.turn:
            self.requests_left -= 1
            if self.requests_left >= 0 or not self.later:
                return super().serve(method, key, query, span, body)
            after, self.later = dict(self.later), None
            self.objects = {name: after[name] for name in self.objects if name in after} if "list-type" in query else after
            response = super().serve(method, key, query, span, body)
            self.objects = after
            return response

    def list_objects(self, query):
        status, listed, headers = super().list_objects(query)
        return status, listed.replace(b"<Size>", b"<LastModified>2026-01-01T00:00:00.000Z</LastModified><Size>"), headers

    def sweep(self, before, after):
        """Yields once for each request at which the change can happen, and once more for a command that ends before it."""
        for delay in itertools.count():
            self.objects, self.later, self.requests_left = dict(before), after, delay
            yield
            if self.later:
                assert delay > 3, "the command made almost no request"
                return


class History:
    """The objects of a backup in three states."""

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
        expected = history.pruned if history.store.later else later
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
        assert done.returncode == 1 and f"{number}-* is missing" in done.stdout + done.stderr, done
