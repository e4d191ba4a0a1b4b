# SPDX-License-Identifier: Apache-2.0
"""What a test needs from the machine. scripts/run-tests sums up the tests and parts that were skipped."""
import os
import shutil

import pytest

from cairn_process import CACHE
from kafka_process import BEFORE, VERSION

NO_CLIENTS = "no foreign clients"
skipped_parts = []


def skip(why):
    pytest.skip(why)


def go_without(part, why):
    """Records a part that this test passes without."""
    print(f"skipping {part}: {why}")
    skipped_parts.append(why)


def lacks_client(name):
    """The reason for a skip. With CAIRN_NEED_CLIENTS, scripts/fetch-clients has run, so a missing client is a failure."""
    assert not os.environ.get("CAIRN_NEED_CLIENTS"), f"{name} is missing, although scripts/test --with-clients should install it"
    return NO_CLIENTS


def need_clients(*programs):
    """Each program is a path in the test cache, or a name on PATH."""
    for program in programs:
        if not shutil.which(program) and not os.path.exists(program):
            skip(lacks_client(program))


def has_jars():
    return bool(shutil.which("java")) and all(any((CACHE / f"kafka-{one}").glob("kafka-tools-*.jar")) for one in (VERSION, BEFORE))


def need_jars():
    if not has_jars():
        skip(lacks_client("Java or Kafka"))
