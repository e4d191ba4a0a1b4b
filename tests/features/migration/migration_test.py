# SPDX-License-Identifier: Apache-2.0
"""Replaces the nodes of a Kafka cluster with Cairn and back, in the order that `cairn migrate check` gives, under the clients of
MigrationLoad.java. While the cluster is mixed, the active controller is killed or cut off. No record may be lost, duplicated or
reordered, and the replicas must be identical afterwards."""
import collections
import contextlib
import hashlib
import re
import signal
import subprocess
import time

import pytest

from cairn_process import CACHE, ROOT
from kafka_process import BEFORE, VERSION, java
from mixed_cluster import BLOCKED, COMPLETE, DEDICATED, SAFE, MixedCluster
from needs import need_clients
from protection import PASSWORD
from waiting import WAIT_SECONDS, TimedOut, eventually, wait_until
from wire import API_VERSIONS, Client

LOAD = ROOT / "tests/clients/kafka/MigrationLoad.java"
SMALL = {f"{topic}.num.partitions": 3 for topic in ("offsets.topic", "transaction.state.log", "share.coordinator.state.topic")}
KAFKA_3 = {"offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3, "log.message.timestamp.after.max.ms": 3_600_000}
VARIANTS = {
    "small": SMALL,
    "partitions": {"partitions": 3000},
    "cut": {"gated": True, **SMALL},
    "secure": {"secure": True, "dynamic": True, **SMALL},
    "dedicated": {"version": BEFORE, "layout": DEDICATED, **SMALL},
    "old": {"version": "3.9.1", **KAFKA_3},
    "oldest": {"version": "3.5.2", "layout": DEDICATED, **KAFKA_3},
}
PLAIN_TEXT = "nrecognized"  # Java says "Unrecognized" or "Unsupported or unrecognized"
COMPARED = ("input", "wide", "output", "counts", "__consumer_offsets", "__transaction_state")


class Migration:
    def __init__(self, cluster, partitions, stack):
        self.cluster, self.began = cluster, time.monotonic()
        for topic in ("input", "output", "counts", "wide"):
            cluster.cairn("topic", "create", topic, "--partitions", partitions if topic == "wide" else 3, "--timeout", WAIT_SECONDS)
        is_old = cluster.version.startswith("3.")
        if not is_old:
            cluster.cairn("group", "reset", "share", "--share", "--topic", "input", "--to", "beginning", "--timeout", WAIT_SECONDS)
        log = stack.enter_context(open(cluster.directory / "clients.log", "wb"))
        command = java(LOAD, cluster.client_file, cluster.directory / "state", "classic" if is_old else "all", heap="512m")
        command.insert(1, f"-Dwait.seconds={WAIT_SECONDS}")
        self.load = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)
        stack.callback(lambda: (self.load.kill(), self.load.wait()))

    def client_errors(self):
        """The exception that ended the clients comes first, because a report may be shortened. Retries would displace the rest."""
        log, _, cause = (self.cluster.directory / "clients.log").read_text().partition("FATAL ")
        causes = [line for line in cause.splitlines() if not line.startswith("\t")][:8]
        events = [re.sub(r"org\.apache\.[a-z.]+|, transactionalId=[^]]+", "", line) for line in log.splitlines()
                  if "produce response" not in line and "in produce request" not in line]
        return "\n".join(line[:400] for line in [*causes, *cause.splitlines()[1:9], "earlier:", *events[-20:]])

    def expect_only_kafka_to_reject_commits(self):
        """See restartsAfter in MigrationLoad.java."""
        restarts = (self.cluster.directory / "clients.log").read_text().count("restarting after INVALID_TXN_STATE")
        rejections = sum(node.logged("kafka").count("but received transaction marker result") for node in self.cluster.brokers)
        assert restarts <= rejections, f"Cairn rejected a commit:\n{self.client_errors()}"

    def expect_progress(self, step, command="sync"):
        with contextlib.suppress(BrokenPipeError):
            print(command, file=self.load.stdin, flush=True)
        acknowledged = self.load.stdout.readline().strip()
        assert acknowledged, f"{step}: a client failed:\n{self.client_errors()}"
        self.expect_only_kafka_to_reject_commits()
        kinds = "".join(node.kind[0] for node in self.cluster.nodes)
        print(f"{time.monotonic() - self.began:4.0f} s  {kinds}  {acknowledged:>6} records  {step}", flush=True)

    def settle(self, step):
        """Afterwards each node leads some partitions and coordinates some groups."""
        self.cluster.await_health()
        subprocess.run(self.cluster.command("cluster", "elect", "preferred", "--all"), capture_output=True, timeout=WAIT_SECONDS,
                       check=False)
        self.expect_progress(step)

    def fail_active_controller(self):
        cluster, node = self.cluster, self.cluster.active()
        others = [other.id for other in cluster.nodes if other is not node]
        if cluster.links:
            cluster.links.cut([pair for other in others for pair in ((node.id, other), (other, node.id))], "hold")
            time.sleep(20)
            cluster.links.heal()
        else:
            node.kill()
            assert cluster.check()[0] != SAFE, "no node may be replaced while another is down"
            self.expect_progress(f"killed the active controller, {node.kind} node {node.id}")
            node.start(node.kind)
        self.settle(f"{node.kind} node {node.id} is back")

    def pause_kafka_broker(self):
        """As long as a full garbage collection, and shorter than the session timeout."""
        active, paused = self.cluster.active(), next(node for node in self.cluster.brokers if node.kind == "kafka")
        before = len(active.logged("cairn"))
        paused.process.send_signal(signal.SIGSTOP)
        time.sleep(3)
        paused.process.send_signal(signal.SIGCONT)
        self.expect_progress(f"paused Kafka node {paused.id}")
        reasons = re.findall(rf"fencing broker.id={paused.id}\b(.*)", active.logged("cairn")[before:])
        assert all("broker.session.timeout.ms" in reason for reason in reasons), reasons
        if reasons:
            raise TimedOut(f"Kafka node {paused.id} did not resume within its session timeout")

    def migrate(self, target, while_mixed):
        """Calls `while_mixed(self, target)` when one voter runs Kafka."""
        cluster = self.cluster
        while (checked := cluster.check("--to", target, "--wait", WAIT_SECONDS))[0] != COMPLETE:
            assert checked[0] == SAFE, checked
            node = cluster.nodes[checked[1]["next"] - 1]
            node.stop()
            node.start(target)
            self.settle(f"replaced node {node.id}")
            if [voter.kind for voter in cluster.voters].count("kafka") == 1:
                while_mixed(self, target)


def fail_one_controller(migration, target):
    if target == "cairn":
        migration.fail_active_controller()


def fail_a_controller_of_each_kind(migration, target):
    """On the way to Cairn the last Kafka voter is the active controller; on the way back a Cairn voter is."""
    source = "kafka" if target == "cairn" else "cairn"
    migration.cluster.make_active(source)
    if source == "cairn" and any(broker.kind == "kafka" for broker in migration.cluster.brokers):
        migration.pause_kafka_broker()
    migration.fail_active_controller()


def digests_of_replicas(cluster):
    digests = collections.defaultdict(dict)
    for node in cluster.brokers:
        for folder in (node.directory / "data").iterdir():
            content = b"".join(segment.read_bytes() for segment in sorted(folder.glob("*.log")))
            if content and folder.name.rpartition("-")[0] in COMPARED:
                digests[folder.name][node.id] = hashlib.sha256(content).hexdigest()
    return digests


def expect_identical_replicas(cluster, partitions):
    digests = digests_of_replicas(cluster)
    different = [name for name, replicas in digests.items() if len(replicas) != 3 or len(set(replicas.values())) != 1]
    assert len(digests) > partitions and not different, (len(digests), different)


def expect_quiet_kafka_logs(cluster):
    """Java's clients abandon some handshakes too, so only those in plain text count."""
    for node in cluster.nodes:
        lines = [line for line in node.logged("kafka").splitlines()
                 if PLAIN_TEXT in line or ("UPDATE_RAFT_VOTER" in line and "UnsupportedVersion" in line)]
        assert not lines, lines[:3]
    if cluster.is_secure:
        with contextlib.suppress(OSError, AssertionError):
            Client(cluster.nodes[0].bootstrap).call(API_VERSIONS, 0, b"")
        wait_until(lambda: PLAIN_TEXT in cluster.nodes[0].logged("kafka"), "the log line for a request in plain text")


def expect_wrong_credentials_to_block(cluster):
    file, text = cluster.directory / "wrong.properties", cluster.brokers[0].properties().read_text()
    for wrong, code in ((text.replace(f'password="{PASSWORD}"', 'password="wrong"'), "login-failed"),
                        (text.replace("ssl.truststore.location=", "ssl.truststore.location=/missing"), "config-rejected")):
        file.write_text(wrong)
        status, report = cluster.check(file=file)
        assert status == BLOCKED and code in [finding["code"] for finding in report["findings"]], report


def expect_guarantees_of_cairn(cluster):
    status = cluster.status()
    assert status["flushed_partitions"] == status["partitions"] and status["fencing_after_stall_ms"] == 1000, status


def migrate_there_and_back(cluster, partitions, while_mixed, stack):
    cluster.start()
    migration = Migration(cluster, partitions, stack)
    migration.settle("started")
    features = cluster.cairn("feature", "list", "--json")
    code, report = cluster.check("--to", "kafka", "--wait", WAIT_SECONDS)
    assert code != BLOCKED and report["quorum"] == ("dynamic" if cluster.dynamic else "static"), report
    if cluster.is_secure:
        expect_wrong_credentials_to_block(cluster)
    migration.migrate("cairn", while_mixed)
    eventually(lambda: expect_guarantees_of_cairn(cluster))  # the status omits the settings of a node that responds late
    migration.migrate("kafka", while_mixed)
    migration.expect_progress("read everything again", "finish")
    assert cluster.cairn("feature", "list", "--json") == features and cluster.status()["flushed_partitions"] == 0
    eventually(lambda: expect_identical_replicas(cluster, partitions))  # the last markers and commits may still be replicated
    expect_quiet_kafka_logs(cluster)


def run_variant(folder, while_mixed, partitions=3, version=VERSION, **options):
    need_clients(CACHE / f"kafka-{version}")
    with MixedCluster(folder, version, **options) as cluster, contextlib.ExitStack() as stack:
        migrate_there_and_back(cluster, partitions, while_mixed, stack)


@pytest.mark.with_clients
@pytest.mark.staged
@pytest.mark.seconds(120)
def test_a_cluster_migrates_there_and_back(folder):
    # A replaced broker waits for its predecessor's session to expire.
    run_variant(folder, fail_one_controller, **SMALL, **{"broker.session.timeout.ms": 4000, "broker.heartbeat.interval.ms": 500})


@pytest.mark.long
@pytest.mark.alone
@pytest.mark.seconds(1800)
@pytest.mark.parametrize("variant", VARIANTS)
def test_a_migration_survives_the_failure_of_a_controller_of_each_kind(folder, variant):
    run_variant(folder, fail_a_controller_of_each_kind, **VARIANTS[variant])
