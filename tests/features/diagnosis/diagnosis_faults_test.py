# SPDX-License-Identifier: Apache-2.0
"""Injects the causes that need time, load or a faulty disk into real nodes, and expects each as the first finding.
Each case has its own nodes. Those that need a small disk or another address run in their own namespaces."""
import contextlib
import itertools
import os
import shutil
import signal
import socket
import struct
import threading
import time

import pytest

import fault_shim
import wire
from cairn_process import Cairn, free_port, run
from chaos_cluster import SmallDisk
from fault_shim import SHIM, preloaded
from findings import SOON, Member, NamedClient, Operator, now_ms, repeating
from links import Links
from namespaces import in_namespaces
from needs import skip
from waiting import WAIT_SECONDS, wait_until
from wire import array, record_batch, string

SETTINGS = {"offsets.topic.num.partitions": 1, "replica.lag.time.max.ms": 2000,
            "auto.leader.rebalance.enable": "false", "log.initial.task.delay.ms": 200}
SAMPLED = ("--sample", 2)
MIB = 1 << 20
# An address of the test's namespace that is not a loopback address.
REMOTE = "192.0.2.7"

pytestmark = [pytest.mark.long, pytest.mark.seconds(150), pytest.mark.cluster(size=3, start=False, **SETTINGS)]


class Scene(contextlib.ExitStack):
    """The faults and the load that a case adds to a cluster."""

    def __init__(self, cluster):
        super().__init__()
        self.cluster, self.folder, self.nodes = cluster, cluster.directory, cluster.nodes
        self.environments = {}
        self.cairn = Operator(self.nodes[0].bootstrap, ignores=self.is_about_this_machine)

    @staticmethod
    def is_about_this_machine(finding):
        return finding["code"] == "disk_filling" and "GiB" in finding["summary"]

    def node(self, id_):
        return self.nodes[id_ - 1]

    def faulty_disk(self, id_):
        """For the node's partitions; its metadata log is elsewhere."""
        node = self.node(id_)
        disk = fault_shim.FaultyDisk(SHIM, node.directory)
        disk.set(journal=0)
        node.settings["metadata.log.dir"] = node.directory / "metadata"
        self.environments[node] = preloaded(disk)
        return disk

    def small_disk(self, id_, size=100 * MIB, with_metadata=False):
        node = self.node(id_)
        disk = SmallDisk(node, size)
        self.callback(disk.close)
        if not with_metadata:
            node.settings["metadata.log.dir"] = node.directory / "metadata"
        return disk

    def divert_followers(self, port):
        """Broker 1 advertises this port to the other brokers. Returns the port on which it listens for them."""
        ports = [free_port() for _ in self.nodes]
        for node, own, advertised in zip(self.nodes, ports, [port, *ports[1:]]):
            node.settings["listeners"] += f",INTERNAL://127.0.0.1:{own}"
            node.settings.update({"advertised.listeners": f"PLAINTEXT://{node.bootstrap},INTERNAL://127.0.0.1:{advertised}",
                                  "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT",
                                  "inter.broker.listener.name": "INTERNAL"})
        return ports[0]

    def keep_writing(self, topic, partitions=(0,), size=100, count=1, pause=0.1, acks=-1, leader=1):
        client, turns = NamedClient(self.node(leader).bootstrap, "writer"), itertools.cycle(partitions)
        batch = record_batch([bytes(size)] * count)
        self.enter_context(repeating(lambda: client.produce(topic, next(turns), batch, acks), pause))


@pytest.fixture
def scene(cluster):
    with Scene(cluster) as scene:
        yield scene


def start(scene):
    """Starts each node with the environment of its disk. Returns their operator."""
    scene.callback(scene.cluster.kill)  # before the disks are unmounted
    for node in scene.nodes:
        node.spawn(environment=scene.environments.get(node))
    for node in scene.nodes:
        node.await_ready()
    return scene.cairn


def forward_slowly(listener, port):
    """A link that carries at most 20 KiB/s for each connection."""
    def copy(source, target):
        with contextlib.suppress(OSError), source, target:
            while data := source.recv(1024):
                target.sendall(data)
                time.sleep(0.05)
    with contextlib.suppress(OSError):
        while True:
            ends = listener.accept()[0], socket.create_connection(("127.0.0.1", port))
            for direction in (ends, ends[::-1]):
                threading.Thread(target=copy, args=direction, daemon=True).start()


def leave_free(disk, size):
    with open(disk.ballast, "wb") as file:
        os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(disk.root).free - size)


# ---- replicas ----

def test_a_followers_directory_fails(scene):
    disk = scene.faulty_disk(3)
    scene.node(3).settings["log.dirs"] = f"{disk.root},{scene.folder / 'spare'}"
    cairn = start(scene)
    cairn("topic", "create", "orders", *["--assign", "1,2,3"] * 2)
    scene.keep_writing("orders", (0, 1))
    wait_until(lambda: list(disk.root.glob("orders-*")), "a replica on the faulty disk")
    disk.fail(fault_shim.WRITE | fault_shim.ALLOCATE | fault_shim.SYNC)
    cairn.expect("topic orders", "follower_directory_failed", "broker 3")
    assert str(disk.root) in cairn.expect("broker 3", "directory_failed")["summary"]


def test_a_follower_recovers_its_logs(scene):
    disk, cairn, node = scene.faulty_disk(3), start(scene), scene.node(3)
    cairn("topic", "create", "orders", *["--assign", "1,2,3"] * 40)
    cairn("produce", "orders", "-K", ":", stdin="".join(f"{key}:order\n" for key in range(400)))
    node.kill()
    disk.set(read_delay_us=100_000)
    node.spawn(environment=scene.environments[node])
    cairn.expect("topic orders", "follower_recovering", "broker 3")


@in_namespaces
def test_a_followers_disk_is_full(scene):
    disk, cairn = scene.small_disk(3), start(scene)
    cairn("topic", "create", "orders", "--assign", "1,2,3")
    cairn("topic", "create", "moved", "--assign", "1,2")
    cairn("produce", "moved", stdin=("x" * 100_000 + "\n") * 200)
    disk.fill()
    scene.keep_writing("orders", size=500_000, acks=1)
    cairn.expect("topic orders", "follower_disk_full", "broker 3", after=["disk_full"])
    assert "those writes are not affected" in str(cairn.expect("topic orders", "disk_full")["evidence"])
    cairn("cluster", "reassign", "--topic", "moved", "--partition", 0, "--replicas", "1,2,3")
    cairn.expect("topic moved", "move_target_full", "broker 3", after=["disk_full"])


def test_followers_cannot_reach_the_leader(scene):
    closed = scene.enter_context(socket.socket())
    closed.bind(("127.0.0.1", free_port()))
    scene.divert_followers(closed.getsockname()[1])
    cairn = start(scene)
    cairn("topic", "create", "orders", "--assign", "1,2", "--config", "min.insync.replicas=1")
    scene.keep_writing("orders", acks=1)
    cairn.expect("topic orders", "follower_fetch_failing", "broker 2 cannot fetch from broker 1")


@pytest.mark.parametrize("how", ["reset", "hold"])
def test_a_follower_of_an_idle_partition_cannot_fetch(scene, how):
    gate = free_port()
    links = Links([(gate, scene.divert_followers(gate), 1)])
    scene.callback(links.close)
    cairn = start(scene)
    links.started(3, scene.node(3).process.pid)
    cairn("topic", "create", "orders", "--assign", "1,2,3", "--config", "min.insync.replicas=2")
    cairn("produce", "orders", stdin="order\n")
    cairn("cluster", "can-stop", 2, "--wait", WAIT_SECONDS)
    links.cut([(3, 1)], how)
    finding = cairn.expect("topic orders", "follower_fetch_failing", "broker 3 cannot fetch from broker 1")
    assert "although it is in the ISR" in finding["summary"]
    assert "broker 3 is in the ISR of orders-0, but cannot fetch" in cairn("cluster", "health", code=1)
    for needed in (1, 2):
        assert "the replica fetches of node 3 fail" in cairn("cluster", "can-stop", needed, code=1)
    cairn("cluster", "can-stop", 3, "--wait", WAIT_SECONDS)
    links.heal()
    cairn("cluster", "can-stop", 2, "--wait", 5)
    cairn("cluster", "health", "--wait", 5)


def test_the_fetch_failures_of_a_restart_end_with_it(scene):
    cairn = start(scene)
    cairn("topic", "create", "orders", "--assign", "1,2,3", "--config", "min.insync.replicas=2")
    cairn("produce", "orders", stdin="order\n")
    client = wire.Client(scene.node(2).bootstrap)
    scene.node(1).kill()
    wait_until(lambda: client.partitions("orders")[0][0] in (2, 3), "another leader")
    scene.node(1).start()
    wait_until(lambda: len(client.partitions("orders")[0][1]) == 3, "the whole ISR")
    assert "cannot fetch" not in cairn.attempt("cluster", "health").stdout
    for node in (2, 3):
        assert "replica fetches" not in cairn.attempt("cluster", "can-stop", node).stdout
    cairn("cluster", "can-stop", 2, "--wait", 5)


@pytest.mark.cluster(replica_fetch_max_bytes=1024, replica_fetch_response_max_bytes=1024)
def test_a_follower_is_slower_than_the_producers(scene):
    link = scene.enter_context(socket.create_server(("127.0.0.1", free_port())))
    threading.Thread(target=forward_slowly, args=(link, scene.divert_followers(link.getsockname()[1])), daemon=True).start()
    cairn = start(scene)
    cairn("topic", "create", "orders", "--assign", "1,2", "--config", "min.insync.replicas=1")
    scene.keep_writing("orders", size=2000, pause=0.02, acks=1)
    cairn.expect("topic orders", "follower_slow", "broker 2", options=SAMPLED)


def test_a_broker_keeps_pausing(scene):
    cairn, node = start(scene), scene.node(3)
    cairn("topic", "create", "orders", "--assign", "1,2,3")
    scene.keep_writing("orders", acks=1)
    leader = wire.Client(scene.node(1).bootstrap)
    for _ in range(3):
        wait_until(lambda: len(leader.partitions("orders")[0][1]) == 3, "a whole ISR")
        node.process.send_signal(signal.SIGSTOP)
        wait_until(lambda: len(leader.partitions("orders")[0][1]) == 2, "a smaller ISR")
        time.sleep(1)
        node.process.send_signal(signal.SIGCONT)
    cairn.expect("topic orders", "isr_flapping", "pauses")


def test_a_pause_is_not_taken_for_a_slow_disk(scene):
    cairn, node = start(scene), scene.node(3)
    cairn("topic", "create", "orders", "--assign", "3", "--config", "min.insync.replicas=1")
    scene.keep_writing("orders", acks=1)
    node.process.send_signal(signal.SIGSTOP)
    time.sleep(7)
    node.process.send_signal(signal.SIGCONT)
    cairn.expect("broker 3", "broker_paused", "its process paused", after=["produce_slow_pause"])


def test_the_only_replicas_disk_is_replaced(scene):
    node = scene.node(3)
    node.settings["log.dirs"] = f"{node.directory / 'data'},{node.directory / 'second'}"
    node.settings["metadata.log.dir"] = node.directory / "metadata"
    cairn = start(scene)
    cairn("topic", "create", "orders", "--assign", "3", "--config", "min.insync.replicas=1")
    cairn("produce", "orders", stdin="order\n")
    time.sleep(2)  # the broker reports the replica's directory to the controller
    node.stop()
    directory = next(node.directory.glob("*/orders-0")).parent
    shutil.rmtree(directory)
    directory.write_text("not a directory")
    node.start()
    cairn.expect("topic orders", "replica_disk_replaced", "broker 3")


def test_a_throttle_is_below_the_inflow(scene):
    cairn = start(scene)
    cairn("topic", "create", "orders", "--assign", "1,2")
    cairn("produce", "orders", stdin=("x" * 100_000 + "\n") * 40)
    scene.keep_writing("orders", size=10_000)
    cairn("cluster", "reassign", "--topic", "orders", "--partition", 0, "--replicas", "1,2,3", "--throttle", 1000)
    cairn.expect("topic orders", "move_throttled", "below the rate", options=SAMPLED)


# ---- latency and load ----

def slow_disk_on(scene, id_, replicas, code, cause):
    """The partition needs all its replicas, so Cairn cannot move it away from the slow disk."""
    disk, cairn = scene.faulty_disk(id_), start(scene)
    cairn("topic", "create", "orders", "--assign", ",".join(map(str, replicas)), "--config", f"min.insync.replicas={len(replicas)}")
    disk.set(sync_delay_us=400_000)
    scene.keep_writing("orders")
    cairn.expect("topic orders", code, cause, after=["disk_slow"])


@pytest.mark.cluster(replica_lag_time_max_ms=30_000)
def test_the_leader_flushes_slowly(scene):
    slow_disk_on(scene, 1, [1], "produce_slow_flush", "its own disk")


@pytest.mark.cluster(replica_lag_time_max_ms=30_000)
def test_a_follower_flushes_slowly(scene):
    slow_disk_on(scene, 2, [1, 2], "produce_slow_follower", "broker 2")


@pytest.mark.cluster(replica_lag_time_max_ms=30_000)
def test_a_slow_disk_is_the_only_finding_about_its_excluded_replica(scene):
    disk, cairn = scene.faulty_disk(3), start(scene)
    cairn("topic", "create", "orders", "--assign", "1,2,3")
    disk.set(sync_delay_us=400_000)
    scene.keep_writing("orders")
    result = cairn.await_diagnosis("topic orders", lambda found: "not affected" in str(found), "an excluded replica")
    codes = [finding["code"] for finding in result["findings"] if not finding["code"].startswith("produce_slow")]
    assert codes == ["disk_slow"], result
    health = cairn.attempt("cluster", "health")
    assert health.returncode == 1 and f"broker 3 has a slow log directory {disk.root}" in health.stdout, health


@pytest.mark.cluster(size=1, queued_max_request_bytes=MIB, socket_request_max_bytes=MIB)
def test_requests_wait_for_memory(scene):
    cairn = start(scene)
    cairn("topic", "create", "orders")
    # Each client stops in the middle of a large request.
    for _ in range(20):
        client = scene.enter_context(contextlib.closing(wire.Client(cairn.bootstrap)))
        client.socket.sendall(struct.pack(">ihhi", 900_000, wire.PRODUCE, 3, 1) + string("slow") + bytes(100))
    cairn.expect("topic orders", "produce_slow_memory", "queued.max.request.bytes")


def test_one_partition_takes_most_bytes(scene):
    cairn = start(scene)
    cairn("topic", "create", "orders", "--assign", "1,2")
    scene.keep_writing("orders", size=400_000)
    cairn.expect("broker 1", "hot_partition", "orders-0", options=SAMPLED, after=["produce_slow_flush"])


def test_one_broker_leads_too_much(scene):
    cairn = start(scene)
    cairn("topic", "create", "orders", *["--assign", "1,2"] * 4)
    for partition in range(1, 4):
        cairn("cluster", "reassign", "--topic", "orders", "--partition", partition, "--replicas", "2,1")
    scene.keep_writing("orders", range(4), size=400_000)
    cairn.expect("broker 1", "hot_leaders", "3 of its 4", options=SAMPLED, after=["produce_slow_flush"])


# ---- groups ----

def consume_slowly(scene, partitions, code, cause):
    cairn = start(scene)
    cairn.fill("orders", partitions, 1000)
    member, offsets = Member(cairn.bootstrap, "worker", "billing", "orders").enter(range(partitions)), itertools.count(1)
    scene.enter_context(repeating(lambda: member.commit_at(next(offsets)), 0.2))
    scene.keep_writing("orders", count=20)
    cairn.expect("group billing", code, cause, options=(*SAMPLED, "--stalled-after", 5))


@pytest.mark.cluster(size=1)
def test_a_group_reads_more_slowly_than_the_producers_write(scene):
    consume_slowly(scene, 1, "lag_slow_consumer", "per second")


@pytest.mark.cluster(size=1)
def test_keys_are_skewed(scene):
    consume_slowly(scene, 3, "lag_skewed_keys", "orders-0")


@pytest.mark.cluster(size=1, offsets_retention_check_interval_ms=200)
def test_offsets_expire(scene):
    cairn = start(scene)
    cairn.fill("orders")
    client = Member(cairn.bootstrap, "worker", "billing", "orders").client
    # OffsetCommit 2 has a retention time, here of 1 ms.
    row = struct.pack(">iq", 0, 3) + string("")
    client.call(wire.OFFSET_COMMIT, 2, string("billing") + struct.pack(">i", -1) + string("") + struct.pack(">q", 1) +
                array([string("orders") + array([row])]))
    cairn.expect("group billing", "offsets_expired", "offsets.retention.minutes", options=SOON)


# ---- disks ----

@pytest.mark.cluster(size=1)
@in_namespaces
def test_a_disk_fills(scene):
    disk, cairn = scene.small_disk(1, 800 * MIB), start(scene)
    cairn("topic", "create", "orders")
    cairn("produce", "orders", stdin="order\n")
    leave_free(disk, 79 * MIB)
    scene.keep_writing("orders", size=2000)
    finding = cairn.expect("broker 1", "disk_filling", "orders-0", options=SAMPLED)
    assert any("is full in" in line for line in finding["evidence"]), finding
    disk.fill()
    cairn.expect("topic orders", "disk_full")


@pytest.mark.cluster(size=1, log_cleaner_enable="false", log_retention_check_interval_ms=200)
@in_namespaces
def test_retention_cannot_free_a_disk(scene):
    disk, cairn = scene.small_disk(1, 800 * MIB), start(scene)
    records = ("key:" + "x" * 100_000 + "\n") * 30
    cairn("topic", "create", "future", "-c", f"segment.bytes={MIB}", "-c", f"message.timestamp.after.max.ms={2**62}")
    cairn("produce", "future", "--timestamp", now_ms() + 10**10, stdin=records)
    cairn("topic", "create", "active", "-c", "retention.bytes=1000")
    cairn("topic", "create", "compacted", "-c", "cleanup.policy=compact")
    for topic in ("active", "compacted"):
        cairn("produce", topic, "-K", ":", stdin=records)
    leave_free(disk, 79 * MIB)  # low, but above the reserve, below which the disk counts as full
    for topic, code, cause in (("future", "retention_future_timestamps", "future timestamp"),
                               ("active", "retention_active_segment", "active segment"),
                               ("compacted", "retention_cleaner", "log.cleaner.enable")):
        cairn.expect(f"topic {topic}", code, cause)


@pytest.mark.cluster(size=1, log_cleaner_backoff_ms=200, cairn_journal_max_bytes=0)
@in_namespaces
def test_compaction_waits_for_space(scene):
    disk, cairn = scene.small_disk(1, 200 * MIB), start(scene)
    cairn("topic", "create", "orders", "-c", "cleanup.policy=compact", "-c", f"segment.bytes={110 * MIB}")
    # Only one record is replaced, because the cleaner makes a copy that is small enough to fit.
    cairn("produce", "orders", "-K", ":", stdin="".join(f"{key}:{'x' * 100_000}\n" for key in (0, *range(1200))))
    for subject in ("", "topic orders"):
        finding = cairn.expect(subject, "retention_cleaner", "no space for a copy of", f"free space in {disk.root}", "tries again in")
        assert finding["summary"] == "the compaction of orders-0 on broker 1 waits for disk space"
    assert "next check" not in cairn("why", "topic", "orders", "--sample", 0, "--stalled-after", 0, code=1)


@pytest.mark.cluster(size=1)
@in_namespaces
def test_the_metadata_disk_is_full(scene):
    disk, cairn = scene.small_disk(1, with_metadata=True), start(scene)
    client, names = wire.Client(cairn.bootstrap), (f"topic-{number}" for number in range(200))
    disk.fill()
    assert any(client.create_topic(name, 500) != 0 for name in names)
    cairn.expect("", "metadata_disk_full", "metadata.log.dir")


# ---- nodes and addresses ----

def test_a_voter_belongs_to_another_cluster(scene):
    cairn, node = start(scene), scene.node(3)
    node.kill()
    stranger = Cairn(scene.folder / "stranger", node_id=3, listeners=node.settings["listeners"],
                     controller_quorum_voters=f"3@127.0.0.1:{node.controller_port}")
    scene.callback(stranger.kill)
    stranger.start()
    cairn.expect("", "foreign_cluster_id", "another cluster ID")


@pytest.mark.cluster(size=1)
@in_namespaces
def test_a_loopback_address_is_advertised_to_a_remote_client(scene):
    if not shutil.which("ip"):
        skip("no iproute2")
    run("ip", "address", "add", f"{REMOTE}/32", "dev", "lo")
    cairn = start(scene)
    cairn("topic", "create", "orders")
    for _ in range(3):
        with contextlib.closing(NamedClient(cairn.bootstrap, "remote", source=REMOTE)) as client:
            client.partitions("orders")
    cairn.expect("client remote", "advertised_loopback_address", cairn.bootstrap)


@pytest.mark.cluster(size=1)
def test_few_file_descriptors_are_left(scene):
    node = scene.node(1)
    # Inherited descriptors make up for the connections that the node would reject.
    inherited = 'for _ in {1..40}; do exec {fd}</dev/null; done; exec prlimit --nofile=300 "$@"'
    node.start(prefix=["bash", "-c", inherited, "bash"])
    scene.cairn("topic", "create", "orders", "--partitions", 200)
    scene.cairn("produce", "orders", "-K", ":", stdin="".join(f"{key}:order\n" for key in range(2000)))
    while len(os.listdir(f"/proc/{node.process.pid}/fd")) < 242:
        scene.enter_context(contextlib.closing(wire.Client(node.bootstrap))).call(wire.API_VERSIONS, 0, b"")
    scene.cairn.expect("broker 1", "few_file_descriptors", "of its 300")


def test_replicas_share_a_rack_and_a_feature_is_outdated(scene):
    for node, rack in zip(scene.nodes, "aab"):
        node.settings["broker.rack"] = rack
    cairn = start(scene)
    cairn("feature", "downgrade", "group.version=0")
    assert "group.version" in str(cairn.expect("", "features_outdated")["evidence"])
    cairn("topic", "create", "orders", "--assign", "1,2")
    cairn.expect("topic orders", "single_rack", "same rack")
