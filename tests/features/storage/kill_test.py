# SPDX-License-Identifier: Apache-2.0
"""kill -9 in a loop under load: after each restart every record that was acknowledged with acks=all is
there, at its offset, once, in order, and nothing invented."""
import random
import time

import pytest

from crash_load import Load, rounds, seed_random
from log_files import check_with_kafka
from waiting import wait_for_records

pytestmark = pytest.mark.seconds(15)


@pytest.mark.cluster(log_segment_bytes=1 << 20, log_retention_check_interval_ms=1000)
@pytest.mark.tsan
def test_acknowledged_records_survive_kills(node):
    seed_random()
    load = Load(node)
    for round_ in range(rounds(8)):
        writers = load.begin()
        wait_for_records(lambda before=load.count(): load.count() > before, "an acknowledgement")
        time.sleep(random.uniform(0.05, 1.5))
        node.kill()
        writers.join()
        node.start()
        load.check(f"round {round_}")
    node.stop()
    check_with_kafka(node.directory / "data")
    node.start()
