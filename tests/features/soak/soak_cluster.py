# SPDX-License-Identifier: Apache-2.0
"""The nodes of the soak test. They have default settings, a remote store, and disks that flush slowly and can lose power."""
import contextlib
import subprocess

import fault_shim
from cairn_process import Cairn
from clusters import Cluster
from command_line import Cli
from resizing import new_node
from waiting import WAIT_SECONDS, poll

SIZE = 3
FLUSH_MICROSECONDS = 8000
# The other process tests set these keys to start quickly.
TEST_SETTINGS = ("group.initial.rebalance.delay.ms", "cairn.data.shards", "offsets.topic.replication.factor")


class SoakNode(Cairn):
    def __init__(self, directory, id_, violations):
        super().__init__(directory, node_id=id_)
        self.id, self.violations, self.starts = id_, violations, 0
        self.disk = fault_shim.FaultyDisk(fault_shim.SHIM, directory)
        self.disk.set(sync_delay_us=FLUSH_MICROSECONDS)

    @property
    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def spawn(self, prefix=(), environment=None):
        self.check_exit()
        if self.process:
            self.process.stdout.close()
        super().spawn(prefix, fault_shim.preloaded(self.disk))
        self.starts += 1

    def check_exit(self):
        """Notes a crash, or an exit that the test did not cause."""
        if self.process and not self.is_running and (fault := self.process.fault()):
            self.violations.note(f"node {self.id}: {fault}\n{self.log_tail()}")


class SoakCluster(Cluster):
    """`nodes` has every node that ever ran, and `members` those that are not decommissioned."""

    def __init__(self, directory, violations, size=SIZE):
        self.violations = violations
        self.store = directory / "store"
        self.store.mkdir()
        super().__init__(directory, size, cairn_remote_storage_url=f"file://{self.store}")
        for node in self.nodes:
            node.settings = {key: value for key, value in node.settings.items() if key not in TEST_SETTINGS}
        self.members = self.nodes[:]
        self.cli = Cli(self.bootstrap, "--timeout", WAIT_SECONDS // 2)

    def create_node(self, directory, id_):
        directory.mkdir(exist_ok=True)
        return SoakNode(directory, id_, self.violations)

    def add_broker(self):
        self.members.append(node := new_node(self))
        return node

    def cut_power(self, nodes, keep):
        """`keep` is the share of the unflushed writes that reach the disks."""
        for node in nodes:
            node.process.kill()
        for node in nodes:
            node.process.wait()
            node.disk.lose_power(keep)

    def start_stopped(self):
        """Starts them together, because a node is ready only with a quorum."""
        stopped = [node for node in self.members if not node.is_running]
        for node in stopped:
            node.spawn()
        for node in stopped:
            with self.violations.noting(f"the start of node {node.id}"):
                node.await_ready()

    def await_health(self):
        last = ["no response"]

        def is_healthy():
            self.start_stopped()
            with contextlib.suppress(subprocess.TimeoutExpired):
                done = self.cli.attempt("cluster", "health", "--wait", 10)
                last[0] = done.stdout + done.stderr
                return done.returncode == 0
        if not poll(is_healthy):
            self.violations.note(f"the cluster is not healthy {WAIT_SECONDS} s after a fault: {last[0]}")
