# SPDX-License-Identifier: Apache-2.0
"""The tools and Java clients of the previous Kafka release create, configure, write, read and delete a topic."""
import pytest

from kafka_process import BEFORE, tool
from needs import need_jars
from waiting import WAIT_SECONDS

pytestmark = [pytest.mark.staged, pytest.mark.with_clients, pytest.mark.seconds(15)]

LINES = "".join(f"k{i % 7}:line {i}\n" for i in range(300))
KEYS = ("parse.key=true", "key.separator=:")


def test_the_previous_releases_tools_work(node):
    need_jars()

    def call(name, *arguments, **options):
        return tool(name, "--bootstrap-server", node.bootstrap, *arguments, version=BEFORE, **options)

    call("topics", "--create", "--topic", "older", "--partitions", 3)
    call("configs", "--alter", "--topic", "older", "--add-config", "retention.ms=7200000")
    assert "retention.ms=7200000" in call("topics", "--describe", "--topic", "older")
    call("console-producer", "--topic", "older", "--compression-codec", "zstd",
         *(word for key in KEYS for word in ("--reader-property", key)), stdin=LINES)
    read = call("console-consumer", "--topic", "older", "--from-beginning", "--max-messages", 300, "--group", "readers",
                "--timeout-ms", WAIT_SECONDS * 1000, "--formatter-property", "print.key=true",
                "--formatter-property", "key.separator=:")
    assert sorted(read.splitlines()) == sorted(LINES.splitlines()), f"{len(read.splitlines())} lines"
    described = call("consumer-groups", "--describe", "--group", "readers")
    rows = [line.split() for line in described.splitlines() if line.startswith("readers")]
    assert sum(int(row[3]) for row in rows) == 300 and all(row[5] == "0" for row in rows), described
    call("topics", "--delete", "--topic", "older")
    assert "older" not in call("topics", "--list")
