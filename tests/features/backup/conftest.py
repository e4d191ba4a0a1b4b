# SPDX-License-Identifier: Apache-2.0
"""The fixtures of the backup tests."""
import pytest
from backups import Backup

from clusters import temporary_cluster
from command_line import Cli


@pytest.fixture
def backup(cli, folder):
    """Of `cluster`, in a folder."""
    return Backup(cli, folder / "backup")


@pytest.fixture
def target():
    """The `cairn` command for another cluster, which is empty."""
    with temporary_cluster(1) as cluster:
        yield Cli(cluster.bootstrap)
