#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""On three nodes, Java, confluent-kafka, franz-go and `cairn consume` work in one share group, and two Kafka Streams processes
count words exactly once in a streams group. Each node is killed with SIGKILL once."""
import collections
import contextlib
import json
import pathlib
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
from cairn_process import CAIRN, GO_CLIENT, PYTHON, run
from clusters import temporary_cluster
from needs import need_clients
from waiting import wait_until
from kafka_process import TOOLS, java, tool
from needs import need_jars

WORKERS = ("java", "python", "go", "cairn")


class Workload:
    def __init__(self, cluster, stack):
        self.cluster, self.stack, self.processes = cluster, stack, {}
        self.jobs, self.words = set(), collections.Counter()

    def cairn(self, *words, stdin=None):
        return run(CAIRN, "-b", self.cluster.bootstrap, *words, stdin=stdin)

    def start(self, name, command):
        output = self.stack.enter_context(open(self.cluster.directory / f"{name}.out", "ab"))
        process = self.processes[name] = subprocess.Popen(command, stdout=output)
        self.stack.callback(lambda: (process.kill(), process.wait()))

    def described(self, group):
        ended = [name for name, process in self.processes.items() if process.poll() is not None]
        assert not ended, f"{ended} ended"
        done = subprocess.run([CAIRN, "-b", self.cluster.bootstrap, "group", "describe", group, "--json"],
                              capture_output=True, timeout=120, check=False)
        return json.loads(done.stdout)[0] if done.returncode == 0 else {"members": [], "state": "", "partitions": []}

    def is_stable(self, group, members):
        described = self.described(group)
        return described["state"] == "Stable" and len(described["members"]) == members

    def printed(self, name):
        return set((self.cluster.directory / f"{name}.out").read_text().split())

    def produce(self):
        jobs = [str(len(self.jobs) + i) for i in range(300)]
        words = [f"w{i % 20}" for i in range(len(jobs))]
        self.cairn("produce", "jobs", stdin="\n".join(jobs) + "\n")
        self.cairn("produce", "words", stdin="\n".join(words) + "\n")
        self.jobs.update(jobs)
        self.words.update(words)

    def counts(self):
        lines = self.cairn("consume", "counts", "--exit", "--isolation", "committed", "-f", "%k %s\\n").splitlines()
        counts = {word: int(count) for word, count in map(str.split, lines)}
        assert all(count <= self.words[word] for word, count in counts.items()), (counts, self.words)
        return counts

    def expect_all(self):
        wait_until(lambda: self.described("workers") and self.jobs <= set().union(*map(self.printed, WORKERS)), 90, "all jobs")
        wait_until(lambda: self.described("counter") and self.counts() == self.words, 120, "exact counts")


def main():
    need_jars()
    need_clients(PYTHON, GO_CLIENT)
    partitions = {f"{topic}.num.partitions": 3 for topic in ("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")}
    with temporary_cluster(**partitions) as cluster, contextlib.ExitStack() as stack:
        work = Workload(cluster, stack)
        for topic in ("jobs", "words", "counts"):
            work.cairn("topic", "create", topic, "--partitions", 3)
        work.cairn("group", "reset", "workers", "--share", "--topic", "jobs", "--to", "beginning")
        tool("configs", "--bootstrap-server", cluster.bootstrap, "--alter", "--entity-type", "groups", "--entity-name", "counter",
             "--add-config", "streams.num.standby.replicas=1")
        work.start("java", java(TOOLS["console-share-consumer"], "--bootstrap-server", cluster.bootstrap,
                                "--topic", "jobs", "--group", "workers"))
        work.start("python", [PYTHON, HERE / "python/share_member.py", cluster.bootstrap, "workers", "jobs"])
        work.start("go", [GO_CLIENT, cluster.bootstrap, "member", "share", "workers", "jobs"])
        work.start("cairn", [CAIRN, "-b", cluster.bootstrap, "consume", "jobs", "--share", "workers"])
        for name in ("first", "second"):
            work.start(name, java(HERE / "kafka/WordCount.java", cluster.bootstrap, cluster.directory / name))
        wait_until(lambda: work.is_stable("workers", len(WORKERS)) and work.is_stable("counter", 2), 120, "all members")
        work.produce()
        work.expect_all()
        for node in cluster.nodes:
            work.produce()
            node.kill()
            work.produce()
            work.expect_all()
            node.start()
            work.cairn("cluster", "health", "--wait", "60")
        before = {name: work.printed(name) for name in WORKERS}
        wait_until(lambda: work.produce() or all(work.printed(name) > before[name] for name in WORKERS), 60, "new jobs for every member")
        work.produce()
        work.processes["second"].terminate()
        work.processes.pop("second").wait(90)
        work.expect_all()
        wait_until(lambda: [row["lag"] for row in work.described("workers")["partitions"]] == [0] * 3, 60, "no lag")
        listed = tool("groups", "--bootstrap-server", cluster.bootstrap, "--list").split()
        assert sorted(listed[3:]) == sorted(["counter", "Streams", "streams", "workers", "Share", "share"]), listed


if __name__ == "__main__":
    main()
