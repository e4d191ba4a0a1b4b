# SPDX-License-Identifier: Apache-2.0
"""Loads that last for many journal checkpoints, at a rate that saturates neither server's CPU."""

import contextlib
import os

import driver
import watch
from driver import CPU_PER_GB, P50, P99
from rows import Context, Metric, Row, Run, Sample, Section, Setup, Workload
from servers import Server

SECONDS, WARM_UP_SECONDS = 60, 10
METRICS = [P50, P99, Metric("p999_us", "p99.9, ms", 0.001), CPU_PER_GB, Metric("device_bytes_per_byte", "bytes written per byte")]


def steady(arguments: str, partitions: int) -> Workload:
    def workload(context: Context, server: Server) -> contextlib.nullcontext[Run]:
        def run() -> Sample:
            with driver.temporary_topic(server) as topic:
                before = watch.device_bytes_written(server.directory)
                sample = driver.drive(server, f"steady {arguments} --topic {topic} --partitions {context.size(partitions)} --acks -1 "
                                              f"--warm-up {context.seconds(WARM_UP_SECONDS)} --seconds {context.seconds(SECONDS)}")
                os.sync()  # a server that does not flush is charged for its write-back
                after = watch.device_bytes_written(server.directory)
                if before is not None and after is not None:
                    sample["device_bytes_per_byte"] = (after - before) / sum(path.stat().st_size for path in server.segments(topic))
            return sample
        return contextlib.nullcontext(run)
    return workload


SECTION = Section("sustained", pairs=1, tables={
    "20 MB/s in 32 KiB batches, one node": [
        Row(f"steady-{count}", f"{count:,} partitions", "defaults, acks=all", Setup.ONE_NODE,
            steady("--batch-bytes 32768 --rate 630", count), METRICS, warm_up_runs=0)
        for count in (12, 100, 2000)],
})
