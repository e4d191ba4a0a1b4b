# SPDX-License-Identifier: Apache-2.0
"""A steady producer that must see no error, and whose acknowledged records must all be readable afterwards."""
import contextlib
import time

from steady_clients import SteadyConsumer, SteadyProducer
from waiting import WAIT_SECONDS, wait_for_records, wait_until


def await_writes(producer, count=3):
    since = time.monotonic()
    wait_until(lambda: producer.has_written(since, count), f"writes to all partitions; errors: {producer.errors[:3]}")


@contextlib.contextmanager
def audited_producer(library, cluster, partitions):
    """Writes to the topic t. At the end, a consumer reads every acknowledged record at its offset."""
    with SteadyProducer(library, cluster.bootstrap, "t", partitions) as producer:
        await_writes(producer)
        yield producer
        await_writes(producer)
        producer.finish(WAIT_SECONDS)
    assert not producer.errors
    values = producer.values()
    assert len(values) == len(producer.records), "two records were acknowledged with one offset"
    with SteadyConsumer(library, cluster.bootstrap, "t", partitions) as consumer:
        wait_for_records(lambda: consumer.has_read(values), "all acknowledged records")
