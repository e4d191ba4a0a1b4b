# SPDX-License-Identifier: Apache-2.0
"""A backup into a folder or a remote store, and its restore. Each figure has its plain counterpart from the same run."""

import contextlib
import itertools
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from unittest import mock

import compaction
import driver
import slow_store
import watch
from lasting_loads import start_steady
from protocol import s3_mock, until
from rows import Context, Metric, Row, Sample, Section, Setup, Workload
from sections.sustained import TWENTY_MB
from servers import PROGRAMS, Server

Points = list[tuple[float, dict[str, object]]]  # each with the time at which it was stored
STORE_DELAY_SECONDS, CONNECTION_BYTES_PER_SECOND = 0.03, 50e6


def folder_of(server: Server) -> pathlib.Path:
    return server.directory.parent / "backup"


def other_device() -> tempfile.TemporaryDirectory[str]:
    """Memory stands for a store that does not compete for the node's disk."""
    return tempfile.TemporaryDirectory(prefix="cairn-bench-", dir="/dev/shm")


@contextlib.contextmanager
def remote_store() -> Iterator[slow_store.SlowStore]:
    with (slow_store.running(STORE_DELAY_SECONDS, CONNECTION_BYTES_PER_SECOND) as store,
          mock.patch.dict(os.environ, AWS_ACCESS_KEY_ID=s3_mock.KEY_ID, AWS_SECRET_ACCESS_KEY=s3_mock.SECRET)):
        yield store


def peak_kib(pid: int) -> int:
    """0 once the process has exited."""
    _, found, rest = pathlib.Path(f"/proc/{pid}/status").read_text().partition("VmHWM:")
    return int(rest.split()[0]) if found else 0


@contextlib.contextmanager
def beside(server: Server, *words: str, output: int = subprocess.DEVNULL) -> Iterator[subprocess.Popen[str]]:
    with subprocess.Popen([PROGRAMS / "cairn", "-b", server.address(), *words], stdout=output, text=True) as process:
        try:
            yield process
        finally:
            process.terminate()


@contextlib.contextmanager
def backing_up(server: Server, points: Points, url: str | None = None, *options: str) -> Iterator[int]:
    """Yields the process ID, and adds each point to `points`."""
    with beside(server, "backup", "run", url or str(folder_of(server)), "--json", *options, output=subprocess.PIPE) as process:
        def read() -> None:
            for line in process.stdout or ():
                points.append((time.time(), json.loads(line)))
        reader = threading.Thread(target=read, daemon=True)
        reader.start()
        yield process.pid
        process.terminate()
        reader.join()


def each_run(measure: Callable[[Context, Server], Sample]) -> Workload:
    def workload(context: Context, server: Server) -> contextlib.nullcontext[Callable[[], Sample]]:
        def run() -> Sample:
            try:
                return measure(context, server)
            finally:
                shutil.rmtree(folder_of(server), ignore_errors=True)
        return contextlib.nullcontext(run)
    return workload


def steady_load(context: Context, server: Server) -> Sample:
    """A disaster costs most just before a point is stored."""
    def p99_beside(reader: contextlib.AbstractContextManager[object], topic: str) -> float:
        os.sync()
        with start_steady(context, server, f"{TWENTY_MB} --partitions 12 --topic {topic}") as process:
            time.sleep(1)
            with reader:
                return driver.finish(process)["ack_p99_us"]

    points: Points = []
    with driver.temporary_topic(server) as topic:
        sample = {"plain_p99_us": p99_beside(beside(server, "consume", topic, "-f", ""), topic)}
    with driver.temporary_topic(server) as topic, other_device() as url:
        sample["p99_us"] = p99_beside(backing_up(server, points, url), topic)
    with driver.temporary_topic(server) as topic:
        sample["same_disk_p99_us"] = p99_beside(backing_up(server, []), topic)
    losses = [stored - float(str(earlier["time"])) / 1000 for (_, earlier), (stored, _) in zip(points, points[1:], strict=False)]
    return sample | {"loss_s": max(losses, default=0)}


def timed(server: Server, size: int, *words: str) -> float:
    """MB/s, including the final write-back."""
    began = time.monotonic()
    server.admin(*words)
    os.sync()
    return size / 1e6 / (time.monotonic() - began)


def rates(context: Context, server: Server) -> Sample:
    size = context.size(4_000_000_000)
    with driver.temporary_topic(server) as topic, driver.temporary_topic(server) as small, other_device() as url:
        for name in (topic, small):
            server.admin("topic", "create", name, "--partitions", "12")
        records = ("--records", str(size // 1000))
        sample = {"produce": timed(server, size, "perf", "produce", topic, *records, "--size", "1000"),
                  "consume": timed(server, size, "perf", "consume", topic, *records)}
        server.admin("perf", "produce", small, "--records", str(size // 100_000), "--size", "1000")
        sample["same_disk_backup"] = timed(server, size, "backup", "run", str(folder_of(server)), "--once")
        shutil.rmtree(folder_of(server))
        sample["backup"] = timed(server, size, "backup", "run", url, "--once")
        for name in (topic, small):
            server.delete_topic(name)
        sample["restore"] = timed(server, size, "restore", url, "--topic", topic)
        restored = json.loads(server.admin("restore", url, "--topic", small, "--json"))
    return sample | {"downloaded": restored["downloaded_bytes"] / restored["topics"][0]["bytes"]}


def rate_and_memory(server: Server, size: int, key: str, *words: str) -> Sample:
    """The rate includes the final write-back."""
    began, peak = time.monotonic(), 0
    with beside(server, *words) as process:
        while process.poll() is None:
            peak = max(peak, peak_kib(process.pid))
            time.sleep(0.02)
    if process.returncode != 0:
        raise RuntimeError(f"{key} exited with {process.returncode}")
    os.sync()
    return {key: size / 1e6 / (time.monotonic() - began), f"{key}_peak_kib": peak}


def remote_rates(context: Context, server: Server) -> Sample:
    size = context.size(4_000_000_000)
    with driver.temporary_topic(server) as topic, remote_store() as store:
        server.admin("topic", "create", topic, "--partitions", "12")
        records = ("--records", str(size // 1000))
        sample = rate_and_memory(server, size, "produce", "perf", "produce", topic, *records, "--size", "1000")
        sample |= rate_and_memory(server, size, "consume", "perf", "consume", topic, *records)
        sample |= rate_and_memory(server, size, "backup", "backup", "run", store.url, "--once")
        server.delete_topic(topic)
        return sample | rate_and_memory(server, size, "restore", "restore", store.url, "--topic", topic)


def renewal(context: Context, server: Server) -> Sample:
    """Another topic gets records, so that every interval has a point. The new copy has ended when the store has grown by its size."""
    points: Points = []

    def exact_times() -> list[float]:
        return [stored for stored, point in points if point["kind"] == "exact"]

    with driver.temporary_topic(server) as compacted, driver.temporary_topic(server) as active, remote_store() as store:
        compaction.fill(server, compacted, context.size(5_000_000_000))
        size = sum(segment.stat().st_size for segment in server.segments(compacted))
        server.admin("topic", "create", active)
        server.admin("backup", "run", store.url, "--once")
        time.sleep(1)  # the age at which the copy is due
        began = time.time()
        with (beside(server, "perf", "produce", active, "--rate", "100"),
              backing_up(server, points, store.url, "--recopy-compacted", "1s") as pid):
            until(lambda: store.statistics()["stored_bytes"] >= 2 * size, "the new copy", 900)
            copied = time.time()
            until(lambda: max(exact_times(), default=0) > copied, "an exact point after the new copy", 900)
            peak = peak_kib(pid)
    return {"longest_gap_s": max(later - earlier for earlier, later in itertools.pairwise([began, *exact_times()])),
            "copy_s": copied - began, "peak_kib": peak}


def idle_partitions(count: int) -> Callable[[Context, Server], Sample]:
    def measure(context: Context, server: Server) -> Sample:
        points: Points = []
        with driver.temporary_topic(server) as idle, driver.temporary_topic(server) as active:
            driver.fill(server, idle, 1024 * context.size(count), context.size(count))
            with (start_steady(context, server, f"--batch-bytes 1 --rate 100 --partitions 4 --topic {active}", 45) as process,
                  backing_up(server, points) as pid):
                began = watch.cpu_seconds([pid])
                driver.finish(process)
                return {"objects": len(list(folder_of(server).glob("*/p*/0*"))) / len(points),
                        "peak_kib": peak_kib(pid),
                        "cpu_s": (watch.cpu_seconds([pid]) - began) / len(points)}
    return measure


def transactions(context: Context, server: Server) -> Sample:
    def load() -> Sample:
        with driver.temporary_topic(server) as topic:
            return driver.drive(server, f"transactions --topic {topic} --record-bytes 100 --connections 10 --partitions 6 --warm-up 1 "
                                        f"--seconds {context.seconds(context.lasting_seconds)}")
    plain = load()
    points: Points = []
    with backing_up(server, points):
        copied = load()
    exact = sum(point["kind"] == "exact" for _, point in points) / len(points)
    return copied | {f"without_{key}": value for key, value in plain.items()} | {"exact": exact}


def row(key: str, title: str, measure: Callable[[Context, Server], Sample], *metrics: Metric) -> Row:
    return Row(key, title, "defaults", Setup.FRESH_NODE, each_run(measure), list(metrics), warm_up_runs=0, restarts=True, cairn_only=True)


def with_and_without(key: str, label: str, scale: float = 1) -> list[Metric]:
    return [Metric(f"without_{key}", f"{label}: no backup", scale), Metric(key, f"{label}: beside a backup", scale)]


def rate_with_peak(key: str, label: str) -> list[Metric]:
    return [Metric(key, f"{label}, MB/s"), Metric(f"{key}_peak_kib", "its peak memory, MiB", 1 / 1024)]


ROWS = [
    row("backup-steady", "20 MB/s, 12 partitions", steady_load, Metric("loss_s", "most that a disaster would lose, s"),
        Metric("plain_p99_us", "producer's p99 beside a consumer, ms", 0.001), Metric("p99_us", "beside a backup, ms", 0.001),
        Metric("same_disk_p99_us", "beside a backup to the node's disk, ms", 0.001)),
    row("backup-rates", "4 GB, 12 partitions", rates, Metric("consume", "`cairn perf consume`, MB/s"),
        Metric("backup", "first backup, MB/s"), Metric("same_disk_backup", "first backup to the node's disk, MB/s"),
        Metric("produce", "`cairn perf produce`, MB/s"), Metric("restore", "restore, MB/s"),
        Metric("downloaded", "bytes read per byte of a topic of 40 MB")),
    *(row(f"backup-{count}", f"{count:,} partitions, 4 active", idle_partitions(count), Metric("objects", "objects per point"),
          Metric("peak_kib", "peak memory, MiB", 1 / 1024), Metric("cpu_s", "CPU per point, s")) for count in (1_000, 10_000)),
    row("backup-transactions", "10 producers, a record per transaction", transactions, *with_and_without("records_per_s", "commits/s"),
        *with_and_without("p99_us", "p99, ms", 0.001), *with_and_without("longest_pause_ms", "longest pause, ms"),
        Metric("exact", "exact points, %", 100))]

REMOTE_ROWS = [
    row("backup-remote-rates", "4 GB, 12 partitions", remote_rates, *rate_with_peak("consume", "`cairn perf consume`"),
        *rate_with_peak("backup", "first backup"), *rate_with_peak("produce", "`cairn perf produce`"),
        *rate_with_peak("restore", "restore")),
    row("backup-remote-renewal", "a compacted partition of 5 GB is copied anew", renewal,
        Metric("longest_gap_s", "longest time without an exact point, s"), Metric("copy_s", "duration of the copy, s"),
        Metric("peak_kib", "peak memory, MiB", 1 / 1024))]

SECTION = Section("backup", pairs=2, published=tuple(one.key for one in ROWS + REMOTE_ROWS if one.key != "backup-1000"),
                  tables={"One node": ROWS, "A store with 30 ms and 50 MB/s": REMOTE_ROWS})
