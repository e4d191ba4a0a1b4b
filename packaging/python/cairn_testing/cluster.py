# SPDX-License-Identifier: Apache-2.0
"""A cluster of `cairn local` that belongs to this process."""

from __future__ import annotations

import atexit
import json
import os
import pathlib
import shutil
import tempfile
import time
from collections.abc import Mapping
from typing import Any, Protocol

from .programs import CairnError, run_cairn

COMMAND_SECONDS = 120
open_clusters: set[Cluster] = set()


def word_of(value: object) -> str:
    if value is None:
        raise TypeError("None is not a value; omit the setting or the argument")
    return os.fsdecode(value) if isinstance(value, bytes) else str(value)


def settings_as(option: str, settings: Mapping[str, object] | None) -> list[str]:
    """Writes Python's booleans and lists as Kafka does."""
    def text(value: object) -> str:
        if isinstance(value, (list, tuple)):
            return ",".join(map(text, value))
        return str(value).lower() if isinstance(value, bool) else word_of(value)
    return [f"{option}={key}={text(value)}" for key, value in (settings or {}).items()]


class Cluster:
    """Starts `brokers` nodes on free loopback ports, and creates `topics`, which maps names to numbers of partitions.

    `config` has broker settings, such as {"auto.create.topics.enable": False}. The files are in a new folder below `parent`.
    close(), or the end of a `with` block, kills the nodes and deletes the folder. The nodes also end with this process.
    Node IDs count from 1. With `port`, node 1 has that port, and the cluster uses 3 * `brokers` ports from there."""

    def __init__(self, brokers: int = 1, topics: Mapping[str, int] | None = None, config: Mapping[str, object] | None = None,
                 *, parent: str | os.PathLike[str] | None = None, port: int = 0) -> None:
        if not all(isinstance(one or {}, Mapping) for one in (topics, config)):
            raise TypeError('topics and config must be mappings, such as {"orders": 6} and {"num.partitions": 3}')
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="cairn-", dir=parent)).absolute()
        self._owner = os.getpid()
        self._nodes: dict[int, dict[str, Any]] = {}
        try:
            self._local("start", f"--brokers={brokers}", f"--port={port}", f"--owner={self._owner}", *settings_as("--override", config))
            for name, partitions in (topics or {}).items():
                self.create_topic(name, partitions)
        except BaseException:
            self.close()
            raise
        open_clusters.add(self)

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __repr__(self) -> str:
        return f"<Cluster at {self.bootstrap}, files in {self.directory}>"

    @property
    def bootstrap(self) -> str:
        """The value for a client's `bootstrap.servers`. It has all nodes, and never changes."""
        return ",".join(node["clients"] for node in self._nodes.values())

    @property
    def nodes(self) -> list[int]:
        return list(self._nodes)

    def create_topic(self, name: str, partitions: int = 1, config: Mapping[str, object] | None = None) -> None:
        """With up to three replicas. Returns when every running broker knows the topic."""
        self.run("topic", "create", f"--partitions={partitions}", *settings_as("--config", config), "--", name)
        for node in self._running() if len(self._nodes) > 1 else ():
            self._await_leader(name, 0, [node], COMMAND_SECONDS)

    def leader(self, topic: str, partition: int = 0, timeout: float = 30) -> int:
        """The node that leads the partition. After a fault, waits until a running node does."""
        try:
            return self._await_leader(topic, partition, self._running(), timeout)
        except CairnError as error:
            if 2 * len(running := self._running()) > len(self._nodes):
                raise
            raise CairnError(f"{error}\nAn election needs a majority of the nodes, but the running ones are {running}.") from None

    def kill(self, node: int, *more: int) -> None:
        """A crash: SIGKILL."""
        self._local("kill", *self._ids(node, *more))

    def stop(self, node: int, *more: int) -> None:
        """A clean shutdown, which first moves the leaderships."""
        self._local("stop", *self._ids(node, *more))

    def start(self, *nodes: int) -> None:
        """Starts these nodes again with their data; by default all that are down. wait_until_healthy() waits until they have caught up."""
        self._local("start", f"--owner={self._owner}", *self._ids(*nodes))

    def pause(self, node: int, *more: int) -> None:
        """A hang: connections stay open, but get no response."""
        self._local("pause", *self._ids(node, *more))

    def resume(self, node: int, *more: int) -> None:
        self._local("resume", *self._ids(node, *more))

    def wait_until_healthy(self, timeout: float = 60) -> None:
        """Until all nodes run, and all replicas are in sync."""
        if down := [node for node in self._nodes if node not in self._running()]:
            raise CairnError(f"the cluster cannot become healthy, because node {down[0]} is down; call start() or resume() first")
        self.run("cluster", "health", f"--wait={timeout}", timeout=timeout + COMMAND_SECONDS)

    def run(self, *arguments: object, stdin: str = "", timeout: float = COMMAND_SECONDS) -> str:
        """Runs a `cairn` command against the cluster, and returns its output: run("consume", "orders", "--exit")."""
        words = [word_of(one) for one in arguments]
        if words[:2] == ["local", "start"]:
            words.append(f"--owner={self._owner}")
        if words[:1] == ["local"]:
            return run_cairn([*words, f"--directory={self.directory}"], self.directory, {}, stdin, timeout)
        return self._run_at(self._running(), words, stdin, timeout)

    def log(self, node: int) -> str:
        self._ids(node)
        return pathlib.Path(self._nodes[node]["log"]).read_text(encoding="utf-8", errors="replace")

    def close(self) -> None:
        if os.getpid() != self._owner:  # a forked child
            return
        open_clusters.discard(self)
        if (self.directory / "cluster.json").exists():
            self._local("kill", "--all")
            self._local("stop")
        shutil.rmtree(self.directory, ignore_errors=True)

    def _ids(self, *nodes: int) -> list[str]:
        for node in nodes:
            if node not in self.nodes:
                raise ValueError(f"there is no node {node!r}; the IDs are {self.nodes}")
        return [str(node) for node in nodes]

    def _running(self) -> list[int]:
        """Read anew each time, because a node may also crash. `cairn local status` would wait for a cluster that has no quorum."""
        def runs(node: int) -> bool:
            try:
                pid = int((self.directory / f"node-{node}/pid").read_bytes())
                return pathlib.Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()[0] not in (b"T", b"Z")
            except (OSError, ValueError):
                return False
        return [node for node in self._nodes if runs(node)]

    def _local(self, *arguments: str) -> None:
        if not self.directory.exists():
            raise CairnError("the cluster is closed")
        output = run_cairn(["local", *arguments, f"--directory={self.directory}", "--json"], self.directory, {}, "", COMMAND_SECONDS)
        self._nodes = {node["id"]: node for node in json.loads(output)["nodes"]}

    def _run_at(self, nodes: list[int], arguments: list[str], stdin: str, timeout: float) -> str:
        if not nodes:
            raise CairnError("no node of the cluster is running")
        bootstrap = ",".join(self._nodes[node]["clients"] for node in nodes)
        return run_cairn(arguments, self.directory, {"CAIRN_BOOTSTRAP": bootstrap}, stdin, timeout)

    def _await_leader(self, topic: str, partition: int, asked: list[int], timeout: float) -> int:
        deadline = os.times().elapsed + timeout  # tests often freeze time.monotonic()
        while True:
            described, = json.loads(self._run_at(asked, ["topic", "describe", "--json", "--", topic], "", COMMAND_SECONDS))
            leaders: dict[int, int] = {one["partition"]: one["leader"] for one in described["partitions"]}
            if partition not in leaders:
                raise ValueError(f"{topic} has no partition {partition!r}; it has {len(leaders)}")
            if leaders[partition] in self._running():
                return leaders[partition]
            if os.times().elapsed > deadline:
                raise CairnError(f"no running node leads {topic}-{partition} after {timeout:g} s")
            time.sleep(0.02)


@atexit.register
def close_all() -> None:
    for cluster in list(open_clusters):
        cluster.close()


class ClusterFactory(Protocol):
    """The type of the fixture `cairn_cluster`."""

    def __call__(self, brokers: int = 1, topics: Mapping[str, int] | None = None, config: Mapping[str, object] | None = None,
                 *, port: int = 0) -> Cluster:
        ...
