# SPDX-License-Identifier: Apache-2.0
"""Processes that write to one backup folder."""
import fcntl

import pytest

from backups import Backup

pytestmark = pytest.mark.seconds(20)


@pytest.fixture
def backup(cli, folder):
    backup = Backup(cli, folder / "backup")
    cli("topic", "create", "orders")
    cli("produce", "orders", stdin="first\n")
    backup.once()
    cli("produce", "orders", stdin="second\n")
    return backup


def test_a_process_that_stopped_during_an_upload_delays_no_other_and_leaves_nothing(backup):
    packs = backup.files("packs")[0].parent
    (packs / "upload.0123456789abcdef.partial").write_text("records")
    with (packs / "lock.partial").open() as lock:
        fcntl.lockf(lock, fcntl.LOCK_SH)  # the most that a suspended process holds
        backup.once()
    assert not list(backup.url.rglob("upload*"))
    backup.cli("backup", "verify", backup.url, "--read")
