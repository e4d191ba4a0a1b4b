# SPDX-License-Identifier: Apache-2.0
"""Metadata and FindCoordinator wait for a topic that they create, but those waits do not add up while no controller responds."""
import statistics
import time

import pytest

from waiting import TimedOut, wait_until
from wire import FIND_COORDINATOR, METADATA, Client, array, string

REQUESTS = 60
CREATION_WAIT = 1  # seconds; no lookup that waits for the controller takes less
LOOKUPS = {"metadata": (METADATA, 5, array([string("missing")]) + b"\1"), "coordinator": (FIND_COORDINATOR, 0, string("group"))}


@pytest.mark.cluster(size=3)
@pytest.mark.seconds(10)
@pytest.mark.parametrize("lookup", LOOKUPS)
def test_lookups_do_not_queue_behind_a_lost_quorum(cluster, cli, lookup):
    active = cluster.active()
    survivor = next(node for node in cluster.nodes if node is not active)
    others = [node for node in cluster.nodes if node is not survivor]
    for node in others:
        node.kill()
    client, durations = Client(survivor.bootstrap), []
    for _ in range(REQUESTS):
        began = time.monotonic()
        client.call(*LOOKUPS[lookup])
        durations.append(time.monotonic() - began)
    if statistics.median(durations) >= CREATION_WAIT / 2:  # unlike a sum, the median does not grow when the machine stalls
        raise TimedOut("most requests waited for the controller")
    for node in others:
        node.start()
    topic = "missing" if lookup == "metadata" else "__consumer_offsets"
    cluster.active()
    wait_until(lambda: client.call(*LOOKUPS[lookup]) and topic in cli("topic", "list", "--internal"), f"the creation of {topic}")
