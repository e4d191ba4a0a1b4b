# SPDX-License-Identifier: Apache-2.0
"""librdkafka and Java clients with their default timeouts, each in its own process. The benchmarks use them too.

Both programs take `produce|consume BOOTSTRAP TOPIC PARTITIONS`, and run until the end of their input. A producer sends one record
to each partition every 50 ms, with acks=all. A consumer reads every partition from its start. Both print `error TEXT`, or
`record` and the fields of a Record. A producer also reads KEY=VALUE lines from the variable STEADY_PROPERTIES."""
import collections
import itertools
import os
import pathlib
import statistics
import subprocess
import threading
import time

from cairn_process import PYTHON
from kafka_process import java
from waiting import TimedOut

LIBRDKAFKA, JAVA = "librdkafka", "java"
HERE = pathlib.Path(__file__).parent
PROGRAMS = {LIBRDKAFKA: [PYTHON, HERE / "steady_client.py"], JAVA: java(HERE / "SteadyClient.java")}

# `began` is when the record was sent, or when the consumer started. `ended` is when it was acknowledged or received.
Record = collections.namedtuple("Record", "partition offset value began ended")


class SteadyClient:
    """As a context manager it kills the process at the end."""

    def __init__(self, library, role, bootstrap, topic, partitions, program=None, properties=None):
        self.library, self.topic, self.partitions = library, topic, partitions
        self.records, self.errors = [], []
        lines = "\n".join(f"{key}={value}" for key, value in (properties or {}).items())
        environment = os.environ | {"STEADY_PROPERTIES": lines} if lines else None
        self.process = subprocess.Popen([*(program or PROGRAMS[library]), role, bootstrap, topic, str(partitions)], text=True,
                                        errors="replace", stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            match line.split():
                case ["record", partition, offset, value, began, ended] if line.endswith("\n"):
                    self.records.append(Record(int(partition), int(offset), value, float(began), float(ended)))
                case _ if line.endswith("\n"):  # a kill can truncate the last line
                    self.errors.append(line.strip())

    def values(self):
        """{(partition, offset): value} of the records that were acknowledged or received."""
        return {(record.partition, record.offset): record.value for record in list(self.records)}

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.process.stdin.close()  # a producer in a pod outlives the command that started it, and ends only with its input
        self.reader.join()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()


class SteadyConsumer(SteadyClient):
    def __init__(self, library, bootstrap, topic, partitions):
        super().__init__(library, "consume", bootstrap, topic, partitions)

    def has_read(self, values):
        return values.items() <= self.values().items()

    def seconds_to_last_record(self):
        return self.records[-1].ended - self.records[-1].began


class SteadyProducer(SteadyClient):
    def __init__(self, library, bootstrap, topic, partitions, program=None, properties=None):
        super().__init__(library, "produce", bootstrap, topic, partitions, program, properties)

    def has_written(self, since, count=1):
        """Whether each partition has acknowledged `count` records that were sent after this time."""
        counts = collections.Counter(record.partition for record in list(self.records) if record.began > since)
        return all(counts[partition] >= count for partition in range(self.partitions))

    def longest_pause(self, since):
        """The longest time without an acknowledgement from some partition, until now."""
        times, now = {partition: [since] for partition in range(self.partitions)}, time.monotonic()
        for record in list(self.records):
            if record.ended > since:
                times[record.partition].append(record.ended)
        return max(after - before for each in times.values() for before, after in itertools.pairwise([*each, now]))

    def median_latency(self, since):
        """Of the records that were acknowledged after this time."""
        return statistics.median(record.ended - record.began for record in list(self.records) if record.ended > since)

    def finish(self, seconds):
        """Stops sending, and waits for the pending acknowledgements."""
        self.process.stdin.close()
        self.reader.join(seconds)
        if self.reader.is_alive():
            raise TimedOut(f"the {self.library} producer still had pending records after {seconds} s")
        assert self.process.wait() == 0, f"the {self.library} producer failed"
