# SPDX-License-Identifier: Apache-2.0
"""Writes the files in stored/ with the programs of a release. Run it once for each release:

    echo COMMIT >> tests/features/releases/releases.txt
    scripts/fetch-clients --releases
    scripts/build test cairn_fault_shim
    CAIRN_BUILD=build/test scripts/pytest tests/features/releases/store_release.py

It runs only if it is named, and never replaces an archive: released data does not change.
"""
import concurrent.futures
import json
import os
import pathlib
import shutil
import socket
import struct
import tempfile

import pytest

from archives import pack
from clusters import temporary_cluster
from command_line import Cli
from fault_shim import SHIM, FaultyDisk, preloaded
from interfaces import file_of, interfaces_of
from left_open import Producer
from log_files import batches_of
from released import (
    BACKED_UP,
    CODECS,
    COMMANDS,
    JOURNALED,
    RELEASES,
    SECURED,
    TIERED,
    fill,
    lines,
    outputs_of,
    programs_of,
    read,
    read_topic,
    sources_of,
)
from resizing import await_copies, await_rest, set_rate
from share_streams_wire import ACCEPT, REJECT, RELEASE
from stored_backup import UNFINISHED_RESTORE, WITHOUT_CLEANER, contents_of, heartbeats_of, restore_into
from stored_data import (
    MOVED_PARTITIONS,
    PASSWORD,
    RECORDS,
    STOPS,
    USER,
    archive_of,
    configure,
    describe_groups,
    form_pair,
    journaled_partitions,
    newer_groups,
    overlapping_records,
    portable,
    read_tiered,
    tiers_of,
)
from transaction_wire import Owner
from waiting import wait_for_records, wait_until
from wire import DELETE_RECORDS, Client, array, record_batch, string

LARGEST_INT = (1 << 31) - 1
SETTINGS = {
    "process.roles": "broker,controller", "node.id": 1, "controller.listener.names": "CONTROLLER",
    "listeners": "PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller_port}",
    "controller.quorum.voters": "1@127.0.0.1:{controller_port}", "log.dirs": "{directory}/data", "cairn.data.shards": 3,
    "offsets.topic.replication.factor": 1, "group.initial.rebalance.delay.ms": 0,
    # No record and no offset expires with the date.
    "log.retention.ms": -1, "offsets.retention.minutes": LARGEST_INT}
SECURED_SETTINGS = {
    "listeners": SETTINGS["listeners"] + ",SASL_PLAINTEXT://127.0.0.1:{sasl_port}",
    "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
    "sasl.enabled.mechanisms": "SCRAM-SHA-512",
    "listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS",
    # Only the stored state of the coordinator may end the open transaction, and no transactional ID expires during a test.
    "cairn.hanging.transactions.end": "false", "transaction.remove.expired.transaction.cleanup.interval.ms": LARGEST_INT}
JOURNALED_SETTINGS = {
    "log.flush.offset.checkpoint.interval.ms": LARGEST_INT,  # a checkpoint would release the journal
    "group.streams.initial.rebalance.delay.ms": 0,
    # The members send no heartbeats. Their sessions begin again when the node starts.
    **{f"group.{kind}.{key}.timeout.ms": 600_000 for kind in ("consumer", "share", "streams") for key in ("session", "max.session")}}

TIERED_SETTINGS = {
    "cairn.remote.storage.url": "file://{directory}/store", "rlmm.config.remote.log.metadata.topic.num.partitions": 2,
    "remote.log.manager.task.interval.ms": 200, "log.retention.check.interval.ms": 200, "log.initial.task.delay.ms": 100,
    "log.segment.delete.delay.ms": 100}
BACKUP_SETTINGS = {"offsets.topic.num.partitions": 2, "transaction.state.log.num.partitions": 2,
                   "share.coordinator.state.topic.num.partitions": 2, "log.cleaner.backoff.ms": 100, "log.initial.task.delay.ms": 100}


@pytest.fixture
def alias(node):
    """A link to the node's directory. Owner marks and a backup's heartbeat store a URL, and an archive must not name a test's folder."""
    with tempfile.TemporaryDirectory(prefix="cairn-release-", dir="/tmp") as folder:
        link = pathlib.Path(folder, "node")
        link.symlink_to(node.directory)
        yield link


def system_port():
    """A port that free_port() never returns, so that no test runs at an address in the owner mark."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


def add_claims_and_stray(node, cli):
    """A copy of the node claims the store, and the original claims it back. Leaves the node stopped."""
    data, original = node.directory / "data", node.directory / "original"
    cli("topic", "create", "orphan", "-c", "remote.storage.enable=true")
    cli("produce", "orphan", stdin=lines(3))
    wait_until((data / "cairn-store-owner").exists, "the first start as the owner")
    node.stop()
    shutil.copytree(data.rename(original), data)
    for is_copy in (True, False):
        node.start()
        assert cli.json("tiering", "claim")["result"] == "claimed"
        if is_copy:
            node.stop()
            shutil.rmtree(data)
            original.rename(data)
    cli("tiering", "rebuild")
    node.stop()
    (data / "orphan-0/partition.metadata").write_text("version: 0\ntopic_id: c3RyYXktc3RyYXktc3RyYQ\n")


def add_security(cli):
    cli("topic", "create", "allowed")
    cli("user", "set", USER, stdin=PASSWORD + "\n")
    cli("acl", "allow", "--principal", USER, "--operation", "Write", "--topic", "allowed")
    cli("quota", "set", "--user", USER, "producer_byte_rate=654321")  # 5b542d8 prints only six digits


def add_transactions(node, cli):
    """A committed, an aborted and an open transaction. Returns the producer ID of the open one."""
    cli("topic", "create", "transactions")
    cli("produce", "transactions", "--transactional-id", "done", stdin="committed\n")
    owner = Owner(node.bootstrap, "aborted")
    assert owner.write("transactions", b"aborted")[0] == 0 and owner.end(False) == 0
    return Producer(node.bootstrap).leave_open("open", "transactions", timeout_ms=900_000)[0]


def add_groups(node, cli):
    """A consumer group within a rebalance, a share group with records in each state, and a stable streams group."""
    for topic in ("jobs", "streams-changelog"):
        cli("topic", "create", topic, "--partitions", 2)
    cli("produce", "jobs", "--partition", 0, stdin="".join(f"{number}\n" for number in range(6)))
    cli("group", "reset", "share", "--share", "--topic", "jobs", "--to", "beginning")
    consumer, share, streams = groups = newer_groups(node)
    epoch = wait_until(lambda: consumer.full("a", 0, timeout=3_600_000).get("epoch"), "the coordinator")
    assert consumer.commit("a", epoch, 0) == 0 and consumer.full("b", 0, instance="i", rack="r")["error"] == 0
    wait_until(lambda: len(consumer.heartbeat("a", epoch)["assigned"] or ()) == 1, "the revocation")
    assert share.share_heartbeat("a", 0, ["jobs"])[0] == 0
    assert share.share_fetch("a", 0, wait=30_000) == (0, [(0, 0, 0, [(0, 5, 1)])])
    assert share.share_acknowledge("a", 1, [(0, 5, [ACCEPT, RELEASE, REJECT, ACCEPT, RELEASE, RELEASE])]) == (0, [0])
    epoch = streams.streams_heartbeat("a", 0, [], [("0", ["jobs"], [], [("streams-changelog", 0, 0, [])], [], [], [])], process="p")[1]
    assert streams.streams_heartbeat("a", epoch, [0, 1])[0] == 0 and streams.commit("a", epoch, 0) == 0
    return describe_groups(*groups)


def add_tiered_records(node, cli):
    """Remote segments with a committed and an aborted transaction. DeleteRecords has removed one segment and part of the next."""
    cli("topic", "create", "tiered", "-c", "remote.storage.enable=true", "-c", "local.retention.bytes=1",
        "-c", "segment.index.bytes=60", "-c", "index.interval.bytes=1")
    client = Client(node.bootstrap)

    def append(batches):
        for number in range(batches):
            assert client.produce("tiered", 0, record_batch([b"tiered %d %d" % (number, index) for index in range(5)]))[0] == 0
    wait_until(lambda: client.latest_offset("tiered") == 0, "the leader")
    append(12)
    cli("produce", "tiered", "--transactional-id", "tiered", "-z", "zstd", stdin=lines(20))
    owner = Owner(node.bootstrap, "tiered")
    assert owner.write("tiered", b"aborted")[0] == 0 and owner.end(False) == 0
    append(12)
    last_segment = wait_until(lambda: len(files := list(node.directory.glob("data/tiered-0/*.log"))) == 1 and files, "the uploads")[0]
    assert int(last_segment.stem) > 100
    uploaded = tiers_of(cli)["remote_segments"]
    client.call(DELETE_RECORDS, 1, array([string("tiered") + array([struct.pack(">iq", 0, 32)])]) + struct.pack(">i", 5000))
    wait_until(lambda: len(list(node.directory.glob("store/*/*/*.log"))) == tiers_of(cli)["remote_segments"] < uploaded, "a deletion")
    return read_tiered(cli)


def add_journaled_records(node, partitions, with_overlap):
    """Appends until the last ten batches of each partition are in a journal. Returns the sizes of the segments before those."""
    clients, rounds = [Client(node.bootstrap) for _ in partitions], []

    def produce(partition, value):
        return clients[partition].produce("journaled", partition, record_batch([value]))[0]

    def append():
        rounds.append([b"journaled %d %04d" % (partition, len(rounds)) for partition in partitions])
        with concurrent.futures.ThreadPoolExecutor(len(partitions)) as pool:
            assert not any(pool.map(produce, partitions, rounds[-1]))
        if with_overlap and not any(value in record for record in overlapping_records(node) for value in rounds[-1]):
            return False
        journals = b"".join(file.read_bytes() for file in node.directory.glob("data/cairn-journal-*"))
        return len(rounds) > 10 and all(value in journals for values in rounds[-10:] for value in values)
    wait_until(lambda: clients[0].latest_offset("journaled") == 0, "the leader")
    wait_for_records(append, "appends to the journal")
    return [sum(map(len, list(batches_of(node.directory / f"data/journaled-{partition}").values())[:-10])) for partition in partitions]


@pytest.mark.cluster(start=False)
@pytest.mark.parametrize("stop", STOPS)
@pytest.mark.parametrize("commit", RELEASES)
def test_store_release(node, alias, monkeypatch, commit, stop):
    if archive_of(commit, stop).exists():
        pytest.skip("already stored")
    node.program, cairn = programs_of(commit)
    settings = SETTINGS | (SECURED_SETTINGS if commit in SECURED else {}) | (JOURNALED_SETTINGS if commit in JOURNALED else {})
    if commit in TIERED:
        settings |= TIERED_SETTINGS
        (node.directory / "store").mkdir()
    disk = FaultyDisk(SHIM, node.directory)
    disk.set(journal=0)
    node.port = system_port()
    configure(node, settings, directory=alias, sasl_port=system_port())
    node.settings["log.dirs"] = disk.root
    node.start()
    cli, commands = Cli(node.bootstrap, program=cairn), COMMANDS
    if commit in BACKED_UP:
        add_claims_and_stray(node, cli)
        node.start(environment=preloaded(disk))
        cli("topic", "delete", "orphan")
    fill(cli, RECORDS)
    expected = {"settings": settings, "records": read(cli, RECORDS)}
    if commit in BACKED_UP:
        monkeypatch.setenv("XDG_CONFIG_HOME", str(node.directory / "config"))
        cli("topic", "protect", "rolled", "plain-*")
        cli("-X", "client.id=stored", "profile", "set", "stored")
        cli("profile", "use", "stored")
        commands += ("config get broker default", "profile list", "profile describe stored")
    if commit in SECURED:
        add_security(cli)
        expected["open_producer"] = add_transactions(node, cli)
        commands += ("user list", "acl list", "quota list", "transaction describe done")
    if commit in JOURNALED:
        expected["groups"] = add_groups(node, cli)
        cli("topic", "create", "journaled", "--partitions", len(journaled_partitions(commit)))
    if commit in TIERED:
        expected["tiered"] = add_tiered_records(node, cli)
        commands += ("topic describe tiered",)
    wait_until(lambda: "cleaned: partition=compacted" in node.log.read_text(), "a compaction")
    expected["outputs"] = portable(node, outputs_of(cli, commands))
    if commit in JOURNALED:
        with_overlap = commit in BACKED_UP and stop == "killed"
        disk.set(sync_delay_us=20_000 * with_overlap)  # writes overlap only on a slow volume
        flushed_sizes = add_journaled_records(node, journaled_partitions(commit), with_overlap)
        expected["journaled"] = read_topic(cli, "journaled")
    node.stop() if stop == "clean" else node.kill()
    if stop == "killed" and commit in JOURNALED:
        # SIGKILL keeps the page cache. A power loss would drop these batches, which only the journal has flushed.
        for partition, size in enumerate(flushed_sizes):
            os.truncate(node.directory / f"data/journaled-{partition}/{0:020}.log", size)
        verified = cli.attempt("log", "verify", node.directory / "data").stdout
        missing = f"the journal has {10 * len(flushed_sizes)} batches that are missing"
        assert missing in verified, f"a checkpoint intervened; run this again:\n{verified}"
    (node.directory / "expected.json").write_text(json.dumps(expected, indent=1))
    pack(archive_of(commit, stop), node.directory, "expected.json", "data", *["store"] * (commit in TIERED),
         *["config"] * (commit in BACKED_UP))


@pytest.mark.cluster(size=2, start=False)
@pytest.mark.parametrize("commit", TIERED)
def test_store_balancing(cluster, commit):
    """Both nodes are killed while the balancer drains broker 2."""
    if archive_of(commit, "balancing").exists():
        pytest.skip("already stored")
    form_pair(cluster)
    for node in cluster.nodes:
        node.program, cairn = programs_of(commit)
    cli = Cli(cluster.start().bootstrap, program=cairn)
    await_rest(cli)
    cli("topic", "create", "moved", *["--assign", "2"] * MOVED_PARTITIONS)
    for partition in range(MOVED_PARTITIONS):
        cli("produce", "moved", "--partition", partition, "-z", "none", stdin="".join(f"{number:.<4000}\n" for number in range(500)))
    records = [line.rstrip(".") for line in read_topic(cli, "moved")]
    set_rate(cli, 1000)
    cli("config", "set", "broker", "default", "cairn.balancer.drain=2")
    await_copies(cli)
    expected = {"records": records, "report": cli.json("cluster", "balance")}
    cluster.kill()
    (cluster.directory / "expected.json").write_text(json.dumps(expected, indent=1).replace(str(cluster.directory), "DIRECTORY"))
    pack(archive_of(commit, "balancing"), cluster.directory, "expected.json", "1/data", "2/data")


def back_up(cli, url, code=0):
    """The number of the new point."""
    return json.loads(cli("backup", "run", url, "--once", "--json", code=code).splitlines()[-1])["point"]


def begin_chain(cli, url):
    """Writes points with new records until one is a base."""
    def is_base():
        cli("produce", "orders", "-K", "\\t", stdin=lines(4))
        point = back_up(cli, url)
        return cli.json("backup", "prune", url, "--keep", "0s", "--dry-run")["oldest"]["point"] == point
    wait_until(is_base, "a base point")


def add_settings_and_groups(cli):
    add_security(cli)
    cli("acl", "deny", "--principal", USER, "--operation", "Read", "--group", "billing")
    cli("config", "set", "broker", "default", "message.max.bytes=500000")
    cli("group", "reset", "billing", "--topic", "orders", "--to", 12)
    cli("group", "reset", "workers", "--share", "--topic", "orders", "--to", 11)
    cli("config", "set", "group", "workers", "share.auto.offset.reset=earliest")


def add_compacted_records(cli):
    def is_compacted():
        cli("produce", "table", "-K", ":", stdin="a:1\nb:1\na:2\n")
        return int(cli("consume", "table", "-c", 1, "-f", "%o")) > 4
    cli("topic", "create", "table", "-c", "cleanup.policy=compact", "-c", "min.cleanable.dirty.ratio=0.01", "-c", "segment.ms=50")
    wait_until(is_compacted, "a compaction")
    cli("produce", "table", "-Z", "-k", "b", stdin="\n")


def interrupt_restore(cli, url):
    """A corrupt pack stops the restore after it has created its topic."""
    last = max(url.glob("*/packs/[0-9]*"))
    intact = last.read_bytes()
    last.write_bytes(intact[:-1] + bytes([intact[-1] ^ 1]))
    cli("restore", url, *UNFINISHED_RESTORE, code=1)
    last.write_bytes(intact)
    assert "cairn.import" in cli("config", "get", "topic", "unfinished")


@pytest.mark.cluster(start=False)
@pytest.mark.parametrize("commit", BACKED_UP)
def test_store_backup(node, alias, commit):
    if archive_of(commit, "backup").exists():
        pytest.skip("already stored")
    cairnd, cairn = programs_of(commit)
    node.program, settings = cairnd, SETTINGS | SECURED_SETTINGS | BACKUP_SETTINGS
    configure(node, settings)
    node.start()
    cli, url = Cli(node.bootstrap, program=cairn), alias / "backup"
    cli("topic", "create", "orders", "--partitions", 2, "-c", "max.message.bytes=5000")
    for codec in CODECS * 2:  # each codec outlasts the trim
        cli("produce", "orders", "-K", "\\t", "-H", f"codec={codec}", "-z", codec, stdin=lines(10))
    back_up(cli, url)
    cli("topic", "trim", "orders", "--before", 9)
    add_settings_and_groups(cli)
    add_compacted_records(cli)
    cli("topic", "create", "payments", "deleted")
    cli("produce", "payments", "--transactional-id", "done", stdin="committed\n")
    aborted, late = (Owner(node.bootstrap, name, timeout_ms=900_000) for name in ("aborted", "late"))
    assert aborted.write("payments", b"aborted")[0] == 0 and aborted.end(False) == 0
    begin_chain(cli, url)
    assert cli.json("backup", "prune", url, "--keep", "0s", "--erase")["rewritten_packs"] > 0

    assert late.write("payments", b"late")[0] == 0 and late.commit_offset("billing", "payments", 1) == 0
    cli("produce", "payments", stdin="plain\n")
    older = back_up(cli, url)
    assert late.end(True) == 0
    cli("topic", "delete", "deleted")
    cli("topic", "alter", "orders", "--partitions", 3, "-c", "max.message.bytes=6000")
    cli("topic", "trim", "orders", "--partition", 0, "--before", 10)
    cli("group", "reset", "billing", "--topic", "orders:0,1", "--to", 15)
    cli("quota", "set", "--user", USER, "request_percentage=1234.5")
    cli("produce", "allowed", stdin="lost\nkept\n")
    cli("topic", "trim", "allowed", "--before", 1)
    back_up(cli, url, code=3)  # it records the loss
    begin_chain(cli, url)
    cli("produce", "payments", stdin="last\n")
    newest = back_up(cli, url)
    interrupt_restore(cli, url)

    expected = {"settings": settings, "list": cli.json("backup", "list", url, "--points"),
                "verify": cli.json("backup", "verify", url, "--read"),
                "prune": cli.json("backup", "prune", url, "--keep", "0s", "--dry-run"),
                "heartbeats": heartbeats_of(cli)}
    node.stop()
    for name, point in (("older", older), ("newest", newest)):
        with temporary_cluster(1, start=False) as target:
            target.nodes[0].program = cairnd
            configure(target.nodes[0], settings | WITHOUT_CLEANER)
            restored = Cli(target.start().bootstrap, program=cairn)
            expected[name] = {"report": restore_into(restored, url, "--point", point), "contents": contents_of(restored)}
    (node.directory / "expected.json").write_text(json.dumps(expected, indent=1))
    pack(archive_of(commit, "backup"), node.directory, "expected.json", "backup", "data")


@pytest.mark.parametrize("commit", BACKED_UP)
def test_store_interfaces(folder, commit):
    if file_of(commit).exists():
        pytest.skip("already stored")
    with interfaces_of(sources_of(commit) / "bin", sources_of(commit), folder) as (found, metrics):
        found["metrics"] = metrics()
    file_of(commit).write_text(json.dumps({subject: sorted(names) for subject, names in found.items()}, indent=1) + "\n")
