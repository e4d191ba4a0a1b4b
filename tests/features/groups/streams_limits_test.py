# SPDX-License-Identifier: Apache-2.0
"""What a streams group may not do: exceed the limit of tasks, or store a description of its topology."""
import pytest

from share_streams_wire import NewerGroup
from waiting import wait_until
from wire import Client

pytestmark = [pytest.mark.cluster(offsets_topic_num_partitions=1), pytest.mark.kafka(offsets_topic_num_partitions=1)]
UNSUPPORTED_VERSION, STREAMS_INVALID_TOPOLOGY = 35, 130


def test_a_group_has_at_most_100000_tasks(cli):
    cli("topic", "create", "t", "--partitions", 100)
    cli("consume", "t", "--group", "first", "--exit")
    group = NewerGroup(Client(cli.bootstrap), "large")

    def join(subtopologies):
        return group.streams_heartbeat("a", 0, [], [(str(n), ["t"], [], [], [], [], []) for n in range(subtopologies)], process="a")[0]
    assert join(1001) == STREAMS_INVALID_TOPOLOGY
    wait_until(lambda: join(1000) == 0, "the join")


@pytest.mark.parametrize("server", ["cluster", pytest.param("kafka", marks=pytest.mark.with_clients)])
def test_a_topology_description_is_rejected_as_without_a_plug_in(request, server):
    group = NewerGroup(Client(request.getfixturevalue(server).bootstrap), "described")
    error, message = group.call(93, 0, ("s", "s", "i", (["b"], ["b"])), ("described", "a", 0, ([], [])), ("h", "s"))
    assert (error, message) == (UNSUPPORTED_VERSION, "The broker has no streams group topology description plugin configured.")
