# SPDX-License-Identifier: Apache-2.0
"""The workloads that cairn_bench generates, and the metrics that it reports."""

import contextlib
import itertools
import json
import os
import subprocess
from collections.abc import Iterator

from rows import Context, Metric, Run, Sample, Workload
from servers import PROGRAMS, Server, evict

THROUGHPUT = Metric("mb_per_s", "throughput, MB/s")
CPU_PER_GB = Metric("server_cpu_s_per_gb", "CPU, s/GB")
REQUESTS = Metric("requests_per_s", "requests/s")
CPU_PER_REQUEST = Metric("server_us_per_request", "CPU per request, µs")
P50 = Metric("p50_us", "p50, ms", 0.001)
P99 = Metric("p99_us", "p99, ms", 0.001)

BATCHES_16K = "--acks -1 --batch-bytes 16384 --in-flight 5"
FLUSH, NO_FLUSH = "--config=flush.messages=1", f"--config=flush.messages={2**63 - 1}"
SECONDS = 2
WARM_UP = "--warm-up 0.5"
TAIL_BYTES = 64 << 10  # stay cached, or the next append would read its first page from the disk
TOPICS = (f"bench{number}" for number in itertools.count())


def start(server: Server, arguments: str, *words: str) -> subprocess.Popen[str]:
    """`arguments` is split at spaces, `words` are not. On three nodes, node 1 leads unless --replicas is given."""
    command = [str(PROGRAMS / "cairn_bench"), *arguments.split(), *words, "--pid", *map(str, server.pids())]
    if "--replicas" not in command:
        command += ["--bootstrap", server.address()]
        command += ["--replicas", *map(str, server.nodes)] if len(server.nodes) > 1 else []
    return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def finish(process: subprocess.Popen[str]) -> Sample:
    try:
        output, errors = process.communicate(timeout=180)
    finally:
        process.kill()
    if process.returncode != 0:
        raise RuntimeError(f"cairn_bench failed: {errors.strip()}")
    return {key: value for key, value in json.loads(output).items() if key != "what"}


def drive(server: Server, arguments: str, *words: str) -> Sample:
    return finish(start(server, arguments, *words))


@contextlib.contextmanager
def temporary_topic(server: Server) -> Iterator[str]:
    """An unused name. The topic is deleted afterwards."""
    topic = next(TOPICS)
    yield topic
    server.delete_topic(topic)


def fill(server: Server, topic: str, size: int, partitions: int = 1) -> Sample:
    """Creates the topic and writes `size` bytes of 1 KiB records in 128 KiB batches."""
    return drive(server, f"produce --topic {topic} --partitions {partitions} --acks -1 --bytes {size} --seconds 120 --warm-up 0")


def drain(server: Server, topic: str, partitions: int) -> Sample:
    """Reads each of the first partitions once, on a connection of its own."""
    return drive(server, f"drain --topic {topic} --partitions {partitions} --connections {partitions}")


def tls_option(server: Server) -> str:
    return f"--tls {server.listeners['SSL']}" if "SSL" in server.listeners else ""


def produce(arguments: str, partitions: int, size: int = 1_200_000_000) -> Workload:
    """A closed loop that ends after SECONDS, or when all replicas together have `size` bytes. It uses TLS if the server has it."""
    @contextlib.contextmanager
    def workload(context: Context, server: Server) -> Iterator[Run]:
        each = context.size(size) // len(server.nodes)
        with temporary_topic(server) as topic:
            load = f"produce --topic {topic} --partitions {partitions} --keep-topic {tls_option(server)}"
            # The first write to a partition creates files, which a run of seconds must not pay for.
            configs = " ".join(word for word in arguments.split() if word.startswith("--config="))
            drive(server, f"{load} {configs} --batch-bytes 1 --bytes {1024 * partitions} --seconds 120 --warm-up 0")

            def run() -> Sample:
                sample = drive(server, f"{load} {arguments} {WARM_UP} --seconds {context.seconds(SECONDS)} --bytes {each} "
                                       f"--warm-bytes {each}")
                os.sync()
                for segment in server.segments(topic):  # frees recently used memory for the next run
                    evict(segment, TAIL_BYTES)
                return sample
            yield run
    return workload


@contextlib.contextmanager
def cached_fetch(context: Context, server: Server) -> Iterator[Run]:
    """Reads one partition of 500 MB repeatedly. It uses TLS if the server has it."""
    with temporary_topic(server) as topic:
        fill(server, topic, context.size(500_000_000))
        yield lambda: drive(server, f"fetch --topic {topic} --bytes {10**12} --seconds {context.seconds(SECONDS)} {tls_option(server)}")


def on_new_topic(arguments: str, seconds: float) -> Workload:
    """A measurement that creates its topic in every run."""
    def workload(context: Context, server: Server) -> contextlib.nullcontext[Run]:
        def run() -> Sample:
            with temporary_topic(server) as topic:
                return drive(server, f"{arguments} --topic {topic} {WARM_UP} --seconds {context.seconds(seconds)}")
        return contextlib.nullcontext(run)
    return workload
