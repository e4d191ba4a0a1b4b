# SPDX-License-Identifier: Apache-2.0
"""A cluster of real Cairn or Kafka nodes on loopback. The fixtures `cluster` and `kafka` provide one."""
import contextlib
import os
import pathlib
import shutil
import tempfile

from cairn_process import Cairn, start_all
from kafka_process import Kafka
from needs import need_jars
from node_metrics import active_of
from waiting import WAIT_SECONDS, wait_until


class Cluster:
    """Nodes that are brokers and controllers. With three or more, topics have three replicas, and acks=all needs two.
    As a context manager it kills its nodes at the end, and prints the ends of their logs after a failure."""

    def __init__(self, directory, size=3, implementation=Cairn, **overrides):
        self.directory = pathlib.Path(directory)
        self.implementation = implementation
        self.nodes = [self.create_node(self.directory / str(id_) if size > 1 else self.directory, id_) for id_ in range(1, size + 1)]
        for node in self.nodes:
            if size > 1:
                node.settings |= self.shared_settings(node)
            node.settings |= {key.replace("_", "."): value for key, value in overrides.items()}

    def create_node(self, directory, id_):
        directory.mkdir(parents=True, exist_ok=True)
        # Kafka is formatted as Cairn formats itself: with a dynamic quorum.
        return Kafka(directory, kraft_version=1, node_id=id_) if self.implementation is Kafka else Cairn(directory, node_id=id_)

    def shared_settings(self, node):
        replicas = min(len(self.nodes), 3)
        settings = {"default.replication.factor": replicas, "min.insync.replicas": 2, "offsets.topic.replication.factor": replicas}
        if self.implementation is Kafka:
            return settings | {"controller.quorum.bootstrap.servers": self.bootstrap_controller}
        voters = ",".join(f"{self.id_of(one)}@127.0.0.1:{one.controller_port}" for one in self.nodes)
        return settings | {"controller.quorum.voters": voters, "cairn.http.listener": f"127.0.0.1:{node.http_port}"}

    @property
    def bootstrap(self):
        return ",".join(node.bootstrap for node in self.nodes)

    @property
    def bootstrap_controller(self):
        return ",".join(f"127.0.0.1:{node.controller_port}" for node in self.nodes)

    def id_of(self, node):
        return self.nodes.index(node) + 1

    def active(self, among=None, seconds=WAIT_SECONDS):
        """The node that is the active controller. Only Cairn's nodes serve the metric."""
        return wait_until(lambda: active_of(among or self.nodes), "one active controller", seconds)

    def start(self):
        if self.implementation is Kafka:
            need_jars()
            self.format_kafka()
        start_all(self.nodes)
        return self

    def format_kafka(self):
        voters = ",".join(f"{id_}@127.0.0.1:{node.controller_port}:Y2Fpcm4tdGVzdC1kaXItM{'AQg'[id_ - 1]}"
                          for id_, node in enumerate(self.nodes, 1))
        for node in self.nodes:
            node.format(*(("--initial-controllers", voters) if len(self.nodes) > 1 else ()))

    def kill(self):
        for node in self.nodes:
            node.kill()

    def print_logs(self):
        for node in self.nodes:
            print(f"--- the end of the log in {node.directory}\n{node.log_tail()}")

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        if kind:
            self.print_logs()
        self.kill()


@contextlib.contextmanager
def temporary_folder():
    """CAIRN_KEEP=1 keeps it. Its path is short, because some tests put Unix sockets in it."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix="cairn-test-"))
    try:
        yield folder
    finally:
        if not os.environ.get("CAIRN_KEEP"):
            shutil.rmtree(folder, ignore_errors=True)


@contextlib.contextmanager
def temporary_cluster(size=3, start=True, **overrides):
    """For a test that needs more clusters than the fixtures provide."""
    with temporary_folder() as folder, Cluster(folder, size, **overrides) as cluster:
        yield cluster.start() if start else cluster


@contextlib.contextmanager
def temporary_node(**overrides):
    with temporary_cluster(1, **overrides) as cluster:
        yield cluster.nodes[0]


def temporary_kafka(**overrides):
    return temporary_node(implementation=Kafka, **overrides)
