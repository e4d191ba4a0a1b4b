# SPDX-License-Identifier: Apache-2.0
"""What Kafka's tools print about three cairnd, with all well and with one node away, is what they printed about three
real Kafka."""
import contextlib
import re
import subprocess

import pytest

from clusters import temporary_cluster
from kafka_process import TOOLS, Kafka, Toolbox, java
from needs import need_jars
from tool_steps import assert_same_output, normalise
from transcripts import kafka_transcript
from waiting import wait_until

pytestmark = [pytest.mark.with_clients, pytest.mark.seconds(30)]

PLACES = "1:2:3,2:3:1,3:1:2"
LINES = "".join(f"k{i % 7}:line {i}\n" for i in range(500))

EXTRA = [
    (re.compile(r"HighWatermark: \d+"), "HighWatermark: N"),
    (re.compile(r"adminclient-\d+"), "adminclient-N"),
    (re.compile(r"LeaderEpoch: +\d+"), "LeaderEpoch: N"),
    (re.compile(r"LeaderId: +\d"), "LeaderId: L"),
    (re.compile(r"MaxFollowerLag(TimeMs)?: +-?\d+"), r"MaxFollowerLag\1: N"),
    (re.compile(r"Epoch: \d+\b"), "Epoch: N"),
    (re.compile(r'"size":\d+'), '"size":N'),
    # A quorum that formed itself has the records of its voters in the log, a formatted one in its first snapshot.
    (re.compile(r"(?m)^ERROR \S+SnapshotFileReader: Ignoring control record.*$\n?"), ""),
    # Who leads the quorum differs; that one does, and the others follow or observe, does not.
    (re.compile(r"(?m)^\d (\S+) -?\d+ +\d+ .*(Leader|Follower|Observer) *$"), r"N \1 \2"),
]


class Words:
    """Runs tools, and keeps the exit status and the output of each."""

    def __init__(self, cluster):
        self.cluster, self.outputs = cluster, {}
        self.tool = Toolbox(cluster.directory / "tools.log", "errors")

    def step(self, name, *arguments, flag="--bootstrap-server", order=False):
        words = [flag, self.cluster.bootstrap_controller if "controller" in flag else self.cluster.bootstrap, *arguments]
        if name == "cluster":  # wants its own word first
            words.insert(0, words.pop(2))
        self.note(name, f"{' '.join(map(str, arguments))}{' (controllers)' if 'controller' in flag else ''}",
                  self.ask(name, words), order)

    def shell(self, node, *arguments):
        """What the metadata shell reads from the log of a node that was stopped. It answers from what it has read by
        then, which may be nothing yet."""
        log = node.directory / "data/__cluster_metadata-0/00000000000000000000.log"

        def listing():
            done = subprocess.run(java(TOOLS["metadata-shell"], "--snapshot", log, *arguments), text=True, timeout=120,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            status, output = done.returncode, normalise(done.stdout, EXTRA)
            return output.strip() and "no such file" not in output and (status, output)
        self.note("metadata-shell", " ".join(arguments), wait_until(listing, 60, f"an answer to {arguments}"))

    def replica_verification(self, *arguments):
        """It reports the lag until it is ended, with the time before each line: what it says twice, and all else."""
        command = java(TOOLS["replica-verification"], "--broker-list", self.cluster.bootstrap, *arguments,
                       "--report-interval-ms", 200)
        told, last = [], None
        with subprocess.Popen(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
            try:
                for line in process.stdout:
                    report = line.split(": ", 1)[1]
                    if report == last:
                        break
                    if "max lag" not in report:
                        told.append(report)
                    last = report
            finally:
                process.kill()
        self.note("replica-verification", " ".join(map(str, arguments)), (None, f"{''.join(told)}{last}"))

    def ask(self, name, words):
        status, output = self.tool.run(name, *words)
        return status, normalise(output, EXTRA)

    def note(self, name, shown, told, order=False):
        status, output = told
        if order:
            output = "\n".join(sorted(output.splitlines()))
        self.outputs[f"{len(self.outputs) + 1}: {name} {shown}"] = (status, output)


def fill(words):
    to = ("--bootstrap-server", words.cluster.bootstrap)
    words.step("topics", "--create", "--topic", "words", "--replica-assignment", PLACES)
    words.tool("console-producer", *to, "--topic", "words", "--reader-property", "parse.key=true", "--reader-property",
               "key.separator=:", stdin=LINES)
    words.tool("console-consumer", *to, "--topic", "words", "--from-beginning", "--max-messages", 500, "--group", "readers")


def words_of_all(words):
    words.step("topics", "--describe", "--topic", "words")
    words.step("topics", "--describe", "--under-replicated-partitions")
    words.step("topics", "--create", "--topic", "more", "--replication-factor", 4)
    words.step("get-offsets", "--topic", "words")
    words.step("consumer-groups", "--describe", "--group", "readers", "--offsets")
    for flag in ("--bootstrap-server", "--bootstrap-controller"):
        words.step("metadata-quorum", "describe", "--status", flag=flag)
        words.step("metadata-quorum", "describe", "--replication", flag=flag, order=True)
        words.step("features", "describe", flag=flag)
    words.step("features", "upgrade", "--feature", "metadata.version=29")
    words.step("features", "downgrade", "--feature", "metadata.version=29", "--dry-run")
    words.step("features", "version-mapping", "--release-version", "4.4-IV2")
    words.step("log-dirs", "--describe", "--topic-list", "words")
    words.step("log-dirs", "--describe", "--topic-list", "words", "--broker-list", "2,3")
    words.step("log-dirs", "--describe", "--topic-list", "words", "--broker-list", "2,7")


def words_without_one(words):
    """Node 3 was stopped in order."""
    wait_until(lambda: "Isr: 1,2" in words.tool("topics", "--bootstrap-server", words.cluster.nodes[0].bootstrap, "--describe",
                                                "--topic", "words", "--under-replicated-partitions"), 60, "a smaller ISR")
    words.step("topics", "--describe", "--topic", "words")
    words.step("topics", "--describe", "--topic", "words", "--under-replicated-partitions")
    words.step("topics", "--describe", "--topic", "words", "--at-min-isr-partitions")
    words.step("topics", "--describe", "--topic", "words", "--under-min-isr-partitions")
    words.step("topics", "--describe", "--topic", "words", "--unavailable-partitions")
    words.step("features", "describe")
    words.step("metadata-quorum", "describe", "--replication", order=True)
    words.step("log-dirs", "--describe", "--topic-list", "words")
    stopped = words.cluster.nodes[2]
    words.shell(stopped, "ls", "/image")
    words.shell(stopped, "ls", "/image/cluster/brokers")
    words.shell(stopped, "ls", "/image/topics/byName/words")
    for _ in range(2):
        words.step("cluster", "unregister", "--id", 3)
    words.step("cluster", "unregister-controller", "--id", 9)


def words_with_it_back(words):
    to = ("--bootstrap-server", words.cluster.bootstrap)
    wait_until(lambda: words.ask("topics", [*to, "--describe", "--under-replicated-partitions"]) == (0, ""), 60, "all in sync")
    words.replica_verification("--topics-include", "words", "--time", -2)


def words_of(words):
    fill(words)
    words_of_all(words)
    words.cluster.nodes[2].stop()
    words_without_one(words)
    words.cluster.nodes[2].start(seconds=120)
    words_with_it_back(words)
    return words.outputs


@contextlib.contextmanager
def tools_against(**settings):
    need_jars()
    with temporary_cluster(offsets_topic_num_partitions=6, **settings) as cluster:
        words = Words(cluster)
        with contextlib.closing(words.tool):
            yield words


@pytest.fixture(scope="module")
def transcript():
    def record():
        with tools_against(implementation=Kafka) as words:
            return words_of(words)
    return kafka_transcript("cluster_tools", record)


@pytest.fixture(scope="module")
def words():
    with tools_against() as words:
        yield words


def test_asks_the_cluster(words):
    """The cluster tool, whose words are ids and addresses."""
    to = ("--bootstrap-server", words.cluster.bootstrap)
    assert re.fullmatch(r"Cluster ID: [\w-]{22}\s*", words.tool("cluster", "cluster-id", *to))
    listed = words.tool("cluster", "list-endpoints", *to, "--include-fenced-brokers")
    for node in words.cluster.nodes:
        assert re.search(rf"127\.0\.0\.1\s+{node.port}\s", listed), listed


def test_compare(transcript, words):
    assert_same_output(words_of(words), transcript)
