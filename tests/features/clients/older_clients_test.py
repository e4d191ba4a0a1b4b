#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The tools and Java clients of the Kafka before the one that Cairn follows: a day's work, briefly."""
import pathlib
import sys

from clusters import temporary_node
from kafka_process import BEFORE, tool
from needs import need_jars

LINES = "".join(f"k{i % 7}:line {i}\n" for i in range(300))
KEYS = ("parse.key=true", "key.separator=:")


def work(node):
    def ask(name, *arguments, **options):
        return tool(name, "--bootstrap-server", node.bootstrap, *arguments, version=BEFORE, **options)

    ask("topics", "--create", "--topic", "older", "--partitions", 3)
    ask("configs", "--alter", "--topic", "older", "--add-config", "retention.ms=7200000")
    assert "retention.ms=7200000" in ask("topics", "--describe", "--topic", "older")
    ask("console-producer", "--topic", "older", "--compression-codec", "zstd",
        *(word for key in KEYS for word in ("--reader-property", key)), stdin=LINES)
    read = ask("console-consumer", "--topic", "older", "--from-beginning", "--max-messages", 300, "--group", "readers",
               "--timeout-ms", 60000, "--formatter-property", "print.key=true", "--formatter-property", "key.separator=:")
    assert sorted(read.splitlines()) == sorted(LINES.splitlines()), f"{len(read.splitlines())} lines"
    described = ask("consumer-groups", "--describe", "--group", "readers")
    rows = [line.split() for line in described.splitlines() if line.startswith("readers")]
    assert sum(int(row[3]) for row in rows) == 300 and all(row[5] == "0" for row in rows), described
    ask("topics", "--delete", "--topic", "older")
    assert "older" not in ask("topics", "--list")


def main():
    need_jars()
    with temporary_node() as node:
        work(node)
    print(f"the tools of Kafka {BEFORE} do their work")


if __name__ == "__main__":
    main()
