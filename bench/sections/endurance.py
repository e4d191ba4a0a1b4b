# SPDX-License-Identifier: Apache-2.0
"""One hour of mixed load on Cairn, to show whether latency or memory drifts."""

import contextlib
import statistics
import time
from collections.abc import Iterator

import compaction
import driver
import lasting_loads
import watch
from protocol import Client, create_topic, until
from rows import Context, Metric, Row, Run, Sample, Section, Setup, Timeline
from sections.sustained import P999, SHORT_RETENTION, TWENTY_MB
from servers import Server

MINUTES, COMPARED_MINUTES = 60, 10
SERIES = [driver.P99, Metric("resident_kib", "memory, MiB", 1 / 1024)]


def rewrite_keys(client: Client, topic: str) -> None:
    for batch in compaction.keyed_batches():
        if (code := client.produce(topic, 0, batch)[0]) != 0:
            raise RuntimeError(f"produce failed with error code {code}")
        time.sleep(0.01)


def ends_of(sample: Sample, minutes: int) -> Sample:
    """The medians of the second and the last ten minutes. Retention reaches its limits during the first ten."""
    compared = min(COMPARED_MINUTES, minutes // 3)
    ranges = {"early": range(compared + 1, 2 * compared + 1), "late": range(minutes - compared + 1, minutes + 1)}
    return {f"{name}_{metric.key}": statistics.median(sample[f"{metric.key}_{minute}"] for minute in numbers)
            for name, numbers in ranges.items() for metric in SERIES}


@contextlib.contextmanager
def mixed_load(context: Context, server: Server) -> Iterator[Run]:
    minutes, minute_seconds = context.size(MINUTES), context.seconds(60)

    def run() -> Sample:
        create_topic(server.address(), "compacted", cleanup_policy="compact", segment_bytes=16 << 20)
        create_topic(server.address(), "java", 12, segment_bytes=1 << 20, retention_bytes=1 << 20)
        memory: Sample = {}
        with contextlib.ExitStack() as stack:
            client = stack.enter_context(contextlib.closing(Client(server.address(), 60)))
            until(lambda: client.latest_offset("compacted") == 0, "the leader of the compacted topic")
            clients = lasting_loads.java_clients(context, server, "java", "2 2 200 linger.ms=1 compression.type=lz4", 60 * minutes)
            java = stack.enter_context(clients) if context.kafka else None
            load = f"{TWENTY_MB} {SHORT_RETENTION} --topic steady --partitions 100 --interval {minute_seconds}"
            steady = lasting_loads.start_steady(context, server, load, 60 * minutes)
            stack.callback(steady.kill)
            began = time.monotonic() + context.seconds(lasting_loads.WARM_UP_SECONDS)
            for minute in range(1, minutes + 1):
                rewrite_keys(client, "compacted")
                time.sleep(max(0.0, began + minute * minute_seconds - time.monotonic()))
                memory[f"resident_kib_{minute}"] = watch.resident_kib(server.pids()[0])
            sample = driver.finish(steady) | memory
            if java:
                sample["java_p99_us"] = lasting_loads.java_result(java)["p99_us"]
        return sample | ends_of(sample, minutes)
    yield run


SECTION = Section("endurance", pairs=1, on_request=True, tables={"One node": [
    Row("mixed-hour", "One hour of mixed load", "`segment.bytes` and `retention.bytes` 16 MiB", Setup.SHORT_RETENTION, mixed_load, [
        *(Metric(f"{end}_{metric.key}", f"{minutes}: {metric.label}", metric.scale)
          for metric in SERIES for end, minutes in (("early", "minutes 11 to 20"), ("late", "minutes 51 to 60"))),
        P999, Metric("java_p99_us", "p99 of the Java clients, ms", 0.001)], cairn_only=True, once=True, restarts=True)],
}, chart=Timeline("endurance", "The p99 and the memory of Cairn in each minute of an hour", "mixed-hour", SERIES))
