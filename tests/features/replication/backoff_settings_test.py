# SPDX-License-Identifier: Apache-2.0
"""A valid backoff stops no node, although it lies outside the range that Cairn's reconnections usually have."""
import pytest

from waiting import wait_for_records

pytestmark = pytest.mark.seconds(10)


@pytest.mark.cluster(size=3, replica_fetch_backoff_ms=5, controller_quorum_retry_backoff_ms=250)
def test_nodes_with_unusual_backoffs_survive_the_loss_of_a_leader(cluster, cli):
    cli("topic", "create", "t", "--assign", "2,1,3")
    cli("produce", "t", stdin="before\n")
    cluster.nodes[1].kill()
    cli("produce", "t", stdin="after\n")
    wait_for_records(lambda: cli("consume", "t", "--exit") == "before\nafter\n", "the records")
    assert [node.process.poll() for node in cluster.nodes[::2]] == [None, None]
