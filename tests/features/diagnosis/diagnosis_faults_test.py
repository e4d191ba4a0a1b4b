#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Injects the causes that need time, load or a faulty disk into real nodes, and expects each as the first finding.
Each case has its own nodes. The test runs in its own mount and network namespaces."""
import contextlib
import itertools
import os
import pathlib
import shutil
import signal
import socket
import struct
import subprocess
import sys
import threading
import time

import fault_shim
import wire
from cairn_process import Cairn, free_port, run
from clusters import Cluster
from needs import skip
from waiting import wait_until
from chaos_cluster import SmallDisk
from failed_directory_test import SHIM, preloaded
from findings import SOON, Cases, Member, NamedClient, Operator, now_ms, repeating
from clusters import temporary_folder
from protection import running
from wire import array, record_batch, string

SETTINGS = {"offsets.topic.num.partitions": 1, "cairn.data.shards": 1, "replica.lag.time.max.ms": 2000,
            "auto.leader.rebalance.enable": "false", "log.initial.task.delay.ms": 200}
SAMPLED = ("--sample", 2)
MIB = 1 << 20
# An address of the test's namespace that is not a loopback address.
REMOTE = "192.0.2.7"
IN_NAMESPACES = "CAIRN_IN_NAMESPACES"


class Scene(contextlib.ExitStack):
    """Nodes that a case prepares and then starts."""

    def __init__(self, size=3, **settings):
        super().__init__()
        self.folder = self.enter_context(temporary_folder())
        self.nodes = (Cluster(self.folder, **SETTINGS | settings).nodes if size == 3
                      else [Cairn(self.folder / "1", **SETTINGS | settings)])
        self.environments = {}
        self.cairn = Operator(self.nodes[0].bootstrap, ignores=self.is_about_this_machine)

    @staticmethod
    def is_about_this_machine(finding):
        return finding["code"] == "disk_filling" and "GiB" in finding["summary"]

    def node(self, id_):
        return self.nodes[id_ - 1]

    def start(self):
        def start_all():
            for node in self.nodes:
                node.spawn(environment=self.environments.get(node))
            for node in self.nodes:
                node.await_ready(60)
        self.enter_context(running(*self.nodes, start=start_all))
        return self.cairn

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
        """Broker 1 tells the other brokers this port. Returns the port on which it listens for them."""
        ports = [free_port() for _ in self.nodes]
        for node, own, told in zip(self.nodes, ports, [port, *ports[1:]]):
            node.settings["listeners"] += f",INTERNAL://127.0.0.1:{own}"
            node.settings.update({"advertised.listeners": f"PLAINTEXT://{node.bootstrap},INTERNAL://127.0.0.1:{told}",
                                  "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT",
                                  "inter.broker.listener.name": "INTERNAL"})
        return ports[0]

    def keep_writing(self, topic, partitions=(0,), size=100, count=1, pause=0.1, acks=-1, leader=1):
        client, turns = NamedClient(self.node(leader).bootstrap, "writer"), itertools.cycle(partitions)
        batch = record_batch([bytes(size)] * count)
        self.enter_context(repeating(lambda: client.produce(topic, next(turns), batch, acks), pause))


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

def a_followers_directory_fails(_):
    with Scene() as scene:
        disk = scene.faulty_disk(3)
        scene.node(3).settings["log.dirs"] = f"{disk.root},{scene.folder / 'spare'}"
        cairn = scene.start()
        cairn("topic", "create", "orders", *["--assign", "1,2,3"] * 2)
        scene.keep_writing("orders", (0, 1))
        wait_until(lambda: list(disk.root.glob("orders-*")), 30, "a replica on the faulty disk")
        disk.fail(fault_shim.WRITE | fault_shim.ALLOCATE | fault_shim.SYNC)
        cairn.expect("topic orders", "follower_directory_failed", "broker 3")
        assert str(disk.root) in cairn.expect("broker 3", "directory_failed", after=["follower_directory_failed"])["summary"]


def a_follower_recovers_its_logs(_):
    with Scene() as scene:
        disk, cairn, node = scene.faulty_disk(3), scene.start(), scene.node(3)
        cairn("topic", "create", "orders", *["--assign", "1,2,3"] * 40)
        cairn("produce", "orders", "-K", ":", stdin="".join(f"{key}:order\n" for key in range(400)))
        node.kill()
        disk.set(read_delay_us=100_000)
        node.spawn(environment=scene.environments[node])
        cairn.expect("topic orders", "follower_recovering", "broker 3", seconds=60)


def a_followers_disk_is_full(_):
    with Scene() as scene:
        disk, cairn = scene.small_disk(3), scene.start()
        cairn("topic", "create", "orders", "--assign", "1,2,3")
        cairn("topic", "create", "moved", "--assign", "1,2")
        cairn("produce", "moved", stdin=("x" * 100_000 + "\n") * 200)
        disk.fill()
        scene.keep_writing("orders", size=500_000, acks=1)
        cairn.expect("topic orders", "follower_disk_full", "broker 3", after=["disk_full"])
        cairn("cluster", "reassign", "--topic", "moved", "--partition", 0, "--replicas", "1,2,3")
        cairn.expect("topic moved", "move_target_full", "broker 3", after=["disk_full"])


def followers_cannot_reach_the_leader(_):
    with Scene() as scene, socket.socket() as closed:
        closed.bind(("127.0.0.1", free_port()))
        scene.divert_followers(closed.getsockname()[1])
        cairn = scene.start()
        cairn("topic", "create", "orders", "--assign", "1,2", "--config", "min.insync.replicas=1")
        scene.keep_writing("orders", acks=1)
        cairn.expect("topic orders", "follower_fetch_failing", "broker 2 cannot fetch from broker 1")


def a_follower_is_slower_than_the_producers(_):
    with Scene(replica_fetch_max_bytes=1024, replica_fetch_response_max_bytes=1024) as scene:
        link = scene.enter_context(socket.create_server(("127.0.0.1", free_port())))
        threading.Thread(target=forward_slowly, args=(link, scene.divert_followers(link.getsockname()[1])), daemon=True).start()
        cairn = scene.start()
        cairn("topic", "create", "orders", "--assign", "1,2", "--config", "min.insync.replicas=1")
        scene.keep_writing("orders", size=2000, pause=0.02, acks=1)
        cairn.expect("topic orders", "follower_slow", "broker 2", options=SAMPLED)


def a_broker_keeps_pausing(_):
    with Scene() as scene:
        cairn, node = scene.start(), scene.node(3)
        cairn("topic", "create", "orders", "--assign", "1,2,3")
        scene.keep_writing("orders", acks=1)
        leader = wire.Client(scene.node(1).bootstrap, 30)
        for _ in range(3):
            wait_until(lambda: len(leader.partitions("orders")[0][1]) == 3, 60, "a whole ISR")
            node.process.send_signal(signal.SIGSTOP)
            wait_until(lambda: len(leader.partitions("orders")[0][1]) == 2, 60, "a smaller ISR")
            time.sleep(1)
            node.process.send_signal(signal.SIGCONT)
        cairn.expect("topic orders", "isr_flapping", "pauses")


def the_only_replicas_disk_is_replaced(_):
    with Scene() as scene:
        node = scene.node(3)
        node.settings["log.dirs"] = f"{node.directory / 'data'},{node.directory / 'second'}"
        node.settings["metadata.log.dir"] = node.directory / "metadata"
        cairn = scene.start()
        cairn("topic", "create", "orders", "--assign", "3", "--config", "min.insync.replicas=1")
        cairn("produce", "orders", stdin="order\n")
        time.sleep(2)  # the broker reports the replica's directory to the controller
        node.stop()
        directory = next(node.directory.glob("*/orders-0")).parent
        shutil.rmtree(directory)
        directory.write_text("not a directory")
        node.start()
        cairn.expect("topic orders", "replica_disk_replaced", "broker 3")


def a_throttle_is_below_the_inflow(_):
    with Scene() as scene:
        cairn = scene.start()
        cairn("topic", "create", "orders", "--assign", "1,2")
        cairn("produce", "orders", stdin=("x" * 100_000 + "\n") * 40)
        scene.keep_writing("orders", size=10_000)
        cairn("cluster", "reassign", "--topic", "orders", "--partition", 0, "--replicas", "1,2,3", "--throttle", 1000)
        cairn.expect("topic orders", "move_throttled", "below the rate", options=SAMPLED)


# ---- latency and load ----

def slow_disk_on(id_, code, cause):
    with Scene(replica_lag_time_max_ms=30_000) as scene:
        disk, cairn = scene.faulty_disk(id_), scene.start()
        cairn("topic", "create", "orders", "--assign", "1,2")
        disk.set(sync_delay_us=400_000)
        scene.keep_writing("orders")
        cairn.expect("topic orders", code, cause, seconds=45)


def the_leader_flushes_slowly(_):
    slow_disk_on(1, "produce_slow_flush", "its own disk")


def a_follower_flushes_slowly(_):
    slow_disk_on(2, "produce_slow_follower", "broker 2")


def requests_wait_for_memory(_):
    with Scene(1, queued_max_request_bytes=MIB, socket_request_max_bytes=MIB) as scene:
        cairn = scene.start()
        cairn("topic", "create", "orders")
        # Each client stops in the middle of a large request.
        for _ in range(20):
            client = scene.enter_context(contextlib.closing(wire.Client(cairn.bootstrap)))
            client.socket.sendall(struct.pack(">ihhi", 900_000, wire.PRODUCE, 3, 1) + string("slow") + bytes(100))
        cairn.expect("topic orders", "produce_slow_memory", "queued.max.request.bytes")


def one_partition_takes_most_bytes(_):
    with Scene() as scene:
        cairn = scene.start()
        cairn("topic", "create", "orders", "--assign", "1,2")
        scene.keep_writing("orders", size=400_000)
        cairn.expect("broker 1", "hot_partition", "orders-0", options=SAMPLED, after=["produce_slow_flush"], seconds=45)


def one_broker_leads_too_much(_):
    with Scene() as scene:
        cairn = scene.start()
        cairn("topic", "create", "orders", *["--assign", "1,2"] * 4)
        for partition in range(1, 4):
            cairn("cluster", "reassign", "--topic", "orders", "--partition", partition, "--replicas", "2,1")
        scene.keep_writing("orders", range(4), size=400_000)
        cairn.expect("broker 1", "hot_leaders", "3 of its 4", options=SAMPLED, after=["produce_slow_flush"], seconds=45)


# ---- groups ----

def consume_slowly(partitions, code, cause):
    with Scene(1) as scene:
        cairn = scene.start()
        cairn.fill("orders", partitions, 1000)
        member, offsets = Member(cairn.bootstrap, "worker", "billing", "orders").enter(range(partitions)), itertools.count(1)
        scene.enter_context(repeating(lambda: member.commit_at(next(offsets)), 0.2))
        scene.keep_writing("orders", count=20)
        cairn.expect("group billing", code, cause, options=(*SAMPLED, "--stalled-after", 5))


def a_group_reads_more_slowly_than_the_producers_write(_):
    consume_slowly(1, "lag_slow_consumer", "per second")


def keys_are_skewed(_):
    consume_slowly(3, "lag_skewed_keys", "orders-0")


def offsets_expire(_):
    with Scene(1, offsets_retention_check_interval_ms=200) as scene:
        cairn = scene.start()
        cairn.fill("orders")
        client = Member(cairn.bootstrap, "worker", "billing", "orders").client
        # OffsetCommit 2 has a retention time, here of 1 ms.
        row = struct.pack(">iq", 0, 3) + string("")
        client.call(wire.OFFSET_COMMIT, 2, string("billing") + struct.pack(">i", -1) + string("") + struct.pack(">q", 1) +
                    array([string("orders") + array([row])]))
        cairn.expect("group billing", "offsets_expired", "offsets.retention.minutes", options=SOON)


# ---- disks ----

def a_disk_fills(_):
    with Scene(1) as scene:
        disk, cairn = scene.small_disk(1, 800 * MIB), scene.start()
        cairn("topic", "create", "orders")
        cairn("produce", "orders", stdin="order\n")
        leave_free(disk, 79 * MIB)
        scene.keep_writing("orders", size=2000)
        finding = cairn.expect("broker 1", "disk_filling", "orders-0", options=SAMPLED)
        assert any("is full in" in line for line in finding["evidence"]), finding
        disk.fill()
        cairn.expect("topic orders", "disk_full")


def retention_cannot_free_a_disk(_):
    with Scene(1, log_cleaner_enable="false", log_retention_check_interval_ms=200) as scene:
        disk, cairn = scene.small_disk(1), scene.start()
        records = ("key:" + "x" * 100_000 + "\n") * 30
        cairn("topic", "create", "future", "-c", f"segment.bytes={MIB}", "-c", f"message.timestamp.after.max.ms={2**62}")
        cairn("produce", "future", "--timestamp", now_ms() + 10**10, stdin=records)
        cairn("topic", "create", "active", "-c", "retention.bytes=1000")
        cairn("topic", "create", "compacted", "-c", "cleanup.policy=compact")
        for topic in ("active", "compacted"):
            cairn("produce", topic, "-K", ":", stdin=records)
        leave_free(disk, 9 * MIB)
        for topic, code, cause in (("future", "retention_future_timestamps", "future timestamp"),
                                   ("active", "retention_active_segment", "active segment"),
                                   ("compacted", "retention_cleaner", "log.cleaner.enable")):
            cairn.expect(f"topic {topic}", code, cause)


def the_metadata_disk_is_full(_):
    with Scene(1) as scene:
        disk, cairn = scene.small_disk(1, with_metadata=True), scene.start()
        client, names = wire.Client(cairn.bootstrap, 30), (f"topic-{number}" for number in range(200))
        disk.fill()
        assert any(client.create_topic(name, 500) != 0 for name in names)
        cairn.expect("", "metadata_disk_full", "metadata.log.dir")


# ---- nodes and addresses ----

def a_voter_belongs_to_another_cluster(_):
    with Scene() as scene:
        cairn, node = scene.start(), scene.node(3)
        node.kill()
        stranger = Cairn(scene.folder / "stranger", node_id=3, listeners=node.settings["listeners"],
                         controller_quorum_voters=f"3@127.0.0.1:{node.controller_port}")
        scene.enter_context(running(stranger))
        cairn.expect("", "foreign_cluster_id", "another cluster ID")


def a_remote_client_is_told_a_loopback_address(_):
    with Scene(1) as scene:
        cairn = scene.start()
        cairn("topic", "create", "orders")
        for _ in range(3):
            with contextlib.closing(NamedClient(cairn.bootstrap, "remote", source=REMOTE)) as client:
                client.partitions("orders")
        cairn.expect("client remote", "advertised_loopback_address", cairn.bootstrap)


def file_descriptors_run_short(_):
    with Scene(1) as scene:
        node = scene.node(1)
        # Inherited descriptors make up for the connections that the node would reject.
        inherited = 'for _ in {1..40}; do exec {fd}</dev/null; done; exec prlimit --nofile=300 "$@"'
        scene.enter_context(running(node, start=lambda: node.start(prefix=["bash", "-c", inherited, "bash"])))
        scene.cairn("topic", "create", "orders", "--partitions", 200)
        scene.cairn("produce", "orders", "-K", ":", stdin="".join(f"{key}:order\n" for key in range(2000)))
        while len(os.listdir(f"/proc/{node.process.pid}/fd")) < 242:
            scene.enter_context(contextlib.closing(wire.Client(node.bootstrap))).call(wire.API_VERSIONS, 0, b"")
        scene.cairn.expect("broker 1", "few_file_descriptors", "of its 300")


def replicas_share_a_rack_and_a_feature_is_outdated(_):
    with Scene() as scene:
        for node, rack in zip(scene.nodes, "aab"):
            node.settings["broker.rack"] = rack
        cairn = scene.start()
        cairn("feature", "downgrade", "group.version=0")
        assert "group.version" in str(cairn.expect("", "features_outdated")["evidence"])
        cairn("topic", "create", "orders", "--assign", "1,2")
        cairn.expect("topic orders", "single_rack", "same rack")


def enter_namespaces():
    need_long_tests()
    unshare = ["unshare", "--map-root-user", "--net", "--mount"]
    if not os.environ.get(IN_NAMESPACES):
        if not shutil.which("ip") or subprocess.run([*unshare, "true"], capture_output=True).returncode != 0:
            skip("this user may not create namespaces, or iproute2 is missing")
        os.execvpe("unshare", [*unshare, sys.executable, *sys.argv], os.environ | {IN_NAMESPACES: "1"})
    run("ip", "link", "set", "lo", "up")
    run("ip", "address", "add", f"{REMOTE}/32", "dev", "lo")


def main():
    enter_namespaces()
    cases = Cases()
    cases.run(contextlib.nullcontext, a_followers_directory_fails, a_follower_recovers_its_logs, a_followers_disk_is_full,
              followers_cannot_reach_the_leader, a_follower_is_slower_than_the_producers, a_broker_keeps_pausing,
              the_only_replicas_disk_is_replaced, a_throttle_is_below_the_inflow, the_leader_flushes_slowly, a_follower_flushes_slowly,
              requests_wait_for_memory, one_partition_takes_most_bytes, one_broker_leads_too_much,
              a_group_reads_more_slowly_than_the_producers_write, keys_are_skewed, offsets_expire, a_disk_fills,
              retention_cannot_free_a_disk, the_metadata_disk_is_full, a_voter_belongs_to_another_cluster,
              a_remote_client_is_told_a_loopback_address, file_descriptors_run_short, replicas_share_a_rack_and_a_feature_is_outdated,
              at_once=2)
    cases.finish()


if __name__ == "__main__":
    main()
