# SPDX-License-Identifier: Apache-2.0
"""Each check of the soak test that watches a node fails for a real node with that fault, and passes for a healthy one."""
import contextlib
import os
import signal
import struct

import pytest
from soak_cluster import SoakCluster
from soak_errors import ErrorLines
from soak_growth import find_growth, measure
from soak_violations import Violations

import fault_shim
from waiting import poll, wait_until
from wire import Client, record_batch


@pytest.fixture
def violations():
    return Violations()


@pytest.fixture
def cluster(folder, violations):
    with SoakCluster(folder, violations, size=1) as cluster:
        yield cluster.start()


def test_a_kill_a_power_loss_and_a_stop_are_no_violations(cluster, node, cli, violations):
    cli("topic", "create", "t")
    cli("produce", "t", stdin="kept\n")
    node.kill()
    node.disk.lose_power()
    cluster.start_stopped()
    node.stop()
    cluster.await_health()
    assert cli("consume", "t", "--exit") == "kept\n"
    assert ErrorLines().take(node) == []
    violations.assert_none()


@pytest.mark.parametrize(("number", "code"), [(signal.SIGTERM, 0), (signal.SIGKILL, -9)])
@pytest.mark.parametrize("is_killed_later", [False, True])
def test_a_node_that_exits_by_itself_fails_the_run_and_is_started_again(cluster, node, violations, number, code, is_killed_later):
    ended = node.process
    os.kill(ended.pid, number)  # the node's object does not know of this signal
    wait_until(lambda: not node.is_running, "the exit")
    if is_killed_later:
        cluster.cut_power([node], keep=0)
    cluster.start_stopped()
    ended.expect_exit()
    assert node.is_running
    with pytest.raises(AssertionError, match=f"1 violations:\nnode 1: a node exited unexpectedly with {code}"):
        violations.assert_none()


def test_an_error_line_is_reported_once(node, cli):
    errors = ErrorLines()
    cli("topic", "create", "t")
    assert errors.take(node) == []
    node.process.expect_exit()
    node.disk.fail(fault_shim.SYNC)
    with cli.in_background("topic", "create", "u"):
        node.process.wait()
    assert any("is now offline" in line for line in errors.take(node))
    assert errors.take(node) == []


def hold_connections(node, stack):
    for _ in range(100):
        stack.enter_context(contextlib.closing(Client(node.bootstrap)))


def hold_incomplete_requests(node, stack):
    for _ in range(4):
        client = stack.enter_context(contextlib.closing(Client(node.bootstrap)))
        client.socket.sendall(struct.pack(">ihhi", 9 << 20, 0, 3, 1) + b"\1" * (8 << 20))


def add_partitions(node, stack):
    client = stack.enter_context(contextlib.closing(Client(node.bootstrap)))
    assert client.create_topic("leak", 40) == 0
    for partition in range(40):
        wait_until(lambda: client.produce("leak", partition, record_batch([b"record"]))[0] == 0, "a write")


@pytest.mark.parametrize(("leak", "expected"), [(hold_connections, "descriptors grew"), (hold_incomplete_requests, "memory_mib grew"),
                                                (add_partitions, "files grew")])
def test_growth_is_found(node, leak, expected):
    def eight_samples():
        return [measure(node, 0, brokers=1)] * 8
    before = eight_samples()
    assert find_growth(before + eight_samples(), brokers=1) == []
    with contextlib.ExitStack() as stack:
        leak(node, stack)
        assert poll(lambda: any(expected in text for text in find_growth(before + eight_samples(), brokers=1)))
