# SPDX-License-Identifier: Apache-2.0
"""Maintenance of nodes and racks: `cairn cluster can-stop`, and what the balancer does when they return."""
import shutil
import struct

import pytest

from audited_clients import audited_producer, await_writes
from command_line import Cli
from findings import LONG_TIMEOUT, Operator
from resizing import CONTROLLED, await_report, await_rest, fill, loads, new_node, set_rate
from waiting import WAIT_SECONDS, wait_until
from wire import FETCH, Client, array, string

pytestmark = pytest.mark.seconds(60)
CAN_STOP = ("cluster", "can-stop")
REPLICATED = {"min_insync_replicas": 2, "default_replication_factor": 3}


def strays(node):
    return list(node.directory.glob("data/*-stray"))


def consumer_fetch(client, offset):
    """The error and the high watermark of a Fetch in version 11, the first that followers serve."""
    partitions = array([string("t") + array([struct.pack(">iiqqi", 0, -1, offset, -1, 1000)])])
    response = client.call(FETCH, 11, struct.pack(">iiiibii", -1, 100, 1, 1000, 0, 0, -1) + partitions + array([]) + string(""))
    response.take(4 + 2 + 4 + 4), response.string(), response.take(4 + 4)
    return response.number("h"), response.number("q")


def codes(cluster):
    return [finding["code"] for finding in Operator(cluster.bootstrap, *LONG_TIMEOUT).diagnose("")["findings"]]


@pytest.mark.cluster(size=3, **REPLICATED, **CONTROLLED)
def test_can_stop_refuses_a_second_node_and_waits_for_the_first(cluster, cli):
    fill(cli, "t", 3, 0.1)
    cli("cluster", "health", "--wait", WAIT_SECONDS)
    assert cli(*CAN_STOP, 3, "--wait", WAIT_SECONDS).startswith("yes")
    assert "waiting does not help" in cli(*CAN_STOP, "2,3", code=1)
    assert "there is no node 9" in cli.attempt(*CAN_STOP, 9).stderr
    assert cli.attempt(*CAN_STOP, "--rack", "z").returncode == cli.attempt(*CAN_STOP).returncode == 2
    cluster.nodes[2].kill()
    assert cli.json(*CAN_STOP, 3, "--wait", WAIT_SECONDS)["can_stop"]
    answer = cli.json(*CAN_STOP, 2, "--ignore-unavoidable", code=1)
    assert [risk["kind"] for risk in answer["risks"]] == ["quorum"] + 3 * ["under_min_isr"]
    with cli.in_background(*CAN_STOP, 2, "--wait", WAIT_SECONDS) as waiting:
        cluster.nodes[2].start()
        assert waiting.wait(WAIT_SECONDS) == 0
    cli("topic", "create", "single", "--assign", 2)
    assert "single-0 would go offline" in cli(*CAN_STOP, 2, code=1)
    cli(*CAN_STOP, 2, "--ignore-unavoidable", "--wait", WAIT_SECONDS)
    for node in cluster.nodes:
        node.kill()
    assert cli.attempt(*CAN_STOP, 2, "--timeout", 1).returncode == 1
    assert cli.json(*CAN_STOP, 2, "--wait", WAIT_SECONDS, "--allow-if-down", 1)["cluster_down"]


@pytest.mark.cluster(size=3, start=False)
def test_can_stop_sees_a_dedicated_controller_that_has_just_stopped(cluster):
    controllers, broker = list(cluster.nodes), new_node(cluster)
    for node in controllers:
        node.settings |= {"process.roles": "controller", "listeners": f"CONTROLLER://127.0.0.1:{node.controller_port}"}
        node.settings.pop("advertised.listeners", None)
    cluster.start()
    cli = Cli(broker.bootstrap)
    leader = cli.json("cluster", "quorum")["leader"]
    cli(*CAN_STOP, leader, "--wait", WAIT_SECONDS)
    controllers[leader % 3].kill()
    assert "the controller quorum would stop" in cli(*CAN_STOP, leader, code=1)


@pytest.mark.cluster(size=3, **CONTROLLED)
def test_no_voter_is_removed_just_after_another_has_stopped(cluster):
    leader = Cli(cluster.bootstrap).json("cluster", "quorum")["leader"]
    cli, other = Cli(cluster.nodes[leader - 1].bootstrap), (leader + 1) % 3 + 1
    cli("cluster", "health", "--wait", WAIT_SECONDS)
    cluster.nodes[leader % 3].stop()
    for command in ("decommission", "remove-controller"):
        done = cli.attempt("cluster", command, other)
        assert done.returncode == 1 and "no majority" in done.stderr, done
    assert len(cli.json("cluster", "quorum")["voters"]) == 3


@pytest.mark.cluster(size=3, cairn_balancer_enable="false", **CONTROLLED)
def test_a_cancellation_that_would_stop_writes_warns(cluster, cli):
    (absent := new_node(cluster)).start()
    cli("topic", "create", "t", "--assign", "1,2")
    absent.stop()
    cli("cluster", "reassign", "--topic", "t", "--partition", 0, "--replicas", "1,3,4")
    client = Client(cluster.nodes[0].bootstrap)
    wait_until(lambda: 3 in client.partitions("t")[0][1], "the copy")
    cluster.nodes[1].stop()
    assert "writes to t-0 fail" in cli.attempt("cluster", "reassign", "--cancel", "--dry-run").stderr
    cluster.nodes[1].start()
    cli("cluster", "can-stop", 3, "--wait", WAIT_SECONDS)
    assert not cli.attempt("cluster", "reassign", "--cancel").stderr


@pytest.mark.cluster(size=3, cairn_balancer_enable="false", **CONTROLLED)
def test_new_replicas_are_not_planned_on_a_drained_broker(cli):
    cli("topic", "create", "t", "--assign", "1", "--assign", "1", "--assign", "2")
    cli("config", "set", "broker", "default", "cairn.balancer.drain=3")
    cli("cluster", "reassign", "--topic", "t", "--replication-factor", 2, "--wait")
    assert loads(cli.json("cluster", "balance")) == {1: 3, 2: 3, 3: 0}


@pytest.mark.cluster(size=3, start=False, cairn_balancer_repair_delay_ms=1000, **REPLICATED, **CONTROLLED)
def test_a_rack_that_returns_gets_its_replicas_back_and_loses_its_strays(cluster, cli, library):
    for node, rack in zip(cluster.nodes, "abc", strict=True):
        node.settings["broker.rack"] = rack
    cluster.start()
    new_node(cluster, broker_rack="a").start()
    await_rest(cli)
    fill(cli, "t", 4, 16)
    (third := cluster.nodes[2]).kill()
    await_rest(cli, lambda report: loads(report)[3] == 0)
    cli("config", "set", "broker", "default", "cairn.balancer.repair.delay.ms=900000")
    set_rate(cli, 20_000)
    third.start()
    wait_until(lambda: not strays(third), "the deletion of the strays")
    assert "is now on other brokers" in third.log.read_text() and "unknown topic" not in third.log.read_text()
    assert "rack a holds too many replicas" in cli("cluster", "health", code=1)
    assert "rack_failure_stops_writes" in codes(cluster)
    assert "would reject acks=all writes" in cli(*CAN_STOP, "--rack", "a", code=1)
    with audited_producer(library, cluster, 4) as producer:
        set_rate(cli, 100_000_000)
        cli("cluster", "health", "--wait", WAIT_SECONDS)
        cli(*CAN_STOP, "--rack", "a", "--wait", WAIT_SECONDS)
        cluster.nodes[3].stop()
        cluster.nodes[0].stop()
        await_writes(producer)
    assert len(cli("consume", "t", "--exit", "-f", "%o\\n").split()) >= 16_000 + len(producer.records)


@pytest.mark.cluster(size=1, **CONTROLLED)
def test_a_stray_stays_if_the_leader_lacks_its_records(cluster, cli):
    for _ in range(2):
        new_node(cluster).start()
    _, second, third = cluster.nodes
    await_rest(cli)
    cli("topic", "create", "t", "--assign", "2,3")
    cli("produce", "t", stdin="both\n")
    third.stop()
    cli("produce", "t", stdin="only on 2\n")
    second.stop()
    third.start()
    cli("cluster", "elect", "unclean", "--topic", "t")
    cli("cluster", "reassign", "--topic", "t", "--partition", 0, "--replicas", "3,1", "--wait")
    second.start()
    wait_until(lambda: "keeping the stray" in second.log.read_text(), "the check of the stray")
    assert "stray_replicas" in codes(cluster)
    shutil.rmtree(strays(second)[0])
    cli("topic", "create", "other")
    wait_until(lambda: "stray_replicas" not in codes(cluster), "the end of the finding")


@pytest.mark.cluster(size=1, start=False, **CONTROLLED)
def test_the_only_metadata_directory_is_not_drained_and_the_remedy_works(cluster, node, cli, library):
    first, second, new = (node.directory / name for name in ("first", "second", "new"))
    node.settings["log.dirs"] = f"{first},{second}"
    node.start()
    fill(cli, "t", 4, 0.1)
    with audited_producer(library, cluster, 4) as refused:
        done = cli.attempt("cluster", "decommission", 1, "--directory", first)
        assert done.returncode == 1 and "holds the metadata log" in done.stderr, done
        assert not cli.json("cluster", "balance")["drains"]
    node.stop()
    shutil.copytree(first, new)
    shutil.rmtree(first)
    node.settings["log.dirs"] = f"{new},{second}"
    node.start()
    with audited_producer(library, cluster, 4) as drained:
        cli("cluster", "decommission", 1, "--directory", second)
    assert len(cli("consume", "t", "--exit", "-f", "%o\\n").split()) == 100 + len(refused.records) + len(drained.records)


@pytest.mark.cluster(size=1, **CONTROLLED)
def test_only_the_controllers_file_sets_the_balancers_mode(cluster, node, cli):
    (broker := new_node(cluster, cairn_balancer_enable="false")).start()
    through_broker = Cli(broker.bootstrap)
    for _ in range(5):
        assert through_broker.json("cluster", "balance")["mode"] == "on"
    node.stop()
    node.settings["cairn.balancer.enable"] = "false"
    node.start()
    broker.stop()
    del broker.settings["cairn.balancer.enable"]
    broker.start()
    for _ in range(5):
        assert through_broker.json("cluster", "balance")["mode"] == "paused"


@pytest.mark.cluster(size=3, cairn_balancer_repair_delay_ms=1000, **REPLICATED, **CONTROLLED)
def test_a_repair_that_cannot_begin_is_reported_and_groups_still_work(cluster, cli):
    fill(cli, "t", 1, 0.1)
    cluster.nodes[2].stop()
    report = await_report(cli, lambda report: any(one["goal"] == "loss" for one in report["obstacles"]), "the obstacle")
    assert report["brokers"][2]["state"] == "lost"
    found = codes(cluster)
    assert "balancer_stalled" in found and "too_few_brokers_for_groups" not in found


@pytest.mark.cluster(size=3, replica_lag_time_max_ms=1000, **REPLICATED, **CONTROLLED)
def test_a_follower_that_cannot_replicate_sends_its_consumers_away(cluster, cli):
    not_leader_or_follower = 6
    cli("topic", "create", "t", "--assign", "1,2,3")
    cli("produce", "t", stdin="first\n")
    cli("config", "set", "topic", "t", "follower.replication.throttled.replicas=0:3")
    cli("config", "set", "broker", 3, "follower.replication.throttled.rate=1")
    third = cluster.nodes[2]
    wait_until(lambda: consumer_fetch(Client(third.bootstrap), 0) == (0, 1), "the follower's high watermark")
    third.stop()
    cli("perf", "produce", "t", "--records", 5000, "--size", 1000)
    third.start()
    client = Client(third.bootstrap)
    wait_until(lambda: consumer_fetch(client, 0)[0] == 0, "a read of what the follower has")
    assert consumer_fetch(client, 5000)[0] == not_leader_or_follower
