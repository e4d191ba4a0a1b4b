# SPDX-License-Identifier: Apache-2.0
"""Upgrades from the programs of each release, which `scripts/fetch-clients --releases` builds: of one node after a clean stop and
after SIGKILL, of three nodes under load, and of a secured cluster. The release's `cairn` and its examples keep working.
stored_data_test.py covers the log directories without those programs."""
import collections
import contextlib
import os
import pathlib
import signal
import subprocess

import pytest

from cairn_process import BUILD, CAIRN, CAIRND, ROOT, Cairn, run
from cmake_projects import build_against
from command_line import Cli
from left_open import Producer
from protection import cairn_as, write_properties
from released import (
    BACKED_UP,
    RELEASES,
    SECURED,
    assert_contained,
    assert_continues,
    fill,
    lines,
    outputs_of,
    programs_of,
    read,
    sources_of,
)
from waiting import WAIT_SECONDS, eventually, wait_for_records, wait_until

pytestmark = [pytest.mark.long, pytest.mark.seconds(300), pytest.mark.cluster(start=False)]
RECORDS = 3000


def start_release(cluster, commit):
    """Returns the release's `cairn`."""
    cairnd, cairn = programs_of(commit)
    for node in cluster.nodes:
        node.program = cairnd
    return Cli(cluster.start().bootstrap, program=cairn)


def upgrade(node, stop):
    stop(node)
    node.program = CAIRND
    node.start()


@pytest.mark.parametrize("stop", [Cairn.stop, Cairn.kill], ids=["clean", "killed"])
@pytest.mark.parametrize("commit", RELEASES)
def test_directories_open_whole(cluster, node, cli, commit, stop):
    old = start_release(cluster, commit)
    fill(old, RECORDS)
    before, records = outputs_of(old), read(old, RECORDS)
    upgrade(node, stop)
    assert read(cli, RECORDS) == records
    for command in (cli, old):
        assert_contained(before, outputs_of(command))
    assert_continues(node, cli, RECORDS)


@pytest.mark.parametrize("commit", SECURED)
def test_transactions_open_whole(cluster, node, cli, commit):
    old = start_release(cluster, commit)
    old("topic", "create", "t")
    old("produce", "t", "--transactional-id", "done", stdin="committed\n")
    Producer(node.bootstrap).leave_open("open", "t")
    upgrade(node, Cairn.kill)
    cli("produce", "t", "--transactional-id", "open", stdin="after\n")  # aborts the open transaction
    wait_for_records(lambda: cli("consume", "t", "--exit", "--isolation", "committed").split() == ["committed", "after"],
                     "the read of only the committed records")


@pytest.mark.parametrize("commit", BACKED_UP)
def test_a_node_still_owns_its_remote_store(cluster, node, cli, commit):
    """An archive cannot show this, because unpacked files count as a copy of the cluster."""
    store = node.directory / "store"
    store.mkdir()
    node.settings["cairn.remote.storage.url"] = f"file://{store}"
    start_release(cluster, commit)("topic", "create", "tiered", "-c", "remote.storage.enable=true")
    wait_until(lambda: any(not file.suffix for file in store.glob("cairn-owner-*")), "the owner mark")
    upgrade(node, Cairn.kill)
    assert eventually(lambda: cli.json("tiering", "claim", "--dry-run"))["result"] == "unchanged"


@pytest.mark.cluster(size=3)
@pytest.mark.parametrize("commit", RELEASES)
def test_three_nodes_are_replaced_under_load(cluster, cli, commit):
    old = start_release(cluster, commit)
    old("topic", "create", "load", "--partitions", 6, "--replicas", 3)
    source, consumed = cluster.directory / "input", cluster.directory / "consumed"
    source.write_text(lines(400 * 600))
    with contextlib.ExitStack() as stack:
        def start(command, **streams):
            process = stack.enter_context(subprocess.Popen(command, text=True, **streams))
            stack.callback(process.kill)
            return process
        feeder = start(["cat", source], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        producer = start(old.command("produce", "load", "-K", "\\t", "--rate", 400, "--timeout", 60), stdin=feeder.stdout,
                         stderr=subprocess.PIPE)
        reader = start(old.command("consume", "load", "-g", "load"), stdout=stack.enter_context(open(consumed, "w")),
                       stderr=subprocess.DEVNULL)
        wait_for_records(lambda: len(cli("consume", "load", "--exit").splitlines()) > 400, "the first records")
        for node in cluster.nodes:
            upgrade(node, Cairn.stop)
            cli("cluster", "health", "--wait", WAIT_SECONDS)
        producer.send_signal(signal.SIGINT)  # it delivers the lines that it has read
        errors = producer.communicate(timeout=300)[1]
        reader.send_signal(signal.SIGINT)
        reader.wait(WAIT_SECONDS)
    stored = cli("consume", "load", "--exit", "-f", "%k\t%s\n").splitlines()
    numbers = [int(line.rsplit(" ", 1)[1]) for line in stored]
    assert len(numbers) > 400 and sorted(numbers) == list(range(len(numbers))), f"{len(numbers)} records; {errors}"
    of_key = collections.defaultdict(list)
    for line in stored:
        key, value = line.split("\t")
        of_key[key].append(int(value.rsplit(" ", 1)[1]))
    assert all(numbers == sorted(numbers) for numbers in of_key.values()), "records of a key changed their order"
    assert set(consumed.read_text().splitlines()) <= {line.split("\t")[1] for line in stored}


@pytest.mark.cluster(size=3)
def test_the_last_release_returns_node_by_node(cluster, cli):
    """The procedure of docs/PRODUCTION.md."""
    cairnd, _ = programs_of(RELEASES[-1])
    old = start_release(cluster, RELEASES[-1])
    old("topic", "create", "t", "--partitions", 6, "--replicas", 3)
    written = 0
    for program in (CAIRND, cairnd):
        for node in cluster.nodes:
            node.stop()
            node.program = program
            node.start()
            cli("cluster", "health", "--wait", WAIT_SECONDS)
            cli("produce", "t", "-K", "\t", stdin=lines(100))
            written += 100
            assert len(cli("consume", "t", "--group", "g", "--exit").splitlines()) == 100
    assert len(old("consume", "t", "--exit").splitlines()) == written


def abort_and_commit(node, cli, topic, keys):
    """For each key, an aborted value and then a committed one, which is the key itself."""
    producer = Producer(node.bootstrap)
    for key in keys:
        owner = producer.own("writer")
        producer.add("writer", owner, topic, 0)
        producer.write("writer", owner, topic, 0, [b"aborted"], keys=[key.encode()])
        cli("produce", topic, "--transactional-id", "writer", "-k", key, stdin=f"{key}\n")


def test_what_the_last_release_deletes_after_a_rollback_is_no_loss(cluster, node, cli):
    """The release does not update today's lists of segments and of transaction indexes, so they are outdated at the next upgrade."""
    def committed(topic):
        return cli("consume", topic, "--exit", "--isolation", "committed").split()

    def segments(topic):
        return sorted((node.directory / f"data/{topic}-0").glob("*.log"))

    node.settings |= {"log.cleaner.backoff.ms": 100, "log.retention.check.interval.ms": 100, "log.initial.task.delay.ms": 100}
    cluster.start()
    small = ("-c", "segment.index.bytes=24", "-c", "index.interval.bytes=1")
    cli("topic", "create", "compacted", "-c", "cleanup.policy=compact", "-c", "min.compaction.lag.ms=3600000", *small)
    cli("topic", "create", "trimmed", *small)
    keys = [f"key-{number:02}" for number in range(12)]
    for topic in ("compacted", "trimmed"):
        abort_and_commit(node, cli, topic, keys[:8])
    node.stop()
    before = {topic: segments(topic) for topic in ("compacted", "trimmed")}
    assert all((files[0].parent / "cairn-txnindex-sums").exists() for files in before.values())

    old = start_release(cluster, RELEASES[-1])
    for topic in ("compacted", "trimmed"):
        abort_and_commit(node, old, topic, keys[8:])
    old("config", "set", "topic", "compacted", "min.compaction.lag.ms=0", "segment.index.bytes=1048576")
    old("topic", "trim", "trimmed", "--before", 16, "--yes")  # each key takes four offsets
    wait_until(lambda: not before["compacted"][1].exists(), "a merge of the first segments")
    wait_until(lambda: not before["trimmed"][0].exists(), "the deletion of the first segment")

    for stop in (Cairn.stop, Cairn.kill):
        upgrade(node, stop)
        assert (committed("compacted"), committed("trimmed")) == (keys, keys[4:])
        assert " error " not in node.log_tail(10_000)
        assert not [file for file in (node.directory / "data").glob("*/*") if file.suffix in (".loss", ".missing")]
    node.stop()
    cli("log", "verify", node.directory / "data")


def running_nodes(folder):
    return [file for file in folder.glob("*/pid") if pathlib.Path(f"/proc/{int(file.read_text())}/exe").exists()]


def stop_node(pid):
    os.kill(pid, signal.SIGTERM)
    wait_until(lambda: not pathlib.Path(f"/proc/{pid}/exe").exists(), "the exit of a node")


@pytest.mark.parametrize("commit", SECURED)
def test_a_secured_cluster_is_upgraded_node_by_node(folder, commit):
    """Its users, ACLs, quotas and tokens keep working, and its nodes get their own login at the next full restart."""
    old = programs_of(commit)[1]
    folder /= "local"
    where, admin = ("--directory", folder), folder / "client.properties"
    try:
        run(old, "local", "start", "--secure", "--port", 0, *where)
        run(old, "local", "stop", *where)
        for file in folder.glob("*/cairn.yaml"):
            file.write_text(file.read_text() + "delegation.token.secret.key: key\n")
        run(old, "local", "start", *where)
        settings = dict(line.split("=", 1) for line in admin.read_text().splitlines() if "=" in line)
        bootstrap = settings["bootstrap.servers"]

        def call(program, *words, stdin=None):
            return run(program, "--command-config", admin, "-b", bootstrap, *words, stdin=stdin)
        call(old, "topic", "create", "t")
        call(old, "user", "set", "alice", stdin="wonder\n")
        call(old, "acl", "allow", "--principal", "alice", "--operation", "Write", "--topic", "t")
        call(old, "quota", "set", "--user", "alice", "producer_byte_rate=123456789")
        token = dict(line.split("=", 1) for line in call(old, "token", "create").splitlines() if line.startswith("sasl."))
        login = settings["sasl.jaas.config"].split("username")[0] + 'username="alice" password="wonder";'
        clients = [write_properties(folder / "alice", settings | {"sasl.jaas.config": login}),
                   write_properties(folder / "token", settings | token)]
        for stopped in ("1", "2", "3", None):
            assert len(running_nodes(folder)) == 3, "a node has exited"
            if stopped:
                stop_node(int(next(folder.glob(f"*{stopped}/pid")).read_text()))
            else:
                run(CAIRN, "local", "stop", *where)
            run(CAIRN, "local", "start", *where)
            for client in clients:
                result = cairn_as(client, bootstrap, "produce", "t", stdin="one\n")
                assert result[0] == 0, (stopped, client, result)
        assert len(call(CAIRN, "consume", "t", "--exit").split()) == 8
        assert "123456789" in call(CAIRN, "quota", "list", "--json") and "cairn-node" in call(CAIRN, "user", "list")
        assert len(running_nodes(folder)) == 3, "a node has exited"
    finally:
        run(CAIRN, "local", "stop", *where, check=False)


@pytest.mark.parametrize("commit", RELEASES)
def test_examples_are_built_with_todays_library(folder, commit):
    def files_of(examples):
        return {(file.name, file.read_bytes()) for file in examples.glob("*.cpp")}
    examples = sources_of(commit) / "examples"
    if files_of(examples) <= files_of(ROOT / "examples"):
        return  # library_test.py builds the same text
    run("cmake", "--install", BUILD, "--prefix", folder / "installed")
    build_against(folder / "installed", examples, folder / "build")
