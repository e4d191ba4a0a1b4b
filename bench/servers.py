# SPDX-License-Identifier: Apache-2.0
"""Starts and stops Cairn and Kafka, with one node or several. Neither gets a flush setting."""

import contextlib
import ctypes
import os
import pathlib
import random
import re
import signal
import socket
import subprocess
import time
from collections.abc import Iterator

import watch
from protocol import Client, free_port, loop_disk, until

PROGRAMS = pathlib.Path(__file__).resolve().parents[1] / "build/release/bin"
SET_CHILD_SUBREAPER = 36
CAIRN, KAFKA = "Cairn", "Kafka"

Settings = dict[str, str]


def built_commit() -> str:
    version = subprocess.run([PROGRAMS / "cairnd", "--version"], check=True, capture_output=True, text=True).stdout
    found = re.search(r"\b[0-9a-f]{7,40}\b", version)
    return found[0][:8] if found else ""


def free_port_range(count: int) -> list[int]:
    """Consecutive ports, below the ephemeral ones and above those of free_port()."""
    while True:
        first = random.randrange(20000, 31000)
        try:
            for port in range(first, first + count):
                with socket.socket() as probe:
                    probe.bind(("127.0.0.1", port))
        except OSError:
            continue
        return list(range(first, first + count))


class Server:
    """Nodes that are both broker and controller, numbered from 1. Each is a child of this process."""

    def __init__(self, label: str, directory: pathlib.Path, ports: list[int]) -> None:
        self.label, self.directory, self.ports = label, directory, ports  # two ports per node
        self.nodes = list(range(1, len(ports) // 2 + 1))
        self.settings: Settings = {}  # read at the first start
        self.environment: Settings = {}  # of Cairn's processes, besides that of this one
        self.listeners: dict[str, str] = {}  # further addresses of node 1, by security protocol
        self.running: dict[int, int] = {}  # process ids, by node
        self.disks: dict[int, loop_disk.LoopDisk] = {}  # by node, if its log directory is on one
        directory.mkdir(parents=True)

    def command(self, node: int) -> list[str]:
        raise NotImplementedError

    def address(self, node: int = 1) -> str:
        return f"127.0.0.1:{self.ports[2 * node - 2]}"

    def controller_address(self, node: int) -> str:
        return f"127.0.0.1:{self.ports[2 * node - 1]}"

    def base_listeners(self, node: int = 1) -> str:
        return f"PLAINTEXT://{self.address(node)},CONTROLLER://{self.controller_address(node)}"

    def log_directory(self, node: int = 1) -> pathlib.Path:
        return self.directory / str(node)

    def pids(self) -> list[int]:
        return list(self.running.values())

    def start(self, *nodes: int) -> None:
        """Starts the given nodes, or all, and waits until they accept connections."""
        for node in nodes or self.nodes:
            command, log = self.command(node), str(self.directory / f"{node}.log")
            output = [(os.POSIX_SPAWN_OPEN, 1, log, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644), (os.POSIX_SPAWN_DUP2, 1, 2)]
            self.running[node] = os.posix_spawnp(command[0], command, os.environ | self.environment, file_actions=output)
        for node in nodes or self.nodes:
            until(lambda: Client(self.address(node)), f"node {node} of {self.label} to listen")

    def stop(self, *nodes: int, how: signal.Signals = signal.SIGTERM) -> None:
        """Signals the given nodes, or all, and waits until they have exited."""
        pids = [self.running.pop(node) for node in nodes or list(self.running)]
        for pid in pids:
            os.kill(pid, how)
        for pid in pids:
            os.waitpid(pid, 0)

    @contextlib.contextmanager
    def paused(self, node: int) -> Iterator[None]:
        """The node's connections stay open and its listeners accept new ones, but it sends no response."""
        pid = self.running[node]
        try:
            os.kill(pid, signal.SIGSTOP)
            yield
        finally:
            os.kill(pid, signal.SIGCONT)

    def admin(self, *words: str, stdin: str = "") -> str:
        command = [str(PROGRAMS / "cairn"), "-b", self.address(), *words]
        return subprocess.run(command, input=stdin, text=True, check=True, stdout=subprocess.PIPE).stdout

    def delete_topic(self, topic: str) -> None:
        """Returns when the files are removed, so that their removal does not run during the next measurement."""
        self.admin("topic", "delete", "--if-exists", topic)
        until(lambda: not any(self.directory.glob(f"*/{topic}-*")), f"{self.label} to delete {topic}")

    def segments(self, topic: str = "*") -> Iterator[pathlib.Path]:
        return self.directory.glob(f"*/{topic}-*/*.log")

    def settle(self) -> None:
        """Waits, at most 4 s, until the nodes together use less than a quarter of a core."""
        for _ in range(20):
            before = watch.cpu_seconds(self.pids())
            time.sleep(0.2)
            if watch.cpu_seconds(self.pids()) - before < 0.05:
                return


class Cairn(Server):
    def __init__(self, directory: pathlib.Path, nodes: int = 1, label: str = CAIRN) -> None:
        super().__init__(label, directory, [free_port() for _ in range(2 * nodes)])

    def command(self, node: int) -> list[str]:
        """The rebalance delay and the replication settings are those that the Kafka command gives to Kafka."""
        settings = {"log.dirs": str(self.log_directory(node)), "listeners": self.base_listeners(node), "cairn.http.listener": "",
                    "group.initial.rebalance.delay.ms": "0"}
        if len(self.nodes) > 1:
            voters = ",".join(f"{voter}@{self.controller_address(voter)}" for voter in self.nodes)
            settings |= {"process.roles": "broker,controller", "node.id": str(node), "controller.quorum.voters": voters,
                         "default.replication.factor": "3", "min.insync.replicas": "2"}
        overrides = [word for key, value in (settings | self.settings).items() for word in ("--override", f"{key}={value}")]
        return [str(PROGRAMS / "cairnd"), *overrides]


def with_slow_flushes(server: Cairn, microseconds: int) -> Cairn:
    server.environment = {"LD_PRELOAD": str(PROGRAMS.parent / "bench/libcairn_slow_flush.so"), "CAIRN_FLUSH_US": str(microseconds)}
    return server


class Kafka(Server):
    """The command of --with-kafka formats the nodes and starts them once. Restarts repeat their command lines."""

    def __init__(self, directory: pathlib.Path, tool: str, nodes: int = 1) -> None:
        super().__init__(KAFKA, directory, free_port_range(2 * nodes))
        self.tool = tool
        self.commands: dict[int, list[str]] = {}

    def command(self, node: int) -> list[str]:
        return self.commands[node]

    def start(self, *nodes: int) -> None:
        if self.commands:
            super().start(*nodes)
            return
        ctypes.CDLL(None).prctl(SET_CHILD_SUBREAPER, 1, 0, 0, 0)  # adopts the JVMs when the command exits
        properties = "".join(f"{key}={value}\n" for key, value in self.settings.items())
        environment = os.environ | {"KAFKA_PORT": str(self.ports[0]), "KAFKA_EXTRA_PROPERTIES": properties}
        pids = self.directory / "pids"
        try:
            subprocess.run([self.tool, "start", self.directory, str(len(self.nodes))], env=environment, check=True,
                           stdout=subprocess.DEVNULL)
        finally:
            self.running = dict(zip(self.nodes, map(int, pids.read_text().split() if pids.exists() else [])))
        for node, pid in self.running.items():
            self.commands[node] = pathlib.Path(f"/proc/{pid}/cmdline").read_text().rstrip("\0").split("\0")

    def version(self) -> str:
        jars = (os.path.basename(os.path.realpath(link)) for link in pathlib.Path(f"/proc/{self.running[1]}/fd").iterdir())
        return next((jar.removeprefix("kafka-clients-").removesuffix(".jar") for jar in jars if jar.startswith("kafka-clients-")), "")


def evict(path: pathlib.Path | str, keep_bytes: int = 0) -> None:
    """Drops a flushed file from the page cache, except for its last `keep_bytes`."""
    with open(path, "rb", buffering=0) as file:
        length = os.fstat(file.fileno()).st_size - keep_bytes
        if length > 0:
            os.posix_fadvise(file.fileno(), 0, length if keep_bytes else 0, os.POSIX_FADV_DONTNEED)
