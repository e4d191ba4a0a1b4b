# SPDX-License-Identifier: Apache-2.0
"""A log directory goes from Kafka to cairnd and back to Kafka. At each stop clients find
every record, offset, timestamp, committed offset and producer as they were, and write more; between the stops
Kafka's dump-log and `cairn log verify` look at every file. With a static quorum (kraft.version 0) of the version
before and a dynamic one (1) of the one that Cairn follows; what Kafka finalizes by default
stays finalized, and ACLs, SCRAM credentials, delegation tokens, quotas, consumer groups of
KIP-848 and share groups stay as they were, also in what Cairn compacts."""
import contextlib
import gzip
import pathlib
import re
import struct
import subprocess
import time
import zlib

import pytest

import wire
from cairn_process import CAIRN, PYTHON, ROOT, Cairn, free_port, run
from kafka_process import BEFORE, TOOLS, VERSION, Kafka, Toolbox, java
from log_files import batches_of
from needs import need_clients, need_jars
from waiting import WAIT_SECONDS, wait_until

LEVEL = {BEFORE: "4.3-IV0", VERSION: "4.4-IV2"}
ELR = "eligible.leader.replicas.version"
# Of 16 partitions the classic group that works at every stop and the one of KIP-848 share this one.
SHARED = "__consumer_offsets-12"


def message(offset, magic, key, value, codec=0, base=0):
    nullable = lambda data: struct.pack(">i", -1) if data is None else struct.pack(">i", len(data)) + data  # noqa: E731
    body = struct.pack(">bb", magic, codec) + (struct.pack(">q", 1600000000000 + base + offset) if magic else b"")
    body += nullable(key) + nullable(value)
    return struct.pack(">qiI", offset, len(body) + 4, zlib.crc32(body)) + body


class Journey:
    def __init__(self, directory, kraft_version, version):
        self.directory = pathlib.Path(directory)
        self.kraft_version = kraft_version
        self.group_features = {"streams.version": "1", "share.version": "1" if version == BEFORE else "2"}
        self.tool = Toolbox(self.directory / "tools.log")
        self.kafka = Kafka(directory, kraft_version, self.tool, version, log_cleaner_backoff_ms=500,
                           log_flush_offset_checkpoint_interval_ms=1000, offsets_topic_num_partitions=16)
        self.cairn = Cairn(directory)
        self.cairn.port, self.cairn.controller_port = self.kafka.port, self.kafka.controller_port
        self.cairn.settings = {**self.kafka.settings,
                               "cairn.http.listener": f"127.0.0.1:{self.cairn.http_port}",
                               "metadata.log.max.record.bytes.between.snapshots": 2000}
        self.sasl_port = free_port()
        self.kafka.settings.update(self.security())
        self.kept = None  # what Kafka says of what only Kafka serves
        self.data = self.directory / "data"
        self.producer = None  # id and epoch of the raw idempotent producer
        self.sent = 0
        self.began = int(time.time() * 1000)  # older producers would be forgotten

    def say(self, text):
        self.lap, seconds = time.monotonic(), time.monotonic() - self.lap
        print(f"{self.kraft_version}: {seconds:5.1f} s {text}\n", end="", flush=True)

    def client(self, step, seconds=2 * WAIT_SECONDS):
        said = run(PYTHON, ROOT / "tests/clients/python/takeover.py", step, self.kafka.bootstrap, self.directory / "state.json",
                   seconds=seconds).strip()
        self.say(f"{step}: {said or 'done'}")

    # ---- what Cairn keeps for Kafka ----

    def security(self):
        """Kafka's settings, which Cairn would refuse to pretend to serve."""
        return {
            "listeners": f"{self.kafka.settings['listeners']},SASL://127.0.0.1:{self.sasl_port}",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT",
            "sasl.enabled.mechanisms": "SCRAM-SHA-256",
            "listener.name.sasl.scram-sha-256.sasl.jaas.config":
                "org.apache.kafka.common.security.scram.ScramLoginModule required;",
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:ANONYMOUS;User:alice",
            "delegation.token.secret.key": "takeover",
        }

    def as_alice(self):
        path = self.directory / "alice.properties"
        path.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config=org.apache."
                        "kafka.common.security.scram.ScramLoginModule required username=alice password=secret;\n")
        return ("--bootstrap-server", f"127.0.0.1:{self.sasl_port}", "--command-config", path)

    def secure(self):
        server = ("--bootstrap-server", self.kafka.bootstrap)
        self.tool("configs", *server, "--alter", "--entity-type", "clients", "--entity-name", "c1", "--add-config",
                  "producer_byte_rate=1000000")
        self.tool("acls", *server, "--add", "--allow-principal", "User:bob", "--operation", "Read", "--topic", "t-none")
        self.tool("delegation-tokens", *self.as_alice(), "--create", "--max-life-time-period", "-1",
                  "--renewer-principal", "User:bob")

    def check_kept(self):
        """SCRAM by who may log in; the rest by what Kafka lists."""
        server = ("--bootstrap-server", self.kafka.bootstrap)
        now = {"User:bob": self.tool("acls", *server, "--list"),
               "User:alice": self.tool("delegation-tokens", *self.as_alice(), "--describe", "--owner-principal", "User:alice"),
               "SCRAM-SHA-256": self.tool("configs", *server, "--describe", "--entity-type", "users"),
               "producer_byte_rate=1000000": self.tool("configs", *server, "--describe", "--entity-type", "clients")}
        for command, group, topic in (("consumer-groups", "g-consumer", "t-gzip"), ("share-groups", "g-share", "t-none")):
            describe = (command, *server, "--describe", "--group", group)
            now[f"{group} "] = self.tool(*describe, "--state", "--verbose")
            # Group, topic, partition, offset; topics grow, and with them the columns behind.
            now[topic] = re.findall(rf"{group} +{topic} +\d +\d+", self.tool(*describe, "--offsets"))
        for word, said in now.items():
            assert word in str(said), f"no {word}: {said}"
        self.kept = self.kept or now
        assert self.kept == now, (self.kept, now)
        self.say("ACLs, tokens, SCRAM credentials, quotas and groups of other kinds are as they were")

    def group_records(self):
        """{(partition, key): value} of the internal topics' records, except for offsets and classic groups."""
        last = {}
        for folder in (path for path in self.data.glob("__*-*") if not path.name.startswith("__cluster_metadata")):
            for batch in batches_of(folder).values():
                last.update(((folder.name, key), value) for _, key, value in wire.records(batch)
                            if not (folder.name.startswith("__consumer_offsets") and key < b"\0\3"))
        return {key: value for key, value in last.items() if value is not None}

    # ---- producers, by hand: what a client library would hide ----

    def raw_produce(self, sequence):
        """A batch of three of our producer: (error, base offset)."""
        client = wire.Client(self.kafka.bootstrap)
        batch = wire.record_batch([b"raw %d" % (sequence + i) for i in range(3)], self.began + sequence,
                                  (*self.producer, sequence))
        try:
            return client.produce("t-raw", 0, batch)
        finally:
            client.close()

    def begin_producer(self):
        client = wire.Client(self.kafka.bootstrap)
        answer = client.call(wire.INIT_PRODUCER_ID, 0, wire.string(None) + struct.pack(">i", 60000))
        answer.take(4)
        assert answer.number("h") == 0
        self.producer = (answer.number("q"), answer.number("h"))
        client.close()
        for self.sent in (3, 6, 9):
            assert self.raw_produce(self.sent - 3) == (0, self.sent - 3)

    def go_on_producing(self):
        """A retry is known as one, a gap is refused, the next batch follows."""
        assert self.raw_produce(self.sent - 3) == (0, self.sent - 3), "a retry of the last batch was not recognised"
        assert self.raw_produce(self.sent + 3)[0] == 45, "a gap was not refused"
        assert self.raw_produce(self.sent) == (0, self.sent)
        self.sent += 3
        self.say(f"producer {self.producer[0]}: a retry, a gap and the next batch are told apart")

    # ---- between the stops ----

    def look_at_files(self):
        logs = sorted(self.data.glob("*/*.log"))
        others = [*sorted(self.data.glob("*/*.index")), *sorted(self.data.glob("*/*.timeindex")),
                  *sorted(self.data.glob("*/*.txnindex")), *sorted(self.data.glob("*/*.snapshot"))]
        snapshots = sorted(self.data.glob("__cluster_metadata-0/*.checkpoint"))
        for files, options in ((logs, ["--deep-iteration"]), (others, ["--verify-index-only"]),
                               (snapshots, ["--cluster-metadata-decoder"])):
            if not files:
                continue
            output = self.tool("dump-log", *options, "--files", ",".join(map(str, files)), seconds=2 * WAIT_SECONDS)
            for bad in ("Found", "Invalid", "mismatch", "Exception", "isValid: false", "not sane"):
                assert bad not in output, output[max(0, output.index(bad) - 1000):][:3000]
        output = run(CAIRN, "log", "verify", "--quiet", self.data, seconds=2 * WAIT_SECONDS)
        self.say(f"{len(logs)} logs and {len(others) + len(snapshots)} other files are sound; verify says: "
                 f"{output.strip() or 'nothing'}")

    def features(self):
        output = self.tool("features", "--bootstrap-server", self.kafka.bootstrap, "describe")
        return dict(re.findall(r"Feature: (\S+)\s.*FinalizedVersionLevel: (\S+)", output))

    def plant_old_formats(self):
        """A segment of messages of magic 0 and 1, as a cluster older than 0.11 left it."""
        plain = [message(i, 0, b"k%d" % i, b"old %d" % i) for i in range(5)]
        plain += [message(i, 1, b"k%d" % i, b"newer %d" % i) for i in range(5, 10)]
        inner = b"".join(message(i, 1, None, b"packed %d" % i, base=10) for i in range(5))  # offsets count from 0
        plain.append(message(14, 1, None, gzip.compress(inner), codec=1))
        folder = self.data / "t-legacy-0"
        for old in [*folder.glob("*.index"), *folder.glob("*.timeindex")]:
            old.unlink()
        (folder / "00000000000000000000.log").write_bytes(b"".join(plain))

    # ---- the stops ----

    def begin_on_kafka(self):
        self.kafka.format("--add-scram", "SCRAM-SHA-256=[name=alice,password=secret]")
        self.kafka.start()
        self.say("Kafka is formatted and started")
        self.client("create")
        self.client("fill")
        for kind, name, config in (("groups", "g-share", "share.auto.offset.reset=earliest"),
                                   ("topics", "__consumer_offsets", "segment.ms=1000,min.cleanable.dirty.ratio=0.01")):
            self.tool("configs", "--bootstrap-server", self.kafka.bootstrap, "--alter", "--entity-type", kind,
                      "--entity-name", name, "--add-config", config)
        share = subprocess.Popen([*java(TOOLS["console-share-consumer"]), "--bootstrap-server", self.kafka.bootstrap,
                                  "--topic", "t-none", "--group", "g-share", "--max-messages", "50"],
                                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.begin_producer()
        self.secure()
        self.client("leave_open")
        share.wait(WAIT_SECONDS)
        self.kafka.stop()
        self.plant_old_formats()
        self.kafka.start()
        self.client("remember")
        self.check_kept()
        assert self.group_features.items() <= self.features().items(), self.features()
        self.kafka.stop()

    def stop_on_cairn(self):
        groups = self.group_records()
        assert {folder for folder, _ in groups} >= {SHARED}, groups.keys()
        before = self.cairn.log.stat().st_size if self.cairn.log.exists() else 0
        self.cairn.start()
        said = self.cairn.log.read_text()[before:]
        assert "1 ACLs are ignored: authorizer.class.name is not set" in said, said
        assert "1 delegation tokens are ignored: delegation.token.secret.key is not set" in said, said
        for word, kind in (("SCRAM-SHA-256", "users"), ("producer_byte_rate=1000000", "clients")):
            listed = self.tool("configs", "--bootstrap-server", self.cairn.bootstrap, "--describe", "--entity-type", kind)
            assert listed == self.kept[word], (listed, self.kept[word])
        finalized = self.features()
        assert finalized["metadata.version"] == LEVEL[self.kafka.version], finalized
        assert self.group_features.items() <= finalized.items(), finalized
        offsets = self.tool("share-groups", "--bootstrap-server", self.cairn.bootstrap, "--describe", "--group", "g-share", "--offsets")
        assert re.findall(r"g-share +t-none +\d +\d+", offsets) == self.kept["t-none"], (offsets, self.kept["t-none"])
        assert finalized["kraft.version"] == str(self.kraft_version) and finalized[ELR] == finalized["group.version"] == "1", finalized
        self.client("check")
        self.go_on_producing()
        self.client("work")
        for compacted in ("t-compact-", SHARED):
            wait_until(lambda: f"cleaned: partition={compacted}" in self.cairn.log.read_text(), f"{compacted} cleaned")
        self.client("remember")
        self.cairn.stop()
        assert self.group_records() == groups, "the records of idle groups changed"

    def stop_on_kafka(self, last=False):
        self.kafka.start()
        finalized = self.features()
        assert self.group_features.items() <= finalized.items(), finalized
        self.check_kept()
        self.client("check")
        self.go_on_producing()
        if last:
            self.client("end_open")
        self.client("work")
        self.client("remember")
        self.kafka.stop()
        kafka_log = (self.directory / "kafka.log").read_text(errors="replace")
        for bad in ("-stray", "Error while loading", "Found invalid messages", "marked as failed"):
            assert bad not in kafka_log, kafka_log[max(0, kafka_log.index(bad) - 500):][:2000]

    def crash_cairn(self):
        """kill -9 in the middle of it all: with ELR finalized the only replica must come back as leader."""
        self.cairn.start()
        self.client("work")
        self.client("remember")
        self.cairn.kill()
        self.cairn.start()
        self.client("check")
        self.cairn.stop()

    def last_stop_on_kafka(self):
        self.stop_on_kafka(last=True)

    def travel(self, *stops):
        self.lap = time.monotonic()
        for step in (Journey.begin_on_kafka, *stops, Journey.last_stop_on_kafka):
            self.say(f"---- {step.__name__} (kraft.version {self.kraft_version})")
            step(self)
            self.look_at_files()


def travel(directory, kraft_version, version, *stops):
    need_jars()
    need_clients(PYTHON)
    journey = Journey(directory, kraft_version, version)
    try:
        journey.travel(*stops)
    except BaseException:
        for name in ("cairnd.log", "kafka.log", "tools.log"):
            with contextlib.suppress(OSError):
                print(f"--- {name} ends\n{(directory / name).read_text(errors='replace')[-3000:]}")
        raise
    finally:
        journey.tool.close()
        journey.kafka.kill()
        journey.cairn.kill()


@pytest.mark.with_clients
@pytest.mark.staged
@pytest.mark.seconds(100)
def test_a_directory_goes_to_cairn_and_back(folder):
    travel(folder, 1, VERSION, Journey.stop_on_cairn, Journey.crash_cairn)


@pytest.mark.long
@pytest.mark.seconds(300)
def test_a_directory_goes_to_cairn_and_back_twice(folder):
    travel(folder, 1, VERSION, Journey.stop_on_cairn, Journey.stop_on_kafka, Journey.stop_on_cairn, Journey.crash_cairn)


@pytest.mark.long
@pytest.mark.seconds(300)
def test_a_directory_of_the_previous_kafka_with_a_static_quorum_goes_to_cairn_and_back(folder):
    travel(folder, 0, BEFORE, Journey.stop_on_cairn)
