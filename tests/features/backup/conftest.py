# SPDX-License-Identifier: Apache-2.0
"""The fixtures of the backup tests."""
import pytest
from backups import Backup
from s3_mock import KEY_ID, SECRET, S3Mock

from clusters import temporary_cluster
from command_line import Cli


@pytest.fixture
def backup(cli, folder):
    """Of `cluster`, in a folder."""
    return Backup(cli, folder / "backup")


@pytest.fixture
def s3(monkeypatch):
    monkeypatch.setenv("AWS_ACCESS_KEY_ID", KEY_ID)
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", SECRET)
    with S3Mock() as server:
        yield server


@pytest.fixture
def target():
    """The `cairn` command for another cluster, which is empty."""
    with temporary_cluster(1) as cluster:
        yield Cli(cluster.bootstrap)
