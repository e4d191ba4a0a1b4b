# SPDX-License-Identifier: Apache-2.0
"""Exit code 0 means that the whole job was done. Every command is interrupted, loses its cluster and loses its output."""
import concurrent.futures
import contextlib
import dataclasses
import itertools
import os
import re
import shlex
import signal
import socket
import socketserver
import subprocess
import threading

import pytest

import wire
from cairn_process import ROOT, free_port
from command_line import Cli
from protection import add_authorizer
from transaction_wire import Owner
from waiting import WAIT_SECONDS, wait_until

pytestmark = [pytest.mark.seconds(60), pytest.mark.cluster(
    start=False, offsets_topic_num_partitions=1, transaction_state_log_num_partitions=1, transaction_state_log_replication_factor=1,
    transaction_state_log_min_isr=1, share_coordinator_state_topic_replication_factor=1, share_coordinator_state_topic_min_isr=1,
    share_coordinator_state_topic_num_partitions=1, cairn_data_shards=1)]
ELECT_LEADERS, LIST_REASSIGNMENTS, ALTER_QUOTAS, ALTER_USERS, QUORUM, UPDATE_FEATURES = 43, 46, 49, 51, 55, 57
DESCRIBE_TOKENS, SHARE_FETCH = 41, 78


@dataclasses.dataclass(frozen=True)
class Row:
    command: str  # {n} names the case's own topic, group and user
    request: int | None  # the cluster is lost at the first one with this API key; nothing: the command needs no cluster
    before: str = ""
    succeeds: bool = True  # on one node without TLS and tiered storage


BACKUP = "backup run {n}.backup --once --topic {n}"
ROWS = [
    Row("topic create {n}-new", wire.CREATE_TOPICS),
    Row("topic list", wire.METADATA),
    Row("topic describe {n}", wire.METADATA),
    Row("topic alter {n} --partitions 2", wire.CREATE_PARTITIONS),
    Row("topic trim {n} --before end", wire.DELETE_RECORDS),
    Row("topic trim {n} --before @2100-01-01", wire.FETCH),
    Row("topic delete {n}", wire.DELETE_TOPICS),
    Row("topic protect {n}", wire.INCREMENTAL_ALTER_CONFIGS),
    Row("topic unprotect {n}", wire.DESCRIBE_CONFIGS, succeeds=False),
    Row("produce {n} lines", wire.PRODUCE),
    Row("produce {n} lines --rate 10", wire.PRODUCE),
    Row("produce {n} lines --transactional-id {n}", wire.END_TXN),
    Row("consume {n} --exit", wire.FETCH),
    Row("consume {n} --count 2", wire.FETCH),
    Row("consume {n} --until 2", wire.FETCH),
    Row("consume {n} --idle 0.5", wire.FETCH),
    Row("consume {n} --exit --group {n}", wire.JOIN_GROUP),
    Row("consume {n} --exit --group {n}", wire.OFFSET_COMMIT),
    Row("consume {n} --count 2 --share {n}", SHARE_FETCH),
    Row("consume {n} --idle 0.5 --share {n}", SHARE_FETCH),
    Row("group list", wire.LIST_GROUPS),
    Row("group describe {n}", wire.OFFSET_FETCH, "group reset {n} --topic {n} --to 1"),
    Row("group reset {n} --topic {n} --to 1", wire.OFFSET_COMMIT),
    Row("group delete {n}", wire.DELETE_GROUPS, "group reset {n} --topic {n} --to 1"),
    Row("transaction list", wire.LIST_TRANSACTIONS),
    Row("transaction describe {n}", wire.DESCRIBE_TRANSACTIONS, "open"),
    Row("transaction find-hanging --topic {n}", wire.LIST_OFFSETS),
    Row("transaction abort {n}", wire.INIT_PRODUCER_ID, "open"),
    Row("config get topic {n}", wire.DESCRIBE_CONFIGS),
    Row("config set topic {n} retention.ms=86400000", wire.INCREMENTAL_ALTER_CONFIGS),
    Row("cluster info", wire.DESCRIBE_CLUSTER),
    Row("cluster health", wire.DESCRIBE_CLUSTER, succeeds=False),
    Row("cluster can-stop 1", wire.DESCRIBE_CLUSTER, succeeds=False),
    Row("cluster quorum", QUORUM),
    Row("cluster balance", wire.DESCRIBE_CLUSTER),
    Row("cluster decommission 1", wire.DESCRIBE_CLUSTER, succeeds=False),
    Row("cluster reassign --list", LIST_REASSIGNMENTS),
    Row("cluster elect preferred --topic {n}", ELECT_LEADERS),
    Row("cluster add-controller 4", QUORUM, succeeds=False),
    Row("cluster remove-controller 4", QUORUM, succeeds=False),
    Row("cluster unregister 4", wire.METADATA, succeeds=False),
    Row("why topic {n}", wire.DESCRIBE_CLUSTER, succeeds=False),
    Row("doctor", wire.DESCRIBE_CLUSTER, succeeds=False),
    Row("acl list", wire.DESCRIBE_ACLS),
    Row("acl allow --principal {n} --operation Read --topic {n}", wire.CREATE_ACLS),
    Row("acl deny --principal {n} --operation Read --topic {n}", wire.CREATE_ACLS),
    Row("acl remove --principal {n} --topic {n}", wire.DELETE_ACLS, "acl allow --principal {n} --operation Read --topic {n}"),
    Row("acl explain --principal {n} --operation Read --topic {n}", wire.DESCRIBE_ACLS,
        "acl allow --principal {n} --operation Read --topic {n}"),
    Row("user list", wire.DESCRIBE_USER_SCRAM_CREDENTIALS),
    Row("user set {n}", ALTER_USERS),
    Row("user remove {n}", ALTER_USERS, "user set {n}"),
    Row("quota list", wire.DESCRIBE_CLIENT_QUOTAS),
    Row("quota set --user {n} producer_byte_rate=1000", ALTER_QUOTAS),
    Row("quota remove --user {n}", ALTER_QUOTAS, "quota set --user {n} producer_byte_rate=1000"),
    Row("token create", wire.CREATE_DELEGATION_TOKEN, succeeds=False),
    Row("token list", DESCRIBE_TOKENS, succeeds=False),
    Row("token renew ID", DESCRIBE_TOKENS, succeeds=False),
    Row("token expire ID", DESCRIBE_TOKENS, succeeds=False),
    Row("feature list", wire.API_VERSIONS),
    Row("feature upgrade --all", wire.API_VERSIONS),
    Row("feature downgrade metadata.version=7", UPDATE_FEATURES, succeeds=False),
    Row(BACKUP, wire.FETCH),
    Row("restore {n}.backup --topic {n} --as {n}-copy", wire.PRODUCE, BACKUP),
    Row("tiering rebuild", wire.METADATA, succeeds=False),
    Row("tiering claim", wire.METADATA, succeeds=False),
    Row("migrate check", wire.DESCRIBE_CLUSTER, succeeds=False),
    Row("migrate status", wire.DESCRIBE_CLUSTER, succeeds=False),
    Row("perf produce {n} --records 10", wire.PRODUCE),
    Row("perf consume {n} --records 2", wire.FETCH),
    Row("perf latency {n} --seconds 0.2 --rate 10", wire.PRODUCE),
    Row("backup list {n}.backup", None, BACKUP),
    Row("backup verify {n}.backup --read", None, BACKUP),
    Row("backup prune {n}.backup", None, BACKUP),
    Row("certificate {n} --directory {n}.certificates", None),
    Row("profile set {n}", None),
    Row("profile list", None),
    Row("profile describe {n}", None, "profile set {n}"),
    Row("profile use {n}", None, "profile set {n}"),
    Row("profile delete {n}", None, "profile set {n}"),
    Row("log dump {data}/{n}-0", None),
    Row("log verify {data}/{n}-0", None, succeeds=False),
    Row("log repair --dry-run {data}/{n}-0", None, succeeds=False),
    Row("log rescue --dry-run {data}", None, succeeds=False),
    Row("completion bash", None),
    Row("kafka-tools", None),
]
# These manage processes of their own, so local_test.py interrupts them.
LOCAL = {"local start", "local stop", "local kill", "local pause", "local resume", "local status"}


def test_the_table_has_every_command():
    named = re.findall(r"(?m)^#+ cairn (.+)", (ROOT / "docs/CLI.md").read_text())
    commands = {one for one in named if not any(other.startswith(f"{one} ") for other in named)}
    assert {one for one in commands if not any(f"{row.command} ".startswith(f"{one} ") for row in ROWS)} == LOCAL


@dataclasses.dataclass
class Fault:
    request: int | None
    kind: str  # "hang" or "close"; anything else only notes the request
    has_begun: bool = False


class Relay(socketserver.StreamRequestHandler):
    """Each client ID can have a fault of its own, so that the cases run at the same time."""

    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(self.server.node) as node, node.makefile("rb") as responses:
            while request := self.frame(self.rfile):
                client = request[14:14 + int.from_bytes(request[12:14], signed=True)].decode()
                fault = self.server.faults.get(client, Fault(None, ""))
                fault.has_begun |= int.from_bytes(request[4:6]) == fault.request
                if fault.has_begun and fault.kind in ("hang", "close"):
                    if fault.kind == "hang":
                        self.rfile.read()
                    return
                node.sendall(request)
                self.wfile.write(self.frame(responses))

    @staticmethod
    def frame(stream):
        return (size := stream.read(4)) + stream.read(int.from_bytes(size))


class Stage:
    def __init__(self, node, relay, folder):
        self.node, self.faults, self.folder = node, relay.faults, folder
        self.cli, self.numbers = Cli(f"127.0.0.1:{relay.server_address[1]}"), itertools.count()
        self.environment = os.environ | {"HOME": str(folder), "XDG_CONFIG_HOME": ""}
        (folder / "lines").write_text("a\nb\nc\n")
        (folder / "password").write_text("secret\n")

    @contextlib.contextmanager
    def spawn(self, line, name, *options, stdout=subprocess.PIPE):
        words = shlex.split(line.format(n=name, data=self.node.directory / "data"))
        with (self.folder / "password").open() as stdin, subprocess.Popen(
                self.cli.command(*options, *words), stdin=stdin, stdout=stdout, stderr=subprocess.PIPE, text=True, cwd=self.folder,
                env=self.environment) as process:
            try:
                yield process
            finally:
                process.kill()

    def prepare(self, row):
        name = f"case-{next(self.numbers)}"
        for line in ("produce {n} lines", *([row.before] if " " in row.before else [])):
            with self.spawn(line, name) as process:
                errors = process.communicate(timeout=WAIT_SECONDS)[1]
                assert process.returncode == 0, errors
        if row.before == "open":
            assert Owner(self.node.bootstrap, name, timeout_ms=900_000).write(name, b"open")[0] == 0
        return name

    def run(self, row, kind="", timeout=WAIT_SECONDS, interrupt=None, stdout=subprocess.PIPE):
        name = self.prepare(row)
        fault = self.faults[name] = Fault(row.request, kind)
        client = ("-X", f"client.id={name}") if row.request is not None else ()
        with self.spawn(row.command, name, "--timeout", timeout, *client, stdout=stdout) as process:
            if interrupt:
                wait_until(lambda: fault.has_begun or process.poll() is not None, "the request")
                process.send_signal(interrupt)
            printed, errors = process.communicate(timeout=2 * WAIT_SECONDS)
        return subprocess.CompletedProcess(fault, process.returncode, printed, errors)


@pytest.fixture
def stage(cluster, node, folder):
    socketserver.ThreadingTCPServer.request_queue_size = 128
    with socketserver.ThreadingTCPServer(("127.0.0.1", free_port()), Relay) as relay:
        vars(relay).update(daemon_threads=True, node=("127.0.0.1", node.port), faults={})
        secured = add_authorizer(node)
        node.settings["advertised.listeners"] = f"PLAINTEXT://127.0.0.1:{relay.server_address[1]},SASL_PLAINTEXT://{secured}"
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        cluster.start()
        yield Stage(node, relay, folder)
        relay.shutdown()


def check_each(rows, check, at_once):
    def problem(row):
        try:
            check(row)
        except (AssertionError, subprocess.TimeoutExpired) as error:
            return f"{row.command}: {error}"
        return None
    with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
        problems = [one for one in pool.map(problem, rows) if one]
    assert not problems, "\n".join(problems)


def assert_fails(done):
    assert done.returncode > 0 and (done.stderr or done.stdout), done


ONLINE = [row for row in ROWS if row.request is not None]


def test_a_command_succeeds_only_if_its_output_is_written(stage):
    def check(row):
        done = stage.run(row)
        assert (done.returncode == 0 or not row.succeeds) and done.args.has_begun == (row.request is not None), done
        if not done.stdout:
            return
        reader, closed = os.pipe()
        os.close(reader)
        with open(closed, "w") as pipe, open("/dev/full", "w") as full_disk:
            for output in (pipe, full_disk):
                assert_fails(stage.run(row, stdout=output))
    check_each(ROWS, check, at_once=4)


@pytest.mark.parametrize("number", [signal.SIGINT, pytest.param(signal.SIGTERM, marks=pytest.mark.staged)])
def test_an_interrupted_command_fails(stage, number):
    check_each(ONLINE, lambda row: assert_fails(stage.run(row, "hang", timeout=3, interrupt=number)), at_once=12)


@pytest.mark.parametrize("kind", ["close", pytest.param("hang", marks=pytest.mark.staged)])
def test_a_command_that_loses_its_cluster_fails_in_time(stage, kind):
    check_each(ONLINE, lambda row: assert_fails(stage.run(row, kind, timeout=1)), at_once=12)
