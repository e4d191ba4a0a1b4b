# SPDX-License-Identifier: Apache-2.0
"""Programs that we did not write, on three cairnd at replication factor 3. They do their day's work while one node after
another is killed and started again: kcat, Kafka's tools, the Python and the Go clients."""
import concurrent.futures
import contextlib
import functools
import re
import threading
import time

import pytest

from cairn_process import GO_CLIENT, run
from kafka_process import Toolbox
from needs import need_clients, need_jars
from partition_state import in_sync
from python_clients import need_python_clients, run_python_clients
from tool_steps import NUMBER
from waiting import WAIT_SECONDS, TimedOut, eventually, wait_until

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(45)]

LINES = "".join(f"k{i % 7}:line {i}\n" for i in range(500))


class Killer(threading.Thread):
    """kill -9 of a node that is not the active controller, then of the one that is, and so on; each is back and in
    sync before the next goes. With preferred leaders back soon, each kill takes leaders of all topics."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster, self.kills, self.failure = cluster, 0, None
        self.ending = threading.Event()

    def victim(self):
        active = self.cluster.active()
        others = [node for node in self.cluster.nodes if node is not active]
        return active if self.kills % 2 else others[self.kills // 2 % 2]

    def run(self):
        try:
            while not self.ending.wait(1.5):
                node = self.victim()
                node.kill()
                self.kills += 1
                time.sleep(2)
                node.start()
                wait_until(lambda: in_sync(self.cluster), f"all in sync after kill {self.kills}")
        except Exception as failure:
            self.failure = failure
            self.ending.set()


def kcat_works(bootstrap, tag):
    """Without -E, kcat exits when its only connection is lost. With several requests in flight, the idempotent producer of
    librdkafka before 2.3 fails permanently when a broker is killed (its issue 4438)."""
    kcat = ("kcat", "-E", "-X", "reconnect.backoff.max.ms=500", "-b", bootstrap)
    for codec in ("none", "zstd"):
        topic = f"kcat-{codec}-{tag}"
        run(*kcat, "-P", "-t", topic, "-K", ":", "-z", codec, "-X", "enable.idempotence=true", "-X", "max.in.flight=1", stdin=LINES)
        back = run(*kcat, "-C", "-t", topic, "-e", "-q", "-f", "%k:%s\\n")
        assert sorted(back.splitlines()) == sorted(LINES.splitlines()), f"{codec}: {len(back.splitlines())} lines"
    read = run(*kcat, "-G", f"group-of-kcat-{tag}", topic, "-e", "-q", "-X", "auto.offset.reset=earliest", stdin="")
    assert len(set(read.splitlines())) == 500, len(read.splitlines())


def python_works(bootstrap, tag):
    run_python_clients(bootstrap)


def go_works(bootstrap, tag):
    print(run(GO_CLIENT, bootstrap, seconds=2 * WAIT_SECONDS))


def tools_work(tool, bootstrap, tag):
    to, topic, group = ("--bootstrap-server", bootstrap), f"work-{tag}", f"readers-{tag}"
    tool("topics", *to, "--create", "--topic", topic, "--partitions", 3)
    tool("configs", *to, "--alter", "--entity-type", "topics", "--entity-name", topic, "--add-config", "retention.ms=7200000")

    def expect_new_retention():
        assert "retention.ms=7200000" in tool("configs", *to, "--describe", "--entity-type", "topics", "--entity-name", topic)
    eventually(expect_new_retention)  # the broker that responds may not have applied the change yet
    keys = ("--reader-property", "parse.key=true", "--reader-property", "key.separator=:")
    tool("console-producer", *to, "--topic", topic, *keys, "--command-property", "acks=all", stdin=LINES)
    read = tool("console-consumer", *to, "--topic", topic, "--from-beginning", "--max-messages", 500, "--group", group,
                "--timeout-ms", WAIT_SECONDS * 1000, "--formatter-property", "print.key=true",
                "--formatter-property", "key.separator=:")
    assert sorted(read.splitlines()) == sorted(LINES.splitlines()), f"{len(read.splitlines())} lines"
    offsets = [int(line.rsplit(":", 1)[1]) for line in tool("get-offsets", *to, "--topic", topic).splitlines()]
    assert sum(offsets) == 500, offsets
    described = tool("consumer-groups", *to, "--describe", "--group", group)
    rows = [line.split() for line in described.splitlines() if line.startswith(group)]
    assert sum(int(row[3]) for row in rows) == 500 and all(row[5] == "0" for row in rows), described
    described = tool("topics", *to, "--describe", "--topic", topic)
    assert "ReplicationFactor: 3" in described and "none" not in described, described


def measures_work(tool, bootstrap, tag):
    to, topic = ("--bootstrap-server", bootstrap), f"perf-{tag}"
    tool("topics", *to, "--create", "--topic", topic, "--partitions", 3)
    told = tool("producer-perf-test", *to, "--topic", topic, "--num-records", 20000, "--record-size", 200,
                "--throughput", 4000, "--command-property", "acks=all")
    assert re.search(r"(?m)^20000 records sent", told), told
    told = tool("consumer-perf-test", *to, "--topic", topic, "--num-records", 20000, "--timeout", WAIT_SECONDS * 1000)
    read = int(re.search(rf"(?m)^\S+ \S+, \S+ \S+, {NUMBER}, {NUMBER}, (\d+),", told)[1])
    assert read >= 20000, told
    told = tool("e2e-latency", *to, "--topic", topic, "--num-records", 300, "--producer-acks", "all", "--record-size", 100)
    assert "Percentiles" in told, told


@pytest.mark.cluster(size=3, offsets_topic_num_partitions=6, leader_imbalance_check_interval_seconds=2)
def test_work(cluster):
    """Two at a time: what waits for one node does not wait with the others. What ends before it has lived through
    two kills does its work again."""
    need_jars()
    need_python_clients()
    need_clients(GO_CLIENT, "kcat")
    killer = Killer(cluster)

    def repeat(work):
        kills, rounds = killer.kills, 0
        while rounds == 0 or killer.kills < kills + 2 and not killer.ending.is_set():
            work(cluster.bootstrap, rounds)
            rounds += 1

    def repeat_with_tools():
        with contextlib.closing(Toolbox(cluster.directory / "tools.log")) as tool:
            for work in (tools_work, measures_work):
                repeat(functools.partial(work, tool))
    killer.start()
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        jobs = [pool.submit(repeat_with_tools), *(pool.submit(repeat, work) for work in (python_works, kcat_works, go_works))]
    killer.ending.set()
    killer.join()
    failures = list(filter(None, [killer.failure, *(job.exception() for job in jobs)]))
    print(f"{killer.kills} kills", *failures, sep="\n")
    if failures:  # a timeout must not hide another failure
        raise min(failures, key=lambda failure: isinstance(failure, TimedOut))
    assert killer.kills > 0
