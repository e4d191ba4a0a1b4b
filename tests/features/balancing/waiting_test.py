# SPDX-License-Identifier: Apache-2.0
"""A new broker whose share has to wait: the round goes on, and the commands say why."""
import contextlib
import os
import shlex

import pytest

from chaos_cluster import SmallDisk
from fault_shim import SHIM, FaultyDisk, preloaded
from findings import Operator, repeating
from mounts import private_mounts
from needs import skip
from resizing import CONTROLLED, await_copies, await_report, await_rest, fill, loads, new_node, set_rate
from waiting import WAIT_SECONDS, wait_until

pytestmark = [pytest.mark.staged, pytest.mark.seconds(60), pytest.mark.cluster(size=3, **CONTROLLED)]


def obstacles(report, cause):
    return [one["text"] for one in report["obstacles"] if one["cause"] == cause]


def await_wait(cluster, broker, cause):
    def matching(findings):
        return [one for one in findings if one["code"] == "balancer_waiting" and cause in one["cause"]]
    return matching(Operator(cluster.bootstrap).await_diagnosis(f"broker {broker}", matching, cause)["findings"])[0]


def test_a_new_broker_gets_its_share_after_its_slow_disk_has_recovered(cluster, cli):
    fill(cli, "t", 8, 40)
    await_rest(cli)
    set_rate(cli, 200_000)
    new = new_node(cluster)
    disk = FaultyDisk(SHIM, new.directory)
    disk.set(journal=0, sync_delay_us=150_000)
    new.settings["metadata.log.dir"] = new.directory / "metadata"
    new.start(environment=preloaded(disk))
    await_copies(cli)

    def logged(text):
        return sum(node.log.read_text().count(text) for node in cluster.nodes)
    rounds = logged("as even as it can be")
    wait_until(lambda: logged("that broker or its disk is unavailable"), "a cancelled move")
    await_report(cli, lambda report: obstacles(report, "unhealthy_disk") and not report["in_progress"], "the obstacle")
    await_wait(cluster, 4, f"{disk.root} is healthy")
    assert logged("as even as it can be") == rounds
    disk.heal()
    set_rate(cli, 100_000_000)
    await_rest(cli, lambda report: loads(report)[4] >= 5, seconds=3 * WAIT_SECONDS)


def test_the_longer_wait_after_repeated_restarts_is_named(cluster, cli):
    flapping = new_node(cluster)
    flapping.start()
    cli("topic", "create", "led", "--assign", "4,1,2")
    for _ in range(3):
        flapping.stop()
        flapping.start()
        wait_until(lambda: cli.json("topic", "describe", "led")[0]["partitions"][0]["leader"] == 4, "the balancer's election")
    fill(cli, "t", 10, 1)
    await_rest(cli)
    cli("config", "set", "broker", "default", "cairn.balancer.settle.ms=140000")
    new_node(cluster).start()
    longer = "broker 4 has run for"
    report = await_report(cli, lambda report: "repeated restarts" in str(obstacles(report, "broker_starting")), "the longer wait")
    assert report["balancing"] and not report["moves"], report
    text = cli("cluster", "balance")
    assert longer in text and "it waits" in text, text
    finding = await_wait(cluster, 5, longer)
    cli(*shlex.split(finding["later_steps"][0]["command"])[1:])
    await_rest(cli, lambda report: loads(report)[5] >= 5)


def test_the_printed_command_ends_the_wait_for_a_broker_that_is_down(cluster, cli):
    (down := new_node(cluster)).start()
    cli("topic", "create", "held", "--assign", "1,2,4")
    fill(cli, "t", 10, 1)
    await_rest(cli)
    cli("config", "set", "broker", "default", "cairn.balancer.repair.delay.ms=3600000")
    down.stop()
    new_node(cluster).start()
    finding = await_wait(cluster, 4, "is back")
    cli(*shlex.split(finding["later_steps"][0]["command"])[1:])
    await_rest(cli, lambda report: loads(report)[5] >= 5)


@pytest.mark.cluster(size=1, **CONTROLLED)
def test_three_directories_on_one_small_file_system_stay_below_the_limit(cluster, cli):
    if not private_mounts():
        skip("needs root")
    fill(cli, "t", 120, 480)
    await_rest(cli)
    new, peak = new_node(cluster), 0.0
    with contextlib.closing(SmallDisk(new, "256m")) as disk, contextlib.ExitStack() as stack:
        def measure():
            nonlocal peak
            usage = os.statvfs(disk.root)
            peak = max(peak, 1 - usage.f_bavail / usage.f_blocks)
        new.settings["log.dirs"] = ",".join(str(disk.root / name) for name in "abc")
        stack.callback(cluster.kill)
        stack.enter_context(repeating(measure, pause=0.02))
        stack.enter_context(repeating(lambda: cli("perf", "produce", "t", "--records", 600, "--size", 10, "--partitioner", "round-robin"),
                                      pause=1))
        new.start()
        report = await_rest(cli, lambda report: loads(report).get(2), seconds=3 * WAIT_SECONDS)
    print(f"the file system was filled to {peak:.0%}, with {loads(report)[2]} replicas")
    assert 0.5 < peak < 0.85, peak
    assert "nearly full" not in cluster.nodes[0].log.read_text()
