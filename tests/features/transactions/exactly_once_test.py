# SPDX-License-Identifier: Apache-2.0
"""Two processes of examples/exactly_once.cpp copy a topic, while they and the nodes of their cluster are killed with SIGKILL or
frozen, in random order. The copy has each record once, and in order. CAIRN_SECONDS and CAIRN_SEED control the faults."""
import contextlib
import os
import pathlib
import random
import re
import signal
import time

import pytest

from copiers import Copier, assert_copied, committed, example, feed
from waiting import WAIT_SECONDS, wait_for_records, wait_until

pytestmark = pytest.mark.seconds(30)
SECONDS = int(os.environ.get("CAIRN_SECONDS", 20))
PARTITIONS = 3
RATE = 400  # records a second, to each partition


def freeze(process, seconds):
    process.send_signal(signal.SIGSTOP)
    time.sleep(seconds)
    process.send_signal(signal.SIGCONT)


def handles_sigterm(process):
    """A copier that has just started is still killed by the signal."""
    caught = re.search(r"SigCgt:\s*(\w+)", pathlib.Path(f"/proc/{process.pid}/status").read_text())[1]
    return int(caught, 16) >> (signal.SIGTERM - 1) & 1


def inject_faults(cluster, copiers, chance):
    """One fault at a time, because the cluster tolerates the loss of one node."""
    kills = {"copier": 0, "node": 0, "frozen": 0}
    wait_for_records(lambda: any(committed(cluster.bootstrap, "to", PARTITIONS)), "the first committed copy")
    end = time.monotonic() + SECONDS
    freeze(copiers[0].process, 7)  # the group continues without it, and it resumes within a transaction
    while time.monotonic() < end:
        time.sleep(chance.uniform(0.1, 1.5))
        dice = chance.random()
        if dice < 0.6:
            copier = chance.choice(copiers)
            copier.kill()
            time.sleep(chance.choice((0, 0, 0.5)))
            copier.start()
            kills["copier"] += 1
        elif dice < 0.7:
            freeze(chance.choice(cluster.nodes).process, chance.uniform(0.5, 4))
            kills["frozen"] += 1
        else:
            node = chance.choice(cluster.nodes)
            node.kill()
            time.sleep(chance.uniform(0, 1))
            node.start()
            kills["node"] += 1
    return kills


@pytest.mark.cluster(size=3)
def test_the_copy_is_exact_while_copiers_and_nodes_fail(cluster, cli):
    seed = int(os.environ.get("CAIRN_SEED", random.randrange(1 << 32)))
    print(f"CAIRN_SEED={seed}")
    count = RATE * SECONDS
    for topic in ("from", "to"):
        cli("topic", "create", topic, "-p", PARTITIONS)
    copiers = [Copier(example, cluster.directory, cluster.bootstrap, "from", "to", "copiers", name) for name in ("one", "two")]
    with contextlib.ExitStack() as stack:
        feeders = [stack.enter_context(feed(cluster, "from", p, count, RATE)) for p in range(PARTITIONS)]
        for process in (*feeders, *copiers):
            stack.callback(process.kill)
        for copier in copiers:
            copier.start()
            stack.callback(lambda copier=copier: print(copier.tail()))
        print(inject_faults(cluster, copiers, random.Random(seed)))
        for feeder in feeders:
            assert feeder.wait(WAIT_SECONDS) == 0, "the lines were not delivered"
        assert_copied(cluster.bootstrap, "to", [count] * PARTITIONS)
        for copier in copiers:
            process = copier.process
            wait_until(lambda process=process: process.poll() is not None or handles_sigterm(process), "the start of a copier")
            process.terminate()
            assert process.wait(WAIT_SECONDS) == 0, "a copier failed"
