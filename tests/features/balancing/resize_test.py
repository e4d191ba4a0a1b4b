# SPDX-License-Identifier: Apache-2.0
"""A cluster grows from three nodes to five and back while transactions copy a topic. The active controller is killed during both
changes. The copy has each record once, and in order."""
import contextlib
import signal
import time

import pytest

from copiers import Copier, assert_copied, committed, example, feed
from resizing import CONTROLLED, await_copies, await_rest, fill, loads, new_node, set_rate
from waiting import WAIT_SECONDS, wait_for_records, wait_until

PARTITIONS = 5


def kill_the_controller_during_a_move(cluster, cli, among):
    await_copies(cli)
    (active := cluster.active(among)).kill()
    time.sleep(1)  # the duration of the outage
    active.start()
    set_rate(cli, 100_000_000)


def voters(cli):
    return sorted(voter["node"] for voter in cli.json("cluster", "quorum")["voters"])


def grow(cluster, cli):
    set_rate(cli, 100_000)
    for _ in range(2):
        new_node(cluster, is_controller=True).start()
    kill_the_controller_during_a_move(cluster, cli, cluster.nodes)
    report = await_rest(cli, lambda report: len(report["brokers"]) == 5 and all(loads(report).values()), 2 * WAIT_SECONDS)
    for field in ("replicas", "leaders"):
        assert max(loads(report, field).values()) - min(loads(report, field).values()) <= 4, report["brokers"]
    wait_until(lambda: voters(cli) == [1, 2, 3, 4, 5], "five voters")


def shrink(cluster, cli):
    set_rate(cli, 100_000)
    with cli.in_background("cluster", "decommission", 5) as command:
        kill_the_controller_during_a_move(cluster, cli, cluster.nodes)
        assert command.wait(WAIT_SECONDS) == 0
    cli("cluster", "health", "--wait", WAIT_SECONDS)
    cli("cluster", "decommission", 4)
    assert voters(cli) == [1, 2, 3]
    for node in cluster.nodes[3:]:
        node.stop()
    cli("cluster", "health", "--wait", WAIT_SECONDS)
    assert voters(cli) == sorted(loads(cli.json("cluster", "balance"))) == [1, 2, 3]


@pytest.mark.staged
@pytest.mark.seconds(60)
@pytest.mark.cluster(size=3, **CONTROLLED)
def test_a_cluster_grows_and_shrinks_under_transactional_load(cluster, cli):
    fill(cli, "ballast", 10, 40)
    for topic in ("from", "to"):
        cli("topic", "create", topic, "-p", PARTITIONS)
    bootstrap = cluster.bootstrap
    copiers = [Copier(example, cluster.directory, bootstrap, "from", "to", "copiers", name) for name in ("one", "two")]
    with contextlib.ExitStack() as stack:
        feeders = [stack.enter_context(feed(cluster, "from", partition, 100_000, 100)) for partition in range(PARTITIONS)]
        for process in (*feeders, *copiers):
            stack.callback(process.kill)
        for copier in copiers:
            copier.start()
            stack.callback(lambda copier=copier: print(copier.tail()))
        wait_for_records(lambda: all(committed(bootstrap, "to", PARTITIONS)), "the first copies")
        grow(cluster, cli)
        shrink(cluster, cli)
        for feeder in feeders:
            assert feeder.poll() is None, "a producer has failed"
            feeder.send_signal(signal.SIGINT)
            feeder.wait(WAIT_SECONDS)
        assert_copied(bootstrap, "to", map(len, committed(bootstrap, "from", PARTITIONS)))
        assert all(copier.process.poll() is None for copier in copiers), "a copier has failed"
