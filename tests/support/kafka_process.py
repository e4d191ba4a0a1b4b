# SPDX-License-Identifier: Apache-2.0
"""Apache Kafka from its jars (scripts/fetch-clients brings them): its tools, and a broker. Of the version that Cairn
follows, or of the one before, whose directories and clients are served too."""
import contextlib
import os
import pathlib
import select
import socket
import subprocess
import time

from cairn_process import CACHE, ROOT, free_port, run
from waiting import WAIT_SECONDS, wait_until
from wire import METADATA, Client, array

VERSION, BEFORE = "4.4.0", "4.3.1"
JARS = CACHE / f"kafka-{VERSION}"
CONFIGURATION = ROOT / "tests/clients/kafka/log4j2.properties"
TOOLS = {
    "topics": "org.apache.kafka.tools.TopicCommand", "configs": "org.apache.kafka.tools.ConfigCommand",
    "console-producer": "org.apache.kafka.tools.ConsoleProducer",
    "console-consumer": "org.apache.kafka.tools.consumer.ConsoleConsumer",
    "consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
    "get-offsets": "org.apache.kafka.tools.GetOffsetShell",
    "delete-records": "org.apache.kafka.tools.DeleteRecordsCommand",
    "log-dirs": "org.apache.kafka.tools.LogDirsCommand",
    "reassign-partitions": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
    "leader-election": "org.apache.kafka.tools.LeaderElectionCommand",
    "producer-perf-test": "org.apache.kafka.tools.ProducerPerformance",
    "consumer-perf-test": "org.apache.kafka.tools.ConsumerPerformance",
    "e2e-latency": "org.apache.kafka.tools.EndToEndLatency",
    "client-compatibility": "org.apache.kafka.tools.ClientCompatibilityTest",
    "dump-log": "org.apache.kafka.tools.DumpLogSegments",
    "metadata-quorum": "org.apache.kafka.tools.MetadataQuorumCommand",
    "metadata-shell": "org.apache.kafka.shell.MetadataShell",
    "features": "org.apache.kafka.tools.FeatureCommand",
    "cluster": "org.apache.kafka.tools.ClusterTool",
    "broker-api-versions": "org.apache.kafka.tools.BrokerApiVersionsCommand",
    "storage": "kafka.tools.StorageTool",
    "replica-verification": "org.apache.kafka.tools.ReplicaVerificationTool",
    "console-share-consumer": "org.apache.kafka.tools.consumer.ConsoleShareConsumer",
    "transactions": "org.apache.kafka.tools.TransactionsCommand",
    "acls": "org.apache.kafka.tools.AclCommand",
    "delegation-tokens": "org.apache.kafka.tools.DelegationTokenCommand",
    "share-groups": "org.apache.kafka.tools.consumer.group.ShareGroupCommand",
    "streams-groups": "org.apache.kafka.tools.streams.StreamsGroupCommand",
    "groups": "org.apache.kafka.tools.GroupsCommand",
    "config-types": "ConfigTypes",  # ours, in the Toolbox only
}


def java(main_class, *arguments, heap="256m", version=VERSION):
    if version == BEFORE and main_class == TOOLS["configs"]:
        main_class = "kafka.admin.ConfigCommand"
    return ["java", f"-Xmx{heap}", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xshare:auto",
            f"-Dlog4j2.configurationFile={CONFIGURATION}", "-cp", f"{CACHE}/kafka-{version}/*", main_class,
            *map(str, arguments)]


def tool(name, *arguments, version=VERSION, **options):
    """What one of Kafka's command-line tools prints."""
    return run(*java(TOOLS[name], *arguments, version=version), **options)


class Toolbox:
    """The same tools, all in one process that starts with the first; call it as `tool`. With "errors" what they
    print includes their standard error."""

    def __init__(self, log, *options):
        self.log, self.options, self.process = log, options, None

    def __call__(self, name, *arguments, seconds=WAIT_SECONDS, stdin=None):
        status, text = self.run(name, *arguments, seconds=seconds, stdin=stdin)
        assert status == 0, f"{name} {arguments} ended with {status}{text}"
        return text

    def run(self, name, *arguments, seconds=WAIT_SECONDS, stdin=None):
        """The exit status, and what was printed."""
        if self.process is None:
            with open(self.log, "ab") as log:
                program = java(ROOT / "tests/clients/kafka/Tools.java", *self.options, heap="512m")
                self.process = subprocess.Popen(program, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
        given = [] if stdin is None else ["<" + stdin.encode().hex()]
        self.process.stdin.write("\t".join([*given, TOOLS[name], *map(str, arguments)]).encode() + b"\n")
        self.process.stdin.flush()
        answer, deadline = bytearray(), time.monotonic() + seconds
        while not (answer.endswith(b"\n") and b"\0" in answer[-8:]):
            left = deadline - time.monotonic()
            ready, _, _ = select.select([self.process.stdout], [], [], max(left, 0))
            part = os.read(self.process.stdout.fileno(), 1 << 20) if ready else b""
            if not part:
                self.close()
                raise AssertionError(f"{name} {arguments} did not end within {seconds} s:\n{answer[-2000:]!r}")
            answer += part
        text, status = answer.decode(errors="replace").rsplit("\0", 1)
        return int(status), text

    def close(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None


class Kafka:
    """One Kafka on a directory: `data` below it holds the log directory. `settings` and the port stay over restarts."""

    def __init__(self, directory, kraft_version=0, tools=None, version=VERSION, **overrides):
        self.directory = pathlib.Path(directory)
        self.version = version
        self.tools = tools  # a Toolbox of VERSION, or each in a process of its own
        self.port, self.controller_port = free_port(), free_port()
        self.bootstrap = f"127.0.0.1:{self.port}"
        self.dynamic = kraft_version > 0
        quorum = "bootstrap.servers" if self.dynamic else "voters"
        voter = "" if self.dynamic else "1@"
        self.settings = {
            "process.roles": "broker,controller", "node.id": 1,
            "listeners": f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{self.controller_port}",
            "controller.listener.names": "CONTROLLER",
            f"controller.quorum.{quorum}": f"{voter}127.0.0.1:{self.controller_port}",
            "log.dirs": self.directory / "data", "offsets.topic.replication.factor": 1,
            "transaction.state.log.replication.factor": 1, "transaction.state.log.min.isr": 1,
            "share.coordinator.state.topic.replication.factor": 1, "share.coordinator.state.topic.min.isr": 1,
            "group.initial.rebalance.delay.ms": 0,
            **{key.replace("_", "."): value for key, value in overrides.items()},
        }
        self.process = self.log = None

    def properties(self):
        path = self.directory / "server.properties"
        text = "".join(f"{key}={value}\n" for key, value in self.settings.items())
        if not path.exists() or path.read_text() != text:  # a starting node would find the file empty while it is rewritten
            path.write_text(text)
        return path

    def format(self, *arguments, cluster_id="Y2Fpcm4tdGVzdC1rYWZrYQ"):
        standalone = ["--standalone"] if self.dynamic and not {"--initial-controllers", "--no-initial-controllers"} & {*arguments} else []
        words = ("format", "-t", cluster_id, *standalone, *arguments, "-c", self.properties())
        if self.tools and self.version == VERSION:
            self.tools("storage", *words)
        else:
            tool("storage", *words, version=self.version)

    def start(self, seconds=2 * WAIT_SECONDS):
        self.log = open(self.directory / "kafka.log", "ab")
        self.process = subprocess.Popen(java("kafka.Kafka", self.properties(), heap="1g", version=self.version),
                                        stdout=self.log, stderr=self.log)

        def answers():
            assert self.process.poll() is None, self.log_tail()
            with contextlib.suppress(OSError):
                socket.create_connection(("127.0.0.1", self.port), 1).close()
                return True
            return False
        wait_until(answers, "the start of Kafka", seconds)
        if str(self.settings["listeners"]).startswith(f"PLAINTEXT://{self.bootstrap}"):
            wait_until(self.lists_brokers, "a broker in Kafka's metadata", seconds)
        time.sleep(1)  # Kafka starts its leaders and coordinators after it has published the metadata

    def lists_brokers(self):
        """Kafka opens its port before it has learned that it is unfenced."""
        with contextlib.suppress(OSError), contextlib.closing(Client(self.bootstrap)) as client:
            return client.call(METADATA, 1, array([])).number("i") > 0
        assert self.process.poll() is None, self.log_tail()
        return False

    def log_tail(self):
        log = self.directory / "kafka.log"
        return log.read_text(errors="replace")[-4000:] if log.exists() else ""

    def kill(self):
        if self.process is not None:
            self.process.kill()
            self.stop()

    def stop(self, seconds=WAIT_SECONDS):
        if self.process is None:
            return
        self.process.terminate()
        try:
            self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        self.process = None
        self.log.close()
