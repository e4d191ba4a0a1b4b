# SPDX-License-Identifier: Apache-2.0
"""Programs that copy one topic to another exactly once until they are killed, with Cairn's client, librdkafka or Kafka's client.
A copier's name is its transactional ID, which it keeps over restarts."""
import pathlib
import subprocess
import time

from cairn_process import BUILD, CAIRN, PYTHON, run
from kafka_process import java
from waiting import WAIT_SECONDS, poll

TRANSFORM = pathlib.Path(__file__).resolve().parents[1] / "clients/python/transform.py"
JAVA_TRANSFORM = TRANSFORM.parents[1] / "kafka/Transform.java"


def example(bootstrap, source, target, group, name):
    """Converts the values to upper case."""
    return [BUILD / "bin/example_exactly_once", bootstrap, source, target, group, name]


def librdkafka(bootstrap, source, target, group, name):
    return [PYTHON, TRANSFORM, bootstrap, source, target, group, name]


def java_loop(bootstrap, source, target, group, name):
    return java(JAVA_TRANSFORM, bootstrap, source, target, group, name)


def jvm(bootstrap, source, target, group, name):
    """The copier of Kafka's own tests, which also aborts transactions at random. Its pauses do not measure the cluster:
    it exits whenever it has caught up, and its session lasts 10 s after a kill."""
    return java("org.apache.kafka.tools.TransactionalMessageCopier", "--broker-list", bootstrap, "--input-topic", source,
                "--input-partition", 0, "--output-topic", target, "--consumer-group", group, "--transactional-id", name,
                "--transaction-size", 50, "--transaction-timeout", 10000, "--max-messages", 1 << 30, "--group-mode",
                "--use-group-metadata", "--enable-random-aborts")


def feed(cluster, topic, partition, count, rate):
    """Starts a producer of numbered lines, at `rate` records per second."""
    file = cluster.directory / f"lines-{partition}"
    file.write_text("".join(f"p{partition} line {i}\n" for i in range(count)))
    return subprocess.Popen([CAIRN, "--bootstrap", cluster.bootstrap, "--timeout", str(WAIT_SECONDS), "produce", topic, file,
                             "-p", str(partition), "--rate", str(rate)], stderr=subprocess.DEVNULL)


def assert_copied(bootstrap, topic, counts):
    """Waits until the topic has what `example` makes of so many lines of feed() in each partition, once and in order."""
    expected = [[f"P{p} LINE {i}" for i in range(count)] for p, count in enumerate(counts)]
    poll(lambda: committed(bootstrap, topic, len(expected)) == expected or time.sleep(0.3))
    for p, values in enumerate(committed(bootstrap, topic, len(expected))):
        is_exact = values == expected[p]  # pytest's own comparison of such long lists is slow
        assert is_exact, f"partition {p}: {first_difference(values, expected[p])}"


def committed(bootstrap, topic, partitions, **options):
    """The committed values of each partition. `options` are those of run()."""
    found = [[] for _ in range(partitions)]
    for line in run(CAIRN, "--bootstrap", bootstrap, "--timeout", WAIT_SECONDS, "consume", topic, "--isolation", "committed", "--exit",
                    "-f", "%p %s\\n", **options).splitlines():
        partition, value = line.split(" ", 1)
        found[int(partition)].append(value)
    return found


def first_difference(got, expected):
    at = next((i for i, (a, b) in enumerate(zip(got, expected)) if a != b), min(len(got), len(expected)))
    return f"{len(got)} of {len(expected)} records; from {at}: {got[at:at + 3]}, expected {expected[at:at + 3]}"


class Copier:
    """A copier process. `kind` is one of the functions above. Its output is appended to a log in `directory`."""

    def __init__(self, kind, directory, bootstrap, source, target, group, name):
        self.command = list(map(str, kind(bootstrap, source, target, group, name)))
        self.log = directory / f"{name}.log"
        self.process, self.starts = None, 0

    def start(self):
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log)
        self.starts += 1

    def keep(self):
        """Restarts the process if it has exited."""
        if self.process is None or self.process.poll() is not None:
            self.start()

    def kill(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def tail(self):
        return f"--- the end of {self.log.name}\n" + "\n".join(self.log.read_text().splitlines()[-40:])
