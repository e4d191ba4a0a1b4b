# SPDX-License-Identifier: Apache-2.0
"""Makes the Python package use the programs of this build."""
import pytest

from cairn_process import CAIRN


@pytest.fixture(autouse=True)
def own_programs(monkeypatch):
    monkeypatch.setenv("CAIRN_PROGRAMS", str(CAIRN.parent))
