#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Two of three nodes lose their disks, one after the other, each replaced as docs/RUNBOOK.md says. After each the
cluster has all three votes again, and whichever node fails then, the others go on."""
import pathlib
import shutil
import sys
import time

from cairn_process import CAIRN, run
from clusters import temporary_cluster

RECORDS = "".join(f"{i}\n" for i in range(100))


def cairn(node, *arguments, **options):
    return run(CAIRN, "--bootstrap", node.bootstrap, *arguments, **options)


def use(node, topic):
    cairn(node, "topic", "create", topic, "--partitions", "3")
    cairn(node, "produce", topic, stdin=RECORDS)


def main():
    # A bit less than by default, and so is the time for which a voter must have been silent.
    with temporary_cluster(controller_quorum_fetch_timeout_ms=1500) as cluster:
        first, second, third = cluster.nodes
        use(first, "before")
        for lost, other in ((first, second), (second, third)):
            began = time.monotonic()
            lost.kill()
            shutil.rmtree(lost.directory / "data")
            lost.start()
            cairn(other, "cluster", "health", "--wait", "60")
            assert "voters 3  observers 0" in cairn(other, "cluster", "quorum")
            print(f"whole again after {time.monotonic() - began:.1f} s")
            use(lost, f"after-{lost.directory.name}")
        third.kill()
        cairn(first, "topic", "create", "without-the-last-old-disk", "--replicas", "1")
        for topic in ("before", "after-1", "after-2"):
            assert len(cairn(second, "consume", topic, "--exit").split()) == 100, topic
        third.start()


if __name__ == "__main__":
    main()
