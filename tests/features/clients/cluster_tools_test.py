# SPDX-License-Identifier: Apache-2.0
"""Kafka's tools print the same for three Cairn nodes as for three Kafka nodes: with all nodes running, with one node
stopped, and after its restart."""
import contextlib
import re
import subprocess

import pytest

from clusters import temporary_cluster
from kafka_process import TOOLS, Kafka, Toolbox, java
from needs import need_jars
from tool_steps import assert_same_output, normalise
from transcripts import kafka_transcript
from waiting import WAIT_SECONDS, wait_until

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(30)]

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
    # Cairn's quorum bootstraps itself and stores its voters in the log. Kafka's is formatted and stores them in a snapshot.
    (re.compile(r"(?m)^ERROR \S+SnapshotFileReader: Ignoring control record.*$\n?"), ""),
    # Any node can lead the quorum, so only the roles are compared.
    (re.compile(r"(?m)^\d (\S+) -?\d+ +\d+ .*(Leader|Follower|Observer) *$"), r"N \1 \2"),
]


class ToolRecorder:
    """Runs tools, and records the exit status and the output of each."""

    def __init__(self, cluster):
        self.cluster, self.outputs = cluster, {}
        self.tool = Toolbox(cluster.directory / "tools.log", "errors")

    def step(self, name, *arguments, flag="--bootstrap-server", order=False):
        command = [flag, self.cluster.bootstrap_controller if "controller" in flag else self.cluster.bootstrap, *arguments]
        if name == "cluster":  # this tool requires its subcommand before the options
            command.insert(0, command.pop(2))
        self.note(name, f"{' '.join(map(str, arguments))}{' (controllers)' if 'controller' in flag else ''}",
                  self.run(name, command), order)

    def shell(self, node, *arguments):
        """Runs the metadata shell on the log of a stopped node. The command is repeated, because the shell can run it
        before it has loaded the log."""
        log = node.directory / "data/__cluster_metadata-0/00000000000000000000.log"

        def listing():
            done = subprocess.run(java(TOOLS["metadata-shell"], "--snapshot", log, *arguments), text=True, timeout=WAIT_SECONDS,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            status, output = done.returncode, normalise(done.stdout, EXTRA)
            return output.strip() and "no such file" not in output and (status, output)
        self.note("metadata-shell", " ".join(arguments), wait_until(listing, f"output for {arguments}"))

    def replica_verification(self, *arguments):
        """The tool reports the lag until it is killed. Records its other lines and the first lag report that repeats, without
        their timestamps."""
        command = java(TOOLS["replica-verification"], "--broker-list", self.cluster.bootstrap, *arguments,
                       "--report-interval-ms", 200)
        other_lines, last = [], None
        with subprocess.Popen(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
            try:
                for line in process.stdout:
                    report = line.split(": ", 1)[1]
                    if report == last:
                        break
                    if "max lag" not in report:
                        other_lines.append(report)
                    last = report
            finally:
                process.kill()
        self.note("replica-verification", " ".join(map(str, arguments)), (None, f"{''.join(other_lines)}{last}"))

    def run(self, name, arguments):
        status, output = self.tool.run(name, *arguments)
        return status, normalise(output, EXTRA)

    def note(self, name, label, result, order=False):
        status, output = result
        if order:
            output = "\n".join(sorted(output.splitlines()))
        self.outputs[f"{len(self.outputs) + 1}: {name} {label}"] = (status, output)


def fill(recorder):
    to = ("--bootstrap-server", recorder.cluster.bootstrap)
    recorder.step("topics", "--create", "--topic", "words", "--replica-assignment", PLACES)
    recorder.tool("console-producer", *to, "--topic", "words", "--reader-property", "parse.key=true", "--reader-property",
                  "key.separator=:", stdin=LINES)
    recorder.tool("console-consumer", *to, "--topic", "words", "--from-beginning", "--max-messages", 500, "--group", "readers")


def record_with_all_nodes(recorder):
    recorder.step("topics", "--describe", "--topic", "words")
    recorder.step("topics", "--describe", "--under-replicated-partitions")
    recorder.step("topics", "--create", "--topic", "more", "--replication-factor", 4)
    recorder.step("get-offsets", "--topic", "words")
    recorder.step("consumer-groups", "--describe", "--group", "readers", "--offsets")
    for flag in ("--bootstrap-server", "--bootstrap-controller"):
        recorder.step("metadata-quorum", "describe", "--status", flag=flag)
        recorder.step("metadata-quorum", "describe", "--replication", flag=flag, order=True)
        recorder.step("features", "describe", flag=flag)
    recorder.step("features", "upgrade", "--feature", "metadata.version=29")
    recorder.step("features", "downgrade", "--feature", "metadata.version=29", "--dry-run")
    recorder.step("features", "version-mapping", "--release-version", "4.4-IV2")
    recorder.step("log-dirs", "--describe", "--topic-list", "words")
    recorder.step("log-dirs", "--describe", "--topic-list", "words", "--broker-list", "2,3")
    recorder.step("log-dirs", "--describe", "--topic-list", "words", "--broker-list", "2,7")


def record_with_a_stopped_node(recorder):
    """Node 3 has completed a controlled shutdown."""
    wait_until(lambda: "Isr: 1,2" in recorder.tool("topics", "--bootstrap-server", recorder.cluster.nodes[0].bootstrap, "--describe",
                                                   "--topic", "words", "--under-replicated-partitions"), "a smaller ISR")
    recorder.step("topics", "--describe", "--topic", "words")
    recorder.step("topics", "--describe", "--topic", "words", "--under-replicated-partitions")
    recorder.step("topics", "--describe", "--topic", "words", "--at-min-isr-partitions")
    recorder.step("topics", "--describe", "--topic", "words", "--under-min-isr-partitions")
    recorder.step("topics", "--describe", "--topic", "words", "--unavailable-partitions")
    recorder.step("features", "describe")
    recorder.step("metadata-quorum", "describe", "--replication", order=True)
    recorder.step("log-dirs", "--describe", "--topic-list", "words")
    stopped = recorder.cluster.nodes[2]
    recorder.shell(stopped, "ls", "/image")
    recorder.shell(stopped, "ls", "/image/cluster/brokers")
    recorder.shell(stopped, "ls", "/image/topics/byName/words")
    for _ in range(2):
        recorder.step("cluster", "unregister", "--id", 3)
    recorder.step("cluster", "unregister-controller", "--id", 9)


def record_after_the_restart(recorder):
    to = ("--bootstrap-server", recorder.cluster.bootstrap)
    wait_until(lambda: recorder.run("topics", [*to, "--describe", "--under-replicated-partitions"]) == (0, ""), "all in sync")
    recorder.replica_verification("--topics-include", "words", "--time", -2)


def record_outputs(recorder):
    fill(recorder)
    record_with_all_nodes(recorder)
    recorder.cluster.nodes[2].stop()
    record_with_a_stopped_node(recorder)
    recorder.cluster.nodes[2].start()
    record_after_the_restart(recorder)
    return recorder.outputs


@contextlib.contextmanager
def tools_against(**settings):
    need_jars()
    with temporary_cluster(offsets_topic_num_partitions=6, **settings) as cluster:
        recorder = ToolRecorder(cluster)
        with contextlib.closing(recorder.tool):
            yield recorder


@pytest.fixture(scope="module")
def transcript():
    def record():
        with tools_against(implementation=Kafka) as recorder:
            return record_outputs(recorder)
    return kafka_transcript("cluster_tools", record)


@pytest.fixture(scope="module")
def recorder():
    # The tools print leaders and ISRs. With this session timeout, a stalled broker is fenced after 5 s instead of 1 s.
    with tools_against(broker_session_timeout_ms=45_000) as recorder:
        yield recorder


def test_the_cluster_tool_prints_the_id_and_the_endpoints(recorder):
    """These differ between runs, so the transcript does not have them."""
    to = ("--bootstrap-server", recorder.cluster.bootstrap)
    assert re.fullmatch(r"Cluster ID: [\w-]{22}\s*", recorder.tool("cluster", "cluster-id", *to))
    listed = recorder.tool("cluster", "list-endpoints", *to, "--include-fenced-brokers")
    for node in recorder.cluster.nodes:
        assert re.search(rf"127\.0\.0\.1\s+{node.port}\s", listed), listed


def test_the_tools_print_the_same_as_against_kafka(transcript, recorder):
    assert_same_output(record_outputs(recorder), transcript)
