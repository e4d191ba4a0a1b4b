# SPDX-License-Identifier: Apache-2.0
"""Equal durability: the topic's flush.messages makes both servers flush, or neither."""

import contextlib
from collections.abc import Iterator

import driver
from driver import BATCHES_16K, CPU_PER_GB, P99, REQUESTS, THROUGHPUT, produce
from rows import Context, Metric, Row, Run, Section, Setup
from servers import Server

FLUSH, NO_FLUSH = "--config=flush.messages=1", f"--config=flush.messages={2**63 - 1}"
FLUSHING, NOT_FLUSHING = "`flush.messages=1`", "`flush.messages` unlimited"
ONE_RECORD = "--batch-bytes 1 --record-bytes 1000"


@contextlib.contextmanager
def cold_readers(context: Context, server: Server) -> Iterator[Run]:
    with driver.temporary_topic(server) as cold, driver.temporary_topic(server) as topic:
        driver.fill(server, cold, context.size(240_000_000), partitions=3)
        load = (f"beside --topic {topic} --cold-topic {cold} --rate 500 --consumers 3 --partitions 4 --acks -1 --record-bytes 1000 "
                f"{FLUSH} {driver.WARM_UP} --seconds {context.seconds(2)}")
        yield lambda: driver.drive(server, load, "--directory", str(server.log_directory()))


def batch_row(name: str, config: str, settings: str) -> Row:
    return Row(f"{name}-one", "Produce, 12 partitions, one node", f"{settings}, acks=all", Setup.ONE_NODE,
               produce(f"{BATCHES_16K} {config}", 12), [THROUGHPUT, CPU_PER_GB])


SECTION = Section("durability", tables={
    "Both flush": [
        batch_row("flush", FLUSH, FLUSHING),
        Row("flush-producers", "50 producers, one record in flight each, one partition", f"{FLUSHING}, acks=all", Setup.ONE_NODE,
            produce(f"--connections 50 --in-flight 1 --acks -1 {ONE_RECORD} {FLUSH}", 1, 300_000_000), [REQUESTS, P99]),
        Row("flush-cold-readers", "500 records/s while three consumers read from the disk, each at up to 100 MB/s",
            f"{FLUSHING}, acks=all", Setup.ONE_NODE, cold_readers,
            [Metric("alone_p99_us", "p99 without readers, ms", 0.001), Metric("beside_p99_us", "p99 with readers, ms", 0.001)],
            warm_up_runs=0)],
    "Neither flushes": [batch_row("no-flush", NO_FLUSH, NOT_FLUSHING)],
})
