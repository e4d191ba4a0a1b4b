# SPDX-License-Identifier: Apache-2.0
"""The producers of steady_clients.py, in a pod."""
import contextlib
import importlib.metadata
import pathlib
import shutil
import sys
import tempfile
import time

from cairn_process import ROOT, run
from kafka_process import JARS
from steady_clients import JAVA, LIBRDKAFKA, SteadyProducer
from waiting import WAIT_SECONDS, TimedOut, wait_for_records

PARTITIONS = 6
DOCKERFILE = """FROM {}
USER 0
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends default-jre-headless python3 && rm -rf /var/lib/apt/lists/*
COPY . /clients
USER 1000
"""
PROGRAMS = {LIBRDKAFKA: ["python3", "/clients/steady_client.py"],
            JAVA: ["java", "-Xmx128m", "-XX:TieredStopAtLevel=1", "-cp", "/clients:/clients/*", "SteadyClient"]}


def build_clients_image(name, base):
    with tempfile.TemporaryDirectory(prefix="cairn-clients-") as folder:
        pathlib.Path(folder, "Dockerfile").write_text(DOCKERFILE.format(base))
        for file in (ROOT / "tests/support/steady_client.py", *JARS.glob("kafka-clients-*[0-9].jar"), *JARS.glob("slf4j-api-*.jar")):
            shutil.copy(file, folder)
        run("javac", "--release", 17, "-proc:none", "-cp", f"{folder}/*", "-d", folder, ROOT / "tests/support/SteadyClient.java")
        run(sys.executable, "-m", "pip", "install", "--quiet", "--target", folder, "--python-version", "3.11", "--only-binary", ":all:",
            f"confluent-kafka=={importlib.metadata.version('confluent-kafka')}")
        run("docker", "build", "--network", "host", "--tag", name, folder, seconds=900)


def start_client_pod(namespace, image):
    container = {"name": "clients", "image": image, "command": ["sleep", "7200"],
                 "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}}
    namespace.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "clients"}, "spec": {
        "containers": [container], "terminationGracePeriodSeconds": 0,
        "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}}}})
    namespace("wait", "--for", "condition=Ready", "pod/clients", "--timeout", f"{2 * WAIT_SECONDS}s")


class Load(contextlib.ExitStack):
    """A Java and a librdkafka producer with default settings. Each writes to the topic that has its name."""

    def __init__(self, namespace, nodes, properties=None):
        super().__init__()
        self.nodes, self.producers = nodes, []
        for library, program in PROGRAMS.items():
            lines = "".join(f"{key}={value}\n" for key, value in (properties or {}).get(library, {}).items())
            command = namespace.command("exec", "--stdin", "clients", "--", "env", f"STEADY_PROPERTIES={lines}", *program)
            self.producers.append(self.enter_context(SteadyProducer(library, nodes.bootstrap, library, PARTITIONS, command)))
        self.await_progress()

    def await_progress(self):
        """Waits until each partition has acknowledged a record that was sent after all those reported so far."""
        for producer in self.producers:
            since = max((record.ended for record in list(producer.records)), default=0)
            wait_for_records(lambda producer=producer, since=since: producer.has_written(since, 40) or time.sleep(0.5),
                             f"an acknowledgement for {producer.library}", 2 * WAIT_SECONDS)

    @contextlib.contextmanager
    def during(self, what, longest_wait=None):
        """Prints the longest wait for an acknowledgement. The limit detects a client that waits for a timeout of 10 or 30 s."""
        counts = [len(producer.records) for producer in self.producers]
        yield
        self.await_progress()
        waits = {producer.library: round(max(record.ended - record.began for record in producer.records[count:]), 2)
                 for producer, count in zip(self.producers, counts, strict=True)}
        print(f"longest wait during {what}: {waits}", flush=True)
        assert not any(producer.errors for producer in self.producers), [producer.errors[:3] for producer in self.producers]
        if longest_wait and max(waits.values()) >= longest_wait:
            raise TimedOut(f"a producer waited for {longest_wait} s or more during {what}: {waits}")

    def finish_and_check(self):
        for producer in self.producers:
            producer.finish(120)
            lines = (line.split() for line in self.nodes.cairn("consume", producer.topic, "--exit", "-f", "%p %o %s\\n").splitlines())
            stored = {(int(partition), int(offset)): value for partition, offset, value in lines}
            missing = producer.values().items() - stored.items()
            assert not missing and not producer.errors, (sorted(missing)[:5], producer.errors[:3])
            print(f"{producer.library}: {len(producer.records)} records acknowledged, {len(stored)} stored")
