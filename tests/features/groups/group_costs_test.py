# SPDX-License-Identifier: Apache-2.0
"""A group with a costly subscription does not keep its shard from other clients."""
import threading

import pytest

from group_wire import Group
from transaction_wire import coordinator_of
from waiting import wait_until
from wire import Client

pytestmark = pytest.mark.cluster(cairn_data_shards=1, offsets_topic_num_partitions=1)


def test_other_groups_are_served_while_an_expression_is_matched(node, cli):
    """A blocked shard would serve no request between the arrival of the heartbeat and its response. The test's own process can
    stall for that long too, so it repeats the join with a new expression."""
    cli("topic", "create", "t", *(f"{'orders.' * 25}{number}" for number in range(500)))
    other = Group(Client(node.bootstrap), "other")
    coordinator_of(other.client, "other", 0)  # FindCoordinator creates the offsets topic
    epoch = wait_until(lambda: other.full("a", 0).get("epoch"), "the coordinator")

    def served_during_a_join(name):
        slow, responses, served = Group(Client(node.bootstrap), name), [], 0
        regex = "|".join([*(f".*tenant{number}.*" for number in range(300)), r"\pL{1,249}", name])
        joining = threading.Thread(target=lambda: responses.append(slow.full("b", 0, topics=[], regex=regex)))
        joining.start()
        while joining.is_alive():
            served += other.heartbeat("a", epoch)["error"] == 0
        assert [(one["error"], one["assigned"]) for one in responses] == [(0, [0])]
        return served
    assert any(served_during_a_join(f"slow{attempt}") >= 20 for attempt in range(10))
