# SPDX-License-Identifier: Apache-2.0
"""`cairn cluster decommission`: its checks, its cordon, and how it is resumed and cancelled."""
import contextlib
import signal

import pytest

from command_line import Cli
from findings import Operator
from log_directories import directories
from protection import ADMIN, PASSWORD, add_authorizer, client_settings, write_properties
from resizing import CONTROLLED, await_copies, await_report, await_rest, fill, loads, new_node, set_rate
from waiting import WAIT_SECONDS, wait_until
from wire import Client

pytestmark = [pytest.mark.seconds(60), pytest.mark.cluster(size=3, **CONTROLLED)]
DECOMMISSION = ("cluster", "decommission")


@pytest.fixture
def fourth(cluster, cli):
    (node := new_node(cluster)).start()
    await_rest(cli)
    return node


def refusal(cli, *words):
    done = cli.attempt(*DECOMMISSION, *words)
    assert done.returncode != 0, done.stdout
    return done.stderr


@pytest.mark.tsan
def test_a_running_broker_is_drained_and_unregistered(cli, fourth):
    fill(cli, "t", 12, 3)
    plan = cli.json(*DECOMMISSION, 4, "--dry-run")
    assert len(plan["moves"]) == 9 and {move["reason"] for move in plan["moves"]} == {"drain"}
    assert loads(cli.json("cluster", "balance"))[4] == 9
    assert "unregistered broker 4" in cli(*DECOMMISSION, 4)
    await_rest(cli, lambda report: loads(report) == {1: 12, 2: 12, 3: 12} and not report["drains"])
    fourth.stop()
    cli("cluster", "health", "--wait", WAIT_SECONDS)
    assert len(cli("consume", "t", "--exit", "-f", "%o\\n").split()) == 3000
    assert "not registered" in refusal(cli, 4)
    fourth.start()
    await_rest(cli, lambda report: loads(report).get(4, 0) >= 7)


def test_a_dead_broker_is_drained_and_unregistered(cli, fourth):
    fill(cli, "t", 12, 1)
    fourth.kill()
    assert cli.json(*DECOMMISSION, 4)["result"] == "done"
    await_rest(cli, lambda report: loads(report) == {1: 12, 2: 12, 3: 12})
    cli("cluster", "health", "--wait", WAIT_SECONDS)


def test_an_impossible_drain_is_refused_before_anything_moves(cluster, cli):
    fill(cli, "movable", 6, 0.1, "--replicas", 1)
    fill(cli, "t", 1, 0.1)
    before = loads(await_rest(cli))
    assert "t-0" in refusal(cli, 3)
    report = cli.json("cluster", "balance")
    assert loads(report) == before and not report["drains"]
    cli("config", "set", "broker", "default", "cairn.balancer.drain=3")
    Operator(cluster.bootstrap).expect("", "balancer_stalled", "t-0")


def test_a_drain_of_the_only_copy_on_a_dead_broker_is_refused(cli, fourth):
    cli("topic", "create", "only", "--assign", "4")
    fourth.stop()
    assert "only-0" in refusal(cli, 4)


def test_the_cordon_holds_and_the_command_resumes_and_cancels(cluster, cli, fourth):
    fill(cli, "t", 8, 32)
    set_rate(cli, 20_000)
    with cli.in_background(*DECOMMISSION, 4) as command:
        await_copies(cli)
        command.send_signal(signal.SIGINT)
        assert command.wait(WAIT_SECONDS) == 1
    fourth.stop()
    fourth.start()
    assert cli.attempt("topic", "create", "explicit", "--assign", "4").returncode == 1
    cli("topic", "create", "placed", "--partitions", 8)
    assert all(4 not in one["replicas"] for one in cli.json("topic", "describe", "placed")[0]["partitions"])
    assert cli.attempt("cluster", "reassign", "--topic", "placed", "--partition", 0, "--replicas", "1,2,4").returncode == 1
    assert "cancelled" in cli(*DECOMMISSION, 4, "--cancel")
    assert "is not being decommissioned" in cli(*DECOMMISSION, 4, "--cancel")
    await_report(cli, lambda report: not report["drains"] and all(copy["reason"] != "drain" for copy in report["in_progress"]),
                 "the cancellation")
    wait_until(lambda: cli.attempt("topic", "create", "explicit", "--assign", "4").returncode == 0, "the end of the cordon")
    with cli.in_background(*DECOMMISSION, 4):
        await_report(cli, lambda report: report["drains"], "the second drain")
    set_rate(cli, 100_000_000)
    assert "unregistered broker 4" in cli(*DECOMMISSION, 4)


@pytest.mark.staged
def test_a_drain_ends_although_producers_exceed_its_rate(cli, fourth):
    fill(cli, "t", 4, 1)
    set_rate(cli, 500_000)
    with cli.in_background("perf", "produce", "t", "--records", 10 ** 9, "--size", 1000, "--rate", 5000, "--partitioner", "round-robin"):
        assert "unregistered broker 4" in cli(*DECOMMISSION, 4, seconds=2 * WAIT_SECONDS)


@pytest.mark.parametrize("enable", ["auto", "false"])
@pytest.mark.cluster(size=1, start=False, **CONTROLLED)
def test_a_directory_is_drained_and_stays_cordoned(node, cli, enable):
    kept, drained = node.directory / "a", node.directory / "b"
    node.settings |= {"log.dirs": f"{kept},{drained}", "cairn.balancer.enable": enable}
    node.start()
    fill(cli, "t", 6, 3)
    assert "absolute path" in refusal(cli, 1, "--directory", "b")
    assert str(drained) in refusal(cli, 1, "--directory", node.directory / "c")
    assert "remove it from log.dirs" in cli(*DECOMMISSION, 1, "--directory", drained)
    node.stop()
    node.start()
    fill(cli, "later", 4, 0.1)
    with contextlib.closing(Client(node.bootstrap)) as client:
        assert directories(client)[str(drained)] == (0, set())
    node.stop()
    node.settings["log.dirs"] = kept
    node.start()
    assert len(cli("consume", "t", "--exit", "-f", "%o\\n").split()) == 3000
    if enable == "auto":
        await_report(cli, lambda report: not report["drains"], "the end of the drain")


@pytest.mark.staged
@pytest.mark.cluster(size=1, start=False, **CONTROLLED)
def test_a_cancelled_drain_of_a_directory_ends_its_moves(node, cli):
    node.settings |= {"log.dirs": f"{node.directory}/a,{node.directory}/b", "metadata.log.dir": node.directory / "metadata"}
    node.start()
    cli("config", "set", "broker", 1, "replica.alter.log.dirs.io.max.bytes.per.second=20000")
    fill(cli, "t", 1, 16)
    log, = node.directory.glob("[ab]/t-0")
    with cli.in_background(*DECOMMISSION, 1, "--directory", log.parent):
        wait_until(lambda: list(node.directory.glob("[ab]/t-0.*-future")), "a move")
    cli(*DECOMMISSION, 1, "--directory", log.parent, "--cancel")
    wait_until(lambda: not list(node.directory.glob("[ab]/t-0.*-future")), "the end of the move")
    assert list(node.directory.glob("[ab]/t-0")) == [log]
    assert len(cli("consume", "t", "--exit", "-f", "%o\\n").split()) == 16_000


def test_the_command_moves_the_replicas_itself_while_the_balancer_is_paused(cli, fourth):
    fill(cli, "t", 12, 3)
    assert "cairn.balancer.max.bytes.per.second" in refusal(cli, 4, "--throttle", "10MB")
    cli("config", "set", "broker", "default", "cairn.balancer.enable=false")
    await_report(cli, lambda report: report["mode"] == "paused", "the pause")
    assert "unregistered broker 4" in cli(*DECOMMISSION, 4, "--throttle", "10MB")
    for resource in (("topic", "t"), ("broker", 1), ("broker", 2), ("broker", 3)):
        wait_until(lambda resource=resource: "throttled" not in cli("config", "get", *resource), f"no throttle on {resource}")


@pytest.mark.cluster(size=3, start=False, **CONTROLLED)
def test_a_user_who_sees_only_some_topics_is_refused(cluster, cli):
    address, *_ = [add_authorizer(node, limited=PASSWORD) for node in cluster.nodes]
    cluster.start()
    fill(cli, "hidden", 3, 0.1, "--replicas", 1)
    cli("acl", "allow", "--principal", "User:limited", "--cluster", "--operation", "All")

    def as_user(user):
        file = write_properties(cluster.directory / f"{user}.properties", client_settings("SASL_PLAINTEXT", "PLAIN", user=user))
        return Cli(address, "--command-config", file)
    wait_until(lambda: "Describe permission on all topics" in refusal(as_user("limited"), 3, "--dry-run"), "the refusal")
    assert as_user(ADMIN).json(*DECOMMISSION, 3, "--dry-run")["moves"]


@pytest.mark.cluster(size=4, **CONTROLLED)
def test_a_removed_controller_that_the_others_still_list_is_no_problem(cluster, cli):
    cli("cluster", "decommission", 4)
    cluster.nodes[3].stop()
    cli("cluster", "health", "--wait", WAIT_SECONDS)
