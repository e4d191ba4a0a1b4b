# SPDX-License-Identifier: Apache-2.0
"""Commands that follow each other through a broker whose metadata lags behind the controller's."""
import pytest

from command_line import Cli
from fault_shim import SHIM, FaultyDisk, preloaded

pytestmark = pytest.mark.seconds(5)


@pytest.mark.cluster(size=3, start=False, broker_session_timeout_ms=90_000)
def test_a_created_topic_is_found_by_the_next_command(cluster):
    disks = {node: FaultyDisk(SHIM, node.directory) for node in cluster.nodes}
    for node, disk in disks.items():
        node.spawn(environment=preloaded(disk))
    for node in cluster.nodes:
        node.await_ready()
    active = cluster.active()
    follower = next(node for node in cluster.nodes if node is not active)
    disks[follower].set(sync_delay_us=300_000)
    cli = Cli(follower.bootstrap)
    for topic in ("a", "b", "c"):
        cli("topic", "create", topic)
        assert cli.json("topic", "describe", topic)[0]["topic"] == topic
