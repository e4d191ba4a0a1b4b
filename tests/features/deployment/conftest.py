# SPDX-License-Identifier: Apache-2.0
"""The fixtures of the tests in Debian roots and in containers."""
import os
import shutil

import pytest

from container_image import find_compose, need_engine
from needs import skip


@pytest.fixture
def debootstrap():
    if os.geteuid() != 0:
        skip("needs root")
    if not shutil.which("debootstrap"):
        skip("no debootstrap")


@pytest.fixture(scope="module")
def compose():
    """The Compose command. Skips the test without it or without an engine."""
    need_engine()
    return find_compose()
