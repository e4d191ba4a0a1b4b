# SPDX-License-Identifier: Apache-2.0
"""The workaround of docs/COMPATIBILITY.md for a librdkafka consumer whose coordinator moves during an assignment."""
import contextlib
import time

import confluent_kafka

from waiting import WAIT_SECONDS


def assign_at_committed(consumer, partitions):
    """An on_assign callback. librdkafka does not repeat its own OffsetFetch after NOT_COORDINATOR, and then never fetches."""
    deadline = time.monotonic() + WAIT_SECONDS
    while partitions and time.monotonic() < deadline:
        with contextlib.suppress(confluent_kafka.KafkaException):
            committed = consumer.committed(partitions, timeout=2)
            if not any(one.error for one in committed):
                for one in committed:
                    one.offset = one.offset if one.offset >= 0 else confluent_kafka.OFFSET_BEGINNING
                consumer.assign(committed)
                return
        time.sleep(0.1)
