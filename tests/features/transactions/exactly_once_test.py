#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Read, transform, write, exactly once: two of examples/exactly_once.cpp copy a topic while they and the nodes of
their cluster are killed with kill -9, or frozen, in any order. The copy has each record once, and in order.

    exactly_once_test.py [SECONDS [SEED]]
"""
import pathlib
import random
import signal
import subprocess
import sys
import time

from cairn_process import CAIRN, run
from clusters import temporary_cluster
from copiers import Copier, committed, example, first_difference

SECONDS = int(sys.argv[1]) if len(sys.argv) > 1 else 20
SEED = int(sys.argv[2]) if len(sys.argv) > 2 else random.randrange(1 << 32)
PARTITIONS = 3
RATE = 400  # records a second, to each partition


def feed(cluster, partition, count):
    """Sends numbered lines for as long as the faults last."""
    file = cluster.directory / f"lines-{partition}"
    file.write_text("".join(f"p{partition} line {i}\n" for i in range(count)))
    return subprocess.Popen([CAIRN, "--bootstrap", cluster.bootstrap, "--timeout", "60", "produce", "from", file,
                             "-p", str(partition), "--rate", str(RATE)], stderr=subprocess.DEVNULL)


def freeze(process, seconds):
    process.send_signal(signal.SIGSTOP)
    time.sleep(seconds)
    process.send_signal(signal.SIGCONT)


def break_things(cluster, copiers):
    """One thing at a time; the cluster can lose one node."""
    kills = {"copier": 0, "node": 0, "frozen": 0}
    end = time.monotonic() + SECONDS
    time.sleep(2)
    freeze(copiers[0].process, 7)  # the group goes on without it, and it wakes up in the middle of a transaction
    while time.monotonic() < end:
        time.sleep(random.uniform(0.1, 1.5))
        dice = random.random()
        if dice < 0.6:
            copier = random.choice(copiers)
            copier.kill()
            time.sleep(random.choice((0, 0, 0.5)))
            copier.start()
            kills["copier"] += 1
        elif dice < 0.7:
            freeze(random.choice(cluster.nodes).process, random.uniform(0.5, 4))
            kills["frozen"] += 1
        else:
            node = random.choice(cluster.nodes)
            node.kill()
            time.sleep(random.uniform(0, 1))
            node.start()
            kills["node"] += 1
    return kills


def main():
    random.seed(SEED)
    print(f"seed {SEED}", flush=True)
    count = RATE * SECONDS
    expected = [[f"P{p} LINE {i}" for i in range(count)] for p in range(PARTITIONS)]
    with temporary_cluster() as cluster:
        for topic in ("from", "to"):
            run(CAIRN, "--bootstrap", cluster.bootstrap, "topic", "create", topic, "-p", PARTITIONS)
        copiers = [Copier(example, cluster.directory, cluster.bootstrap, "from", "to", "copiers", name) for name in ("one", "two")]
        feeders = []
        try:
            feeders = [feed(cluster, p, count) for p in range(PARTITIONS)]
            for copier in copiers:
                copier.start()
            kills = break_things(cluster, copiers)
            for feeder in feeders:
                assert feeder.wait(60) == 0, "the lines were not delivered"
            quiet = time.monotonic()
            while (got := committed(cluster.bootstrap, "to", PARTITIONS)) != expected and time.monotonic() < quiet + 30:
                time.sleep(0.3)
            for p in range(PARTITIONS):
                assert got[p] == expected[p], f"partition {p}: {first_difference(got[p], expected[p])}"
            took = time.monotonic() - quiet
            for copier in copiers:
                copier.process.terminate()
                assert copier.process.wait(20) == 0, "a copier did not end well"
        except BaseException:
            for copier in copiers:
                sys.stderr.write(copier.tail() + "\n")
            raise
        finally:
            for process in feeders + [copier.process for copier in copiers if copier.process]:
                if process.poll() is None:
                    process.kill()
    print(f"{kills['copier']} copiers and {kills['node']} nodes killed, {kills['frozen']} frozen, {PARTITIONS * count} "
          f"records copied once and in order; the last of them {took:.1f} s after the end")


if __name__ == "__main__":
    main()
