# SPDX-License-Identifier: Apache-2.0
"""What an orchestrator needs from a node: whether it is in sync, why it waits, and one configuration for any number of nodes."""
import urllib.error
import urllib.request

import pytest

from resizing import QUICK, await_rest, fill, loads, new_node
from waiting import WAIT_SECONDS, wait_until

pytestmark = pytest.mark.seconds(40)


def get(node, path="/health/in-sync"):
    """(status, body)"""
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}{path}", timeout=WAIT_SECONDS) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def await_state(node, status, words):
    wait_until(lambda: (found := get(node))[0] == status and words in found[1], f"{status} {words}")


def set_throttle(cli, broker, rate):
    cli("config", "set", "broker", broker, f"follower.replication.throttled.rate={rate}")


@pytest.mark.cluster(size=3)
def test_only_the_node_whose_replicas_lag_is_not_in_sync(cluster, cli):
    *others, lagging = cluster.nodes
    cli("topic", "create", "t", "--assign", "1,2,3", "-c", "follower.replication.throttled.replicas=*")
    await_state(lagging, 200, "in sync")
    set_throttle(cli, 3, 1000)
    lagging.stop()
    cli("perf", "produce", "t", "--records", 20_000, "--size", 1000)
    cli("cluster", "health", code=1)
    for node in others:
        await_state(node, 200, "in sync")
    lagging.start()
    await_state(lagging, 503, "1 replica outside the ISR, such as t-0")
    assert get(lagging, "/health/ready") == (200, "ready\n")
    set_throttle(cli, 3, 10**9)
    lagging.stop()
    lagging.start()
    await_state(lagging, 200, "in sync")
    status, body = get(lagging, "/health/in-sync?min_uptime_seconds=3600")
    assert status == 503 and "of 3600 s" in body, body
    for query in ("min_uptime_seconds=-1", "min_uptime=1", "min_uptime_seconds="):
        assert get(lagging, f"/health/in-sync?{query}")[0] == 400


@pytest.mark.cluster(size=3)
def test_a_node_without_a_quorum_says_what_it_waits_for(cluster, node):
    for other in cluster.nodes[1:]:
        other.stop()
    await_state(node, 503, "no contact with an active controller")
    node.stop()
    node.log.write_text("")
    node.spawn()
    wait_until(lambda: "waiting for an active controller" in node.log.read_text(), "the log line")
    for id_, other in enumerate(cluster.nodes[1:], 2):
        assert f"controller {id_} at 127.0.0.1:{other.controller_port}: " in node.log.read_text()
    assert "refused" in node.log.read_text()
    assert get(node) == (503, "not in sync: the node is starting\n")


@pytest.mark.cluster(size=1, start=False, **QUICK, default_replication_factor=3, min_insync_replicas=2,
                     cairn_default_replication_factor_fit_enable="true", cairn_roles_from_voters_enable="true")
def test_a_single_node_grows_to_four_without_a_restart(cluster, node, cli):
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    cluster.start()
    fill(cli, "early", 8, 1)
    cli("produce", "automatic", stdin="a\n")
    added = [new_node(cluster, is_controller=True) for _ in range(3)]
    voters = ",".join(f"{id_}@127.0.0.1:{one.controller_port}" for id_, one in enumerate(cluster.nodes[:3], 1))
    for one in added:
        one.settings["controller.quorum.voters"] = voters
        one.start()
    for one in cluster.nodes:
        await_state(one, 200, "in sync")
    await_rest(cli, lambda report: len(loads(report)) == 4 and all(loads(report).values()))
    wait_until(lambda: [voter["node"] for voter in cli.json("cluster", "quorum")["voters"]] == [1, 2, 3], "three voters")
    cli("topic", "create", "late")
    assert {topic["topic"]: topic["replicas"] for topic in cli.json("topic", "list")} == {"automatic": 1, "early": 1, "late": 3}
    cli("cluster", "health", "--wait", WAIT_SECONDS)
    added[0].kill()
    cli("topic", "create", "after-a-failure")
