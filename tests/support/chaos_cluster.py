# SPDX-License-Identifier: Apache-2.0
"""Three nodes that chaos_test.py breaks: gates between them that can be cut, one of them on a small disk."""
import errno
import os
import shutil
import time

import fault_shim
from cairn_process import Cairn, free_port, run
from clusters import Cluster
from links import Links
from mounts import fill, private_mounts
from node_metrics import active_of, metric
from waiting import WAIT_SECONDS, TimedOut, poll, wait_for_records
from wire import Client

SIZE, PARTITIONS = 3, 6
SMALL_DISK = 768 << 20


class Node(Cairn):
    def __init__(self, directory, id_):
        super().__init__(directory, node_id=id_)
        self.id, self.links, self.environment = id_, None, None
        self.inner_port = free_port()
        self.gates = {"INTERNAL": free_port(), "CONTROLLER": free_port()}

    def chaos_settings(self, voters):
        return {
            "listeners": f"PLAINTEXT://127.0.0.1:{self.port},INTERNAL://127.0.0.1:{self.inner_port},"
                         f"CONTROLLER://127.0.0.1:{self.controller_port}",
            "advertised.listeners": f"PLAINTEXT://127.0.0.1:{self.port},INTERNAL://127.0.0.1:{self.gates['INTERNAL']},"
                                    f"CONTROLLER://127.0.0.1:{self.gates['CONTROLLER']}",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT",
            "inter.broker.listener.name": "INTERNAL", "controller.quorum.voters": voters,
            "offsets.topic.num.partitions": 4,
            "transaction.state.log.replication.factor": SIZE, "transaction.state.log.num.partitions": 4,
            "log.retention.ms": -1,
            "metadata.log.max.record.bytes.between.snapshots": 20000, "leader.imbalance.check.interval.seconds": 10}

    def spawn(self, prefix=(), environment=None):
        super().spawn(prefix, self.environment)
        self.links.started(self.id, self.process.pid)

    def ended(self):
        return self.process.poll() is not None

    def signal(self, number):
        self.process.send_signal(number)


class SmallDisk:
    """A file system of its own for a node; a ballast takes what is left of it."""

    def __init__(self, node, size=SMALL_DISK):
        self.root = node.directory / "data"
        self.root.mkdir(parents=True)
        run("mount", "-t", "tmpfs", "-o", f"size={size}", "none", self.root)
        self.ballast = self.root / ".ballast"

    def fill(self):
        fill(self.ballast)

    def free(self):
        self.ballast.unlink(missing_ok=True)  # one round may fill it twice

    def close(self):
        run("umount", "-l", self.root)


class ShimDisk:
    """Where nothing may be mounted: the system's calls fail as on a full disk."""

    def __init__(self, node):
        self.disk = fault_shim.FaultyDisk(fault_shim.SHIM, node.directory)
        self.disk.set(journal=0)
        node.environment = fault_shim.preloaded(self.disk)

    def fill(self):
        self.disk.fail(fault_shim.WRITE | fault_shim.ALLOCATE, errno.ENOSPC, 0.5)

    def free(self):
        self.disk.heal()

    def close(self):
        self.disk.heal()


def leaders_of(nodes, topic):
    """{partition: (leader, replicas in sync)}; empty while no node says."""
    for node in nodes:
        try:
            client = Client(node.bootstrap, 3)
            try:
                return client.partitions(topic)
            finally:
                client.close()
        except (OSError, AssertionError):
            continue
    return {}


class ChaosCluster(Cluster):
    topic, partitions = "chaos", PARTITIONS

    def __init__(self, directory):
        super().__init__(directory, SIZE)
        self.disk = SmallDisk(self.nodes[-1]) if private_mounts() else ShimDisk(self.nodes[-1])
        self.links = Links([(node.gates[name], target, node.id) for node in self.nodes
                            for name, target in (("INTERNAL", node.inner_port), ("CONTROLLER", node.controller_port))])
        for node in self.nodes:
            node.links = self.links

    def create_node(self, directory, id_):
        directory.mkdir()
        return Node(directory, id_)

    def shared_settings(self, node):
        voters = ",".join(f"{one.id}@127.0.0.1:{one.gates['CONTROLLER']}" for one in self.nodes)
        return super().shared_settings(node) | node.chaos_settings(voters)

    def __exit__(self, kind, *details):
        """What is to be kept is copied from the small disk, which goes with this process."""
        super().__exit__(kind, *details)
        self.links.close()
        if (kind or os.environ.get("CAIRN_KEEP")) and isinstance(self.disk, SmallDisk):
            shutil.copytree(self.disk.root, self.disk.root.parent / "data.kept", ignore=lambda *_: [".ballast"])
        self.disk.close()

    def leaders(self):
        return leaders_of(self.nodes, self.topic)

    def unhealthy(self):
        """What is not as it should be; None where all is well."""
        if any(node.ended() for node in self.nodes):
            return "a node is down"
        if not active_of(self.nodes):
            return "no active controller"
        for node in self.nodes:
            if metric(node, "kafka_server_replicamanager_underreplicatedpartitions") != 0:
                return f"node {node.id} leads partitions with replicas out of sync"
            if metric(node, "kafka_controller_kafkacontroller_activebrokercount") != SIZE:
                return f"node {node.id} does not see {SIZE} brokers that serve"
            if metric(node, "kafka_controller_kafkacontroller_offlinepartitionscount") != 0:
                return "offline partitions"
        found = self.leaders()
        short = [index for index, (leader, isr) in found.items() if leader < 0 or len(isr) < SIZE]
        return None if len(found) == PARTITIONS and not short else f"partitions {short or 'unknown'} are not in sync"

    def wait_until_healthy(self):
        began, last = time.monotonic(), ["unknown"]

        def healthy():
            last[0] = self.unhealthy()
            return last[0] is None
        if not poll(healthy):
            raise TimedOut(f"not healthy {WAIT_SECONDS} s after the last fault: {last[0]}")
        return time.monotonic() - began


def read_partition(cluster, index):
    """From its leader, which may give way to the preferred one meanwhile."""
    leader, _ = cluster.leaders().get(index, (-1, []))
    if leader < 0:
        return None
    try:
        client = Client(cluster.nodes[leader - 1].bootstrap)
        try:
            known = client.latest_offset(cluster.topic, index) is not None
            return client.read_all(cluster.topic, index, 0, 1) if known else None
        finally:
            client.close()
    except (OSError, AssertionError):
        return None


def read_log(cluster):
    log = {}

    def read(index):
        log[index] = read_partition(cluster, index)
        return log[index] is not None
    for index in range(cluster.partitions):
        wait_for_records(lambda: read(index), f"reading partition {index}")
    return log
