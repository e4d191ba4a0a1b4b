# SPDX-License-Identifier: Apache-2.0
"""On three nodes, Java, confluent-kafka, franz-go and `cairn consume` work in one share group, and two Kafka Streams processes
count words exactly once in a streams group. Each node is killed with SIGKILL once."""
import collections
import contextlib
import json
import subprocess

import pytest

from cairn_process import CAIRN, GO_CLIENT, PYTHON, ROOT
from kafka_process import TOOLS, java, tool
from needs import need_clients, need_jars
from waiting import WAIT_SECONDS, wait_for_records, wait_until

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(60)]
CLIENTS = ROOT / "tests/clients"
WORKERS = ("java", "python", "go", "cairn")


class Workload:
    def __init__(self, cluster, cli, stack):
        self.cluster, self.cli, self.stack, self.processes = cluster, cli, stack, {}
        self.jobs, self.words = set(), collections.Counter()

    def start(self, name, command):
        output = self.stack.enter_context(open(self.cluster.directory / f"{name}.out", "ab"))
        process = self.processes[name] = subprocess.Popen(command, stdout=output)
        self.stack.callback(lambda: (process.kill(), process.wait()))

    def described(self, group):
        ended = [name for name, process in self.processes.items() if process.poll() is not None]
        assert not ended, f"{ended} exited"
        done = self.cli.attempt("group", "describe", group, "--json")
        return json.loads(done.stdout)[0] if done.returncode == 0 else {"members": [], "state": "", "partitions": []}

    def is_stable(self, group, members):
        described = self.described(group)
        return described["state"] == "Stable" and len(described["members"]) == members

    def printed(self, name):
        return set((self.cluster.directory / f"{name}.out").read_text().split())

    def produce(self):
        jobs = [str(len(self.jobs) + i) for i in range(300)]
        words = [f"w{i % 20}" for i in range(len(jobs))]
        self.cli("produce", "jobs", stdin="\n".join(jobs) + "\n")
        self.cli("produce", "words", stdin="\n".join(words) + "\n")
        self.jobs.update(jobs)
        self.words.update(words)

    def counts(self):
        lines = self.cli("consume", "counts", "--exit", "--isolation", "committed", "-f", "%k %s\\n").splitlines()
        counts = {word: int(count) for word, count in map(str.split, lines)}
        assert all(count <= self.words[word] for word, count in counts.items()), (counts, self.words)
        return counts

    def expect_all(self):
        wait_for_records(lambda: self.described("workers") and self.jobs <= set().union(*map(self.printed, WORKERS)), "all jobs")
        wait_for_records(lambda: self.described("counter") and self.counts() == self.words, "exact counts")


@pytest.fixture
def work(cluster, cli):
    with contextlib.ExitStack() as stack:
        yield Workload(cluster, cli, stack)


@pytest.mark.cluster(size=3, start=False, offsets_topic_num_partitions=3, transaction_state_log_num_partitions=3,
                     share_coordinator_state_topic_num_partitions=3)
def test_share_consumers_and_kafka_streams_survive_the_kill_of_each_node(cluster, cli, work):
    need_jars()
    need_clients(PYTHON, GO_CLIENT)
    cluster.start()
    for topic in ("jobs", "words", "counts"):
        cli("topic", "create", topic, "--partitions", 3)
    cli("group", "reset", "workers", "--share", "--topic", "jobs", "--to", "beginning")
    cli("config", "set", "group", "counter", "streams.num.standby.replicas=1")
    work.start("java", java(TOOLS["console-share-consumer"], "--bootstrap-server", cluster.bootstrap,
                            "--topic", "jobs", "--group", "workers"))
    work.start("python", [PYTHON, CLIENTS / "python/share_member.py", cluster.bootstrap, "workers", "jobs"])
    work.start("go", [GO_CLIENT, cluster.bootstrap, "member", "share", "workers", "jobs"])
    work.start("cairn", [CAIRN, "-b", cluster.bootstrap, "consume", "jobs", "--share", "workers"])
    for name in ("first", "second"):
        work.start(name, java(CLIENTS / "kafka/WordCount.java", cluster.bootstrap, cluster.directory / name))
    wait_until(lambda: work.is_stable("workers", len(WORKERS)) and work.is_stable("counter", 2), "all members")
    work.produce()
    work.expect_all()
    for node in cluster.nodes:
        work.produce()
        node.kill()
        work.produce()
        work.expect_all()
        node.start()
        cli("cluster", "health", "--wait", WAIT_SECONDS)
    before = {name: work.printed(name) for name in WORKERS}
    wait_for_records(lambda: work.produce() or all(work.printed(name) > before[name] for name in WORKERS), "jobs for every member")
    work.produce()
    work.processes["second"].terminate()
    work.processes.pop("second").wait(WAIT_SECONDS)
    work.expect_all()
    wait_for_records(lambda: [row["lag"] for row in work.described("workers")["partitions"]] == [0] * 3, "no lag")
    listed = tool("groups", "--bootstrap-server", cluster.bootstrap, "--list").split()
    assert sorted(listed[3:]) == sorted(["counter", "Streams", "streams", "workers", "Share", "share"]), listed
