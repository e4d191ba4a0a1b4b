# SPDX-License-Identifier: Apache-2.0
"""Workloads that last for many journal checkpoints. Each run has a new topic, and is charged for its write-back."""

import contextlib
import json
import os
import pathlib
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator

import driver
import java_tools
import watch
from rows import Context, Run, Sample, Workload
from servers import PROGRAMS, Server, evict

WARM_UP_SECONDS, JAVA_WARM_UP_SECONDS = 5, 20
BACKLOG_BYTES, BACKLOG_PARTITIONS = 4_000_000_000, 4
SMALL_LOAD = ("--rate", "2000", "--size", "1000", "--linger", "0", "--partitioner", "round-robin")
STEADY_LOAD = pathlib.Path(__file__).parent / "java/SteadyLoad.java"

Load = Callable[[Context, Server, str], Sample]  # the string is the topic


def run_on_new_topic(context: Context, server: Server, load: Load) -> Sample:
    with driver.temporary_topic(server) as topic:
        before = watch.device_bytes_written(server.directory)
        sample = load(context, server, topic)
        os.sync()
        after = watch.device_bytes_written(server.directory)
        # Retention deletes segments, so cairn_bench's own count is preferred. Java's batches are known only from the segments.
        stored = sample.get("batch_bytes") or sum(path.stat().st_size for path in server.segments(topic))
        if before is not None and after is not None and stored:
            sample["device_bytes_per_byte"] = (after - before) / stored
    return sample


def workload_of(load: Load) -> Workload:
    return lambda context, server: contextlib.nullcontext(lambda: run_on_new_topic(context, server, load))


def start_steady(context: Context, server: Server, arguments: str, seconds: float | None = None) -> subprocess.Popen[str]:
    return driver.start(server, f"steady {arguments} --acks -1 --warm-up {context.seconds(WARM_UP_SECONDS)} "
                                f"--seconds {context.seconds(seconds or context.lasting_seconds)}")


def steady(arguments: str, partitions: int) -> Workload:
    """One producer on a fixed schedule, and one consumer."""
    def load(context: Context, server: Server, topic: str) -> Sample:
        return driver.finish(start_steady(context, server, f"{arguments} --topic {topic} --partitions {context.size(partitions)}"))
    return workload_of(load)


def full_load(arguments: str, partitions: int, most_bytes: int) -> Workload:
    """A closed loop. Its throughput includes the time of the final write-back."""
    def load(context: Context, server: Server, topic: str) -> Sample:
        sample = driver.drive(server, f"produce {arguments} --topic {topic} --partitions {partitions} --acks -1 --warm-up 0 "
                                      f"--seconds {context.seconds(context.lasting_seconds)} --bytes {context.size(most_bytes)}")
        began = time.monotonic()
        os.sync()
        sample["mb_per_s"] *= sample["seconds"] / (sample["seconds"] + time.monotonic() - began)
        return sample
    return workload_of(load)


@contextlib.contextmanager
def producing(server: Server, sample: Sample, key: str) -> Iterator[None]:
    """Writes to the topic `load`, and adds the p99 of the acknowledgements during the block to the sample."""
    command = [str(PROGRAMS / "cairn"), "-b", server.address(), "perf", "produce", "load", "--records", str(10**9), *SMALL_LOAD, "--json"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
        try:
            yield
        finally:
            process.send_signal(signal.SIGINT)
        sample[key] = json.loads(process.communicate(timeout=60)[0])["latency_ms"]["p99"]


def drain(server: Server, topic: str) -> Sample:
    """Reads the topic once from the disk, as fast as the server sends it."""
    os.sync()
    for segment in server.segments(topic):
        evict(segment)
    return driver.drain(server, topic, BACKLOG_PARTITIONS)


def steady_beside_backlog(arguments: str, partitions: int) -> Workload:
    """The drain begins with the measurement."""
    @contextlib.contextmanager
    def workload(context: Context, server: Server) -> Iterator[Run]:
        with driver.temporary_topic(server) as backlog:
            driver.fill(server, backlog, context.size(BACKLOG_BYTES), BACKLOG_PARTITIONS)

            def load(context: Context, server: Server, topic: str) -> Sample:
                with start_steady(context, server, f"{arguments} --topic {topic} --partitions {partitions}") as process:
                    time.sleep(context.seconds(WARM_UP_SECONDS))
                    drained = drain(server, backlog)
                    return driver.finish(process) | {"drain_mb_per_s": drained["mb_per_s"]}
            yield lambda: run_on_new_topic(context, server, load)
    return workload


@contextlib.contextmanager
def java_clients(context: Context, server: Server, topic: str, clients: str, seconds: float) -> Iterator[subprocess.Popen[str]]:
    """`clients` is "PRODUCERS CONSUMERS RATE [KEY=VALUE...]". Yields when the warm-up has ended."""
    producers, consumers, rate, *settings = clients.split()
    with tempfile.NamedTemporaryFile("w") as payloads:
        print(java_tools.json_lines(5000), end="", file=payloads, flush=True)
        command = [context.kafka, "java", STEADY_LOAD, server.address(), topic, payloads.name, producers, consumers, rate,
                   context.seconds(JAVA_WARM_UP_SECONDS), context.seconds(seconds), *settings]
        with subprocess.Popen([str(word) for word in command], stdout=subprocess.PIPE, text=True) as process:
            try:
                if process.stdout is None or process.stdout.readline() != "measuring\n":
                    raise RuntimeError("the Java clients ended during their warm-up")
                yield process
            finally:
                process.kill()


def java_result(process: subprocess.Popen[str], seconds_left: float = 0) -> Sample:
    output, _ = process.communicate(timeout=seconds_left + 90)
    if process.returncode != 0:
        raise RuntimeError(f"the Java clients exited with {process.returncode}")
    return dict(json.loads(output))


def java(clients: str, partitions: int) -> Workload:
    def load(context: Context, server: Server, topic: str) -> Sample:
        if not context.kafka:
            return {}
        server.admin("topic", "create", topic, "--partitions", str(partitions))
        with java_clients(context, server, topic, clients, context.lasting_seconds) as process:
            began, before = time.monotonic(), watch.cpu_seconds(server.pids())
            sample = java_result(process, context.lasting_seconds)
        return sample | {"server_cores": (watch.cpu_seconds(server.pids()) - before) / (time.monotonic() - began)}
    return workload_of(load)
