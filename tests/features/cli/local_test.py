# SPDX-License-Identifier: Apache-2.0
"""`cairn local` and the commands that look at a cluster, on three real nodes: one is lost and comes back,
pid files lie, ports are taken. Every process started here is ended here. Each case needs the state that those
before it have left."""
import contextlib
import fcntl
import json
import os
import pathlib
import signal
import socket
import subprocess

import pytest

from cairn_process import CAIRN
from clusters import temporary_folder
from waiting import WAIT_SECONDS, wait_until
from wire import Client

pytestmark = pytest.mark.seconds(20)


class Local:
    """`cairn` on a local cluster in a directory of its own."""

    def __init__(self, directory):
        self.directory = pathlib.Path(directory) / "cluster"
        self.bootstrap = None
        self.running = set()  # the pids of the nodes that the test has not ended

    def command(self, *words):
        where = ["--directory", self.directory] if words[0] == "local" else ["-b", self.bootstrap]
        patience = ["--wait", WAIT_SECONDS] if words[:2] in (("local", "start"), ("local", "stop")) else []
        return [str(part) for part in (CAIRN, *words, *where, *patience)]

    def run(self, *words, code=0, stdin=None):
        """What it prints; its exit code must be this."""
        self.assert_no_node_died()
        done = subprocess.run(self.command(*words), text=True, capture_output=True, input=stdin, timeout=WAIT_SECONDS,
                              env={**os.environ, "KAFKA_NODE_ID": "77"})
        if words[:2] in (("local", "start"), ("local", "stop")):
            self.note_running()
        assert done.returncode == code, f"{words} ended with {done.returncode}:\n{done.stdout}\n{done.stderr}"
        return done.stdout if code == 0 else done.stdout + done.stderr

    def note_running(self):
        self.running = set(filter(None, self.pids().values())) if (self.directory / "cluster.json").exists() else set()

    def assert_no_node_died(self):
        """The nodes are not children of the test, so process_watch does not see them."""
        died = {pid for pid in self.running if not alive(pid)}
        self.running -= died
        assert not died, [log.read_text(errors="replace")[-2000:] for log in self.directory.glob("node-*/*.log")]

    def json(self, *words, code=0):
        done = self.run(*words, "--json", code=code)
        return json.loads(done.splitlines()[0])

    def start(self, *words):
        started = self.json("local", "start", *words)
        self.bootstrap = started["bootstrap"]
        return started

    def pids(self):
        done = subprocess.run(self.command("local", "status", "--json", "--timeout", "1"), text=True,
                              capture_output=True, timeout=WAIT_SECONDS)
        return {node["id"]: node["pid"] for node in json.loads(done.stdout)["nodes"]}


def alive(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


def await_on_every_broker(local, topic, accepts, what):
    """A command may read the metadata of any broker. `accepts` gets the sorted ISR of each partition."""
    def is_known(address):
        with contextlib.closing(Client(address)) as client, contextlib.suppress(AssertionError):
            return accepts([sorted(isr) for _, (_, isr) in sorted(client.partitions(topic).items())])
    wait_until(lambda: all(map(is_known, local.bootstrap.split(","))), f"{what} on every broker")


@pytest.fixture(scope="module")
def shared_local():
    with temporary_folder() as folder:
        local = Local(folder)
        try:
            yield local
        finally:
            if (local.directory / "cluster.json").exists():
                subprocess.run(local.command("local", "stop"), capture_output=True, timeout=WAIT_SECONDS)


@pytest.fixture
def local(shared_local):
    yield shared_local
    shared_local.assert_no_node_died()


def test_a_cluster_starts_serves_and_says_where(local):
    # The long session timeout keeps a stall of a few seconds from fencing a broker.
    started = local.start("--brokers", 3, "--port", 0, "--override", "broker.session.timeout.ms=90000")
    assert [node["state"] for node in started["nodes"]] == ["serves"] * 3, started
    local.run("topic", "create", "orders", "-p", 6, "-r", 3)
    local.run("produce", "orders", "-K", ":", stdin="".join(f"k{i}:{i}\n" for i in range(100)))
    shown = local.run("local", "status")
    assert "healthy" in shown and shown.count("running") == 3, shown
    assert local.json("local", "status")["health"]["healthy"]
    assert local.json("cluster", "health")["problems"] == []
    assert "nothing to start" in local.run("local", "start")


def test_the_quorum_is_described(local):
    quorum = local.json("cluster", "quorum")
    assert quorum["leader"] in (1, 2, 3) and [v["node"] for v in quorum["voters"]] == [1, 2, 3], quorum
    assert all(v["lag"] is not None and v["lag"] < 100 for v in quorum["voters"]), quorum
    assert "leader" in local.run("cluster", "quorum")


def test_another_size_or_port_is_refused(local):
    assert "contains a cluster of 3 brokers, not 5" in local.run("local", "start", "--brokers", 5, code=2)
    assert "ports" in local.run("local", "start", "--port", 19000, code=2)
    assert len(set(local.pids().values())) == 3


def test_a_node_with_an_unreadable_pid_file_does_not_count_as_stopped(local):
    file, aside = local.directory / "node-1/pid", local.directory / "node-1/aside"
    file.rename(aside)
    file.symlink_to(file)  # unreadable even for root
    done = subprocess.run(local.command("local", "stop", 1), text=True, capture_output=True, timeout=WAIT_SECONDS)
    aside.replace(file)
    assert done.returncode == 2 and "cannot read" in done.stderr, done


def test_what_a_lost_node_leaves_is_named(local):
    victim = local.json("topic", "describe", "orders")[0]["partitions"][0]["leader"]
    pid = local.pids()[victim]
    local.running.remove(pid)
    os.kill(pid, signal.SIGKILL)
    wait_until(lambda: not alive(pid), "the end of a killed node")
    assert "stopped" in local.run("local", "status", code=1)

    def named():
        problems = json.loads(local.run("cluster", "health", "--json", code=1).splitlines()[0])["problems"]
        kinds = {problem["kind"] for problem in problems}
        return problems if {"fenced_broker", "under_replicated"} <= kinds else None
    problems = wait_until(named, "the fencing of the killed node")
    lost = [p for p in problems if p["kind"] == "under_replicated" and p["topic"] == "orders"]
    assert len(lost) == 6 and all(p["missing"] == [victim] for p in lost), problems
    assert [p["node"] for p in problems if p["kind"] == "fenced_broker"] == [victim]
    text = local.run("cluster", "health", code=1)
    assert "NOT healthy" in text and f"broker {victim} is fenced" in text and "orders-5 is under-replicated" in text
    listed = local.json("topic", "describe", "--under-replicated")
    assert len([t for t in listed if t["topic"] == "orders"][0]["partitions"]) == 6, listed
    assert "no such partition" in local.run("topic", "describe", "--unavailable")
    assert "no such partition" in local.run("topic", "describe", "--under-min-isr", "orders")
    assert any(b["fenced"] and b["id"] == victim for b in local.json("cluster", "info")["brokers"])
    wait_until(lambda: "lagging_voter" in local.run("cluster", "health", "--json", code=1),
               "the naming of a voter that is gone")


def test_min_isr_not_reached_is_named(local):
    local.run("config", "set", "topic", "orders", "min.insync.replicas=3")

    def kinds():
        return {p["kind"] for p in local.json("cluster", "health", code=1)["problems"] if p.get("topic") == "orders"}
    wait_until(lambda: kinds() == {"under_min_isr"}, "under_min_isr as the only problem of the topic")
    wait_until(lambda: [len(t["partitions"]) for t in local.json("topic", "describe", "--under-min-isr")][:1] == [6],
               "the listing of six partitions under min ISR")
    local.run("config", "set", "topic", "orders", "--unset", "min.insync.replicas")


def test_it_comes_back_with_the_next_start(local):
    before = local.pids()
    lost = next(i for i, pid in before.items() if pid is None)
    assert f"started node {lost};" in local.run("local", "start")
    after = local.pids()
    assert {i: p for i, p in after.items() if before[i]} == {i: p for i, p in before.items() if p}, (before, after)
    assert "healthy" in local.run("cluster", "health", "--wait", WAIT_SECONDS)
    assert sorted(map(int, local.run("consume", "orders", "--exit").split())) == list(range(100))


def test_moves_and_elections(local):
    local.run("topic", "create", "moved", "-p", 3, "-r", 2)
    await_on_every_broker(local, "moved", bool, "the topic")
    plan = local.run("cluster", "reassign", "--topic", "moved", "--brokers", "1,2", "--dry-run", "--json")
    (local.directory / "plan.json").write_text(plan)
    local.run("cluster", "reassign", "--topic", "moved", "--brokers", "1,2", "--wait")
    await_on_every_broker(local, "moved", lambda isrs: isrs == [[1, 2]] * 3, "the end of the moves")
    assert all(set(p["replicas"]) == {1, 2} for p in local.json("topic", "describe", "moved")[0]["partitions"])
    assert "nothing to reassign" in local.run("cluster", "reassign", "--file", local.directory / "plan.json")
    local.run("cluster", "reassign", "--topic", "moved", "--partition", 1, "--replicas", "3,1", "--wait")
    await_on_every_broker(local, "moved", lambda isrs: isrs[1] == [1, 3], "the end of the move")
    assert local.json("topic", "describe", "moved")[0]["partitions"][1]["replicas"] == [3, 1]
    assert "no reassignment is in progress" in local.run("cluster", "reassign", "--list")
    assert "nothing to cancel" in local.run("cluster", "reassign", "--cancel")
    local.run("cluster", "reassign", "--topic", "moved", "--partition", 0, "--replicas", "9", code=1)
    local.run("cluster", "health", "--wait", WAIT_SECONDS)
    local.run("cluster", "elect", "preferred", "--all")
    wait_until(lambda: all(p["leader"] == p["replicas"][0] for t in local.json("topic", "describe", "orders", "moved")
                           for p in t["partitions"]), "the change to the preferred leaders")
    assert "no election is needed" in local.run("cluster", "elect", "preferred", "--topic", "orders", "--partition", 0)
    assert "no election is needed" in local.run("cluster", "elect", "unclean", "--topic", "orders")
    assert "UNKNOWN_TOPIC" in local.run("cluster", "elect", "preferred", "--topic", "nowhere", code=1)


def test_it_stops_and_keeps_its_data(local):
    pids = local.pids()
    stopped = local.run("local", "stop")
    assert stopped.count("stopped node") == 3, stopped
    assert not any(alive(pid) for pid in pids.values()), pids
    again = local.run("local", "stop")
    assert again.count("was not running") == 3, again
    shown = local.run("local", "status", code=1)
    assert shown.count("stopped") == 3, shown


def test_a_pid_file_that_lies_is_not_believed(local):
    bystander = subprocess.Popen(["sleep", "infinity"])
    try:
        (local.directory / "node-1/pid").write_text(f"{bystander.pid}\n")
        (local.directory / "node-2/pid").write_text("no number\n")
        (local.directory / "node-3/pid").write_text("999999999\n")
        assert local.run("local", "status", code=1).count("stopped") == 3
        assert local.run("local", "stop").count("was not running") == 3
        (local.directory / "node-1/pid").write_text(f"{bystander.pid}\n")
        local.start()
        assert bystander.pid not in local.pids().values()
        assert sorted(map(int, local.run("consume", "orders", "--exit").split())) == list(range(100))
        local.run("local", "stop")
        assert bystander.poll() is None, "a process that was none of ours was ended"
    finally:
        bystander.kill()
        bystander.wait()


def test_a_port_in_use_is_named_and_nothing_stays(local):
    address = local.json("local", "status", code=1)["nodes"][1]["controller"]
    with socket.socket() as taken:
        taken.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        taken.bind(("127.0.0.1", int(address.split(":")[1])))
        taken.listen()
        said = local.run("local", "start", code=1)
    assert f"port {address.split(':')[1]}, which node 2 needs, is in use" in said, said
    assert not any(local.pids().values())


def test_a_node_that_cannot_start_is_quoted_and_the_others_end(local):
    config = local.directory / "node-2/cairn.yaml"
    good = config.read_text()
    config.write_text(good + "no.such.key: 1\n")
    said = local.run("local", "start", code=1)
    assert "node 2 exited before it was ready" in said and "no.such.key" in said, said
    assert not any(local.pids().values())
    config.write_text(good + "another.key: 1\n")
    said = local.run("local", "start", code=1)
    assert "another.key" in said and "no.such.key" not in said, said
    config.write_text(good)


def test_two_starts_at_once_are_one(local):
    both = [subprocess.Popen(local.command("local", "start"), text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
            for _ in range(2)]
    said = [process.communicate(timeout=WAIT_SECONDS) for process in both]
    assert 0 in [process.returncode for process in both], said
    for process, (_, errors) in zip(both, said):
        assert process.returncode == 0 or "locked by another `cairn local` command" in errors, errors
    assert len(set(local.pids().values())) == 3
    local.note_running()
    local.run("local", "stop")


def test_a_start_that_waits_for_the_lock_keeps_what_the_holder_has_stored(local):
    description = local.directory / "cluster.json"
    with open(local.directory / "lock", "w") as lock:
        fcntl.lockf(lock, fcntl.LOCK_EX)
        waiting = subprocess.Popen(local.command("local", "start"), stdout=subprocess.DEVNULL)
        with pytest.raises(subprocess.TimeoutExpired):
            waiting.wait(1)
        stored = json.loads(description.read_text()) | {"overrides": ["num.partitions=7"]}
        description.write_text(json.dumps(stored))
    assert waiting.wait(WAIT_SECONDS) == 0
    local.note_running()
    local.run("local", "stop")
    assert json.loads(description.read_text()) == stored


def test_what_holds_no_cluster_is_left_alone(folder):
    local = Local(folder)
    local.directory.mkdir()
    (local.directory / "file").write_text("x")
    assert "does not contain a `cairn local` cluster" in local.run("local", "start", "--port", 0, code=2)
    assert "contains no local cluster" in local.run("local", "stop", code=1)
    assert os.listdir(local.directory) == ["file"]


def test_a_tiered_cluster_uploads_to_a_folder_of_its_own(folder):
    local = Local(folder)
    try:
        local.start("--brokers", 1, "--port", 0, "--tiered")
        local.run("topic", "create", "t", "-c", "remote.storage.enable=true", "-c", "segment.bytes=1048576")
        local.run("produce", "t", stdin=("x" * 999 + "\n") * 3000)
        wait_until(lambda: any(local.directory.rglob("*.rsm-manifest")), "an upload")
    finally:
        subprocess.run(local.command("local", "stop"), capture_output=True, timeout=WAIT_SECONDS, check=False)
