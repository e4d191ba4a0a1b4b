# SPDX-License-Identifier: Apache-2.0
"""Equal durability: the topic's flush.messages makes both servers flush."""

import contextlib
from collections.abc import Iterator

import driver
from driver import FLUSH, P99, REQUESTS, produce
from rows import Context, Metric, Row, Run, Section, Setup
from servers import Server

FLUSHING = "`flush.messages=1`"
ONE_RECORD = "--batch-bytes 1 --record-bytes 1000"


@contextlib.contextmanager
def cold_readers(context: Context, server: Server) -> Iterator[Run]:
    with driver.temporary_topic(server) as cold, driver.temporary_topic(server) as topic:
        driver.fill(server, cold, context.size(240_000_000), partitions=3)
        load = (f"beside --topic {topic} --cold-topic {cold} --rate 500 --consumers 3 --partitions 4 --acks -1 --record-bytes 1000 "
                f"{FLUSH} {driver.WARM_UP} --seconds {context.seconds(2)}")
        yield lambda: driver.drive(server, load, "--directory", str(server.log_directory()))


SECTION = Section("durability", tables={
    "Both flush": [
        Row("flush-producers", "50 producers, one record in flight each, one partition", f"{FLUSHING}, acks=all", Setup.ONE_NODE,
            produce(f"--connections 50 --in-flight 1 --acks -1 {ONE_RECORD} {FLUSH}", 1, 300_000_000), [REQUESTS, P99]),
        Row("flush-cold-readers", "500 records/s while three consumers read from the disk, each at up to 100 MB/s",
            f"{FLUSHING}, acks=all", Setup.ONE_NODE, cold_readers,
            [Metric("alone_p99_us", "p99 without readers, ms", 0.001), Metric("beside_p99_us", "p99 with readers, ms", 0.001)],
            warm_up_runs=0)],
})
