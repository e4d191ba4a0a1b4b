# SPDX-License-Identifier: Apache-2.0
"""What the balancer does without a command: after a join, a loss, a restart and a full disk."""
import contextlib
import os
import time

import pytest

from cairn_process import run
from findings import Operator
from log_directories import directories
from mounts import detach, private_mounts
from node_metrics import metric
from replica_placement import partitions
from resizing import CONTROLLED, await_copies, await_report, await_rest, fill, loads, new_node, set_rate
from waiting import WAIT_SECONDS, wait_until
from wire import Client

pytestmark = [pytest.mark.seconds(60), pytest.mark.cluster(size=3, **CONTROLLED)]
MOVES = "cairn_balancer_moves_total"


def count_records(cli, topic):
    return len(cli("consume", topic, "--exit", "-f", "%o\\n").split())


def placement(cluster, topic):
    return {index: one.replicas for index, one in wait_until(lambda: partitions(cluster, topic), "agreement").items()}


def leads_preferred(cluster, topic):
    found = partitions(cluster, topic).values()
    return found and all(one.leader == one.replicas[0] for one in found)


@pytest.mark.promise
@pytest.mark.tsan
def test_a_new_broker_receives_its_share_of_single_partition_topics(cluster, cli):
    topics = [f"topic-{i}" for i in range(40)]
    for topic in topics:
        fill(cli, topic, 1, 0.05)
    await_rest(cli)
    new_node(cluster).start()
    report = await_rest(cli, lambda report: loads(report).get(4))
    assert all(28 <= count <= 32 for count in loads(report).values()), report["brokers"]
    assert all(8 <= count <= 12 for count in loads(report, "leaders").values()), report["brokers"]
    wait_until(lambda: all(leads_preferred(cluster, topic) for topic in topics), "the preferred leaders")
    assert {count_records(cli, topic) for topic in topics} == {50}
    assert "throttled" not in cli("config", "get", "broker", 4) + cli("config", "get", "topic", topics[0])


def test_a_rolling_restart_returns_the_leaders_and_moves_no_data(cluster, cli):
    new_node(cluster).start()
    await_rest(cli)
    fill(cli, "t", 12, 1)
    before = placement(cluster, "t")
    for node in cluster.nodes:
        node.stop()
        node.start()
        cli("cluster", "health", "--wait", WAIT_SECONDS)
        wait_until(lambda: leads_preferred(cluster, "t"), "the preferred leaders")
    assert placement(cluster, "t") == before


@pytest.mark.promise
@pytest.mark.tsan
def test_the_replicas_of_a_lost_broker_are_rebuilt(cluster, cli):
    (lost := new_node(cluster)).start()
    fill(cli, "t", 12, 3)
    await_rest(cli, lambda report: loads(report).get(4))
    cli("config", "set", "broker", "default", "cairn.balancer.repair.delay.ms=3000")
    lost.kill()
    await_rest(cli, lambda report: loads(report)[4] == 0)
    assert all(sorted(one.isr) == [1, 2, 3] for one in wait_until(lambda: partitions(cluster, "t"), "agreement").values())
    assert count_records(cli, "t") == 3000
    lost.start()
    await_rest(cli, lambda report: loads(report)[4] >= 7)
    assert count_records(cli, "t") == 3000


def test_a_repair_that_has_no_target_is_reported(cluster, cli):
    fill(cli, "t", 1, 0.1)
    cli("config", "set", "broker", "default", "cairn.balancer.repair.delay.ms=1000")
    active = cluster.active()
    next(node for node in cluster.nodes if node is not active).kill()
    wait_until(lambda: metric(active, "cairn_balancer_obstacles") == 1, "the obstacle")
    assert "t-0" in next(line for line in active.log.read_text().splitlines() if "balancer:" in line and "cannot" in line)


def test_one_key_pauses_the_moves_and_an_uneven_load_is_reported(cluster, cli):
    fill(cli, "t", 48, 24)
    set_rate(cli, 50_000)
    await_rest(cli)
    new_node(cluster).start()
    await_copies(cli)
    cli("config", "set", "broker", "default", "cairn.balancer.enable=false")
    report = await_report(cli, lambda report: not report["in_progress"], "the cancellation")
    assert report["mode"] == "paused" and report["moves"] and "--run" in cli("cluster", "balance")
    Operator(cluster.bootstrap).expect("", "uneven_load", "not on")
    before = placement(cluster, "t")
    time.sleep(2)  # the settle time and the balancer's interval
    assert placement(cluster, "t") == before
    set_rate(cli, 100_000_000)
    cli("config", "set", "broker", "default", "cairn.balancer.enable=auto")
    await_rest(cli, lambda report: loads(report)[4] >= 34)


def test_an_operators_reassignment_and_its_throttle_outlast_a_round(cluster, cli):
    fill(cli, "t", 12, 1)
    cli("topic", "create", "mine", "--assign", "1")
    cli("perf", "produce", "mine", "--records", 20_000, "--size", 1000)
    cli("cluster", "reassign", "--topic", "mine", "--partition", 0, "--replicas", 2, "--throttle", "1KB")
    new_node(cluster).start()
    report = await_report(cli, lambda report: loads(report).get(4, 0) >= 7 and len(report["in_progress"]) == 1, "the new share")
    assert [(copy["topic"], copy["reason"]) for copy in report["in_progress"]] == [("mine", None)]
    assert all("throttled" in cli("config", "get", *resource) for resource in (("topic", "mine"), ("broker", 1), ("broker", 2)))
    assert not any("throttled" in cli("config", "get", *resource) for resource in (("topic", "t"), ("broker", 4)))


def test_a_manual_placement_stays_until_a_round_is_requested(cluster, cli):
    await_rest(cli)
    cli("topic", "create", "t", *["--assign", 1] * 9)
    cli("topic", "create", "pinned", *["--assign", 2] * 3)
    cli("config", "set", "broker", "default", "cairn.balancer.excluded.topics=pin*")
    time.sleep(3)  # the settle time and two intervals of the balancer
    assert metric(cluster.active(), MOVES) == 0
    assert cli.json("cluster", "balance", "--run", "--dry-run")["moves"] and loads(cli.json("cluster", "balance"))[1] == 9
    assert loads(cli.json("cluster", "balance", "--run")) == {1: 3, 2: 3 + 3, 3: 3}
    assert placement(cluster, "pinned") == {0: [2], 1: [2], 2: [2]}


def test_a_target_that_is_out_of_sync_completes_no_move(cluster, cli):
    fill(cli, "t", 8, 32)
    set_rate(cli, 50_000)
    await_rest(cli)
    before = placement(cluster, "t")
    (target := new_node(cluster)).start()
    await_copies(cli)
    target.kill()
    await_report(cli, lambda report: not report["in_progress"], "the cancellation")
    after = wait_until(lambda: partitions(cluster, "t"), "agreement")
    assert all(sorted(one.isr) == sorted(one.replicas) == sorted(before[index]) for index, one in after.items()), after


@pytest.mark.cluster(size=3, start=False, **CONTROLLED)
def test_replicas_leave_a_disk_that_passes_the_limit(cluster, cli):
    if not private_mounts():
        pytest.skip("this process may not mount a file system")
    (small := cluster.nodes[0].directory / "data").mkdir()
    run("mount", "-t", "tmpfs", "-o", "size=600m", "none", small)
    try:
        cluster.start()
        await_rest(cli)
        cli("topic", "create", "t", *["--assign", 1] * 12)
        cli("perf", "produce", "t", "--records", 120_000, "--size", 1000, "--partitioner", "round-robin")
        usage = os.statvfs(small)
        with open(small / ".ballast", "wb") as ballast:
            os.posix_fallocate(ballast.fileno(), 0, (usage.f_bavail - usage.f_blocks * 13 // 100) * usage.f_frsize)
        report = await_rest(cli, lambda report: loads(report)[1] < 12)
        time.sleep(3)  # the settle time and two intervals of the balancer
        assert 5 <= loads(await_rest(cli))[1] <= 8, report["brokers"]  # 87 % to 80 % takes about five
        assert count_records(cli, "t") == 120_000
    finally:
        cluster.kill()
        detach(small)


@pytest.mark.cluster(size=1, **CONTROLLED)
@pytest.mark.tsan
def test_a_new_directory_receives_its_share(node, cli):
    fill(cli, "t", 12, 24)
    await_rest(cli)
    node.stop()
    node.settings["log.dirs"] = f"{node.directory / 'data'},{node.directory / 'more'}"
    node.start()
    with contextlib.closing(Client(node.bootstrap)) as client:
        wait_until(lambda: all(5 <= len(held) <= 7 for _, held in directories(client).values()), "even directories")
    assert count_records(cli, "t") == 24_000
