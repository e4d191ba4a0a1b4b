# SPDX-License-Identifier: Apache-2.0
"""A real cairnd (and, for comparison, a real Kafka) as a child process: start, stop, kill, where its
files are. Every test uses a directory of its own and free ports, and ends only what it started."""
import contextlib
import os
import pathlib
import random
import select
import signal
import socket
import subprocess
import threading
import time

from waiting import WAIT_SECONDS, TimedOut

ROOT = pathlib.Path(__file__).resolve().parents[2]
LATEST_BUILD = max((ROOT / "build/release", ROOT / "build/test"),
                   key=lambda build: max((log.stat().st_mtime for log in build.glob(".ninja_log")), default=0))
BUILD = pathlib.Path(os.environ.get("CAIRN_BUILD", LATEST_BUILD)).resolve()
CAIRND = pathlib.Path(os.environ.get("CAIRND", BUILD / "bin/cairnd"))
CAIRN = pathlib.Path(os.environ.get("CAIRN", BUILD / "bin/cairn"))
CACHE = pathlib.Path(os.environ.get("CAIRN_TEST_CACHE",
                                    pathlib.Path.home() / ".cache/cairn-tests"))
# Other people's clients, as scripts/fetch-clients leaves them.
PYTHON = CACHE / "python/bin/python"
GO_CLIENT = CACHE / "go-client-6"


PORTS = random.Random()  # its own: tests seed the other
SIGNS = []  # UDP sockets: each keeps the TCP port of its number from other tests, for as long as this one runs


def free_port():
    """Below those that the system gives to connections, and that `cairn local` takes: nobody else is given it between
    now and when a server binds it, nor while one restarts."""
    while True:
        port = PORTS.randrange(10000, 20000)
        sign = socket.socket(type=socket.SOCK_DGRAM)
        with contextlib.suppress(OSError), socket.socket() as probe:
            sign.bind(("127.0.0.1", port))
            probe.bind(("127.0.0.1", port))
            SIGNS.append(sign)
            return port
        sign.close()


class Cairn:
    """One cairnd. Ports are taken once, so that a restart keeps its address."""
    program = CAIRND

    def __init__(self, directory, **overrides):
        self.directory = pathlib.Path(directory)
        self.port, self.controller_port, self.http_port = free_port(), free_port(), free_port()
        self.settings = {
            "process.roles": "broker,controller", "node.id": 1,
            "listeners": f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{self.controller_port}",
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.voters": f"1@127.0.0.1:{self.controller_port}",
            "log.dirs": self.directory / "data",
            "offsets.topic.replication.factor": 1,
            "group.initial.rebalance.delay.ms": 0,
            "cairn.data.shards": os.environ.get("CAIRN_DATA_SHARDS", 3),
        }
        self.settings.update({key.replace("_", "."): value for key, value in overrides.items()})
        self.process = None
        self.log = self.directory / "cairnd.log"

    @property
    def bootstrap(self):
        return f"127.0.0.1:{self.port}"

    def command(self):
        (self.directory / "server.properties").write_text(
            "".join(f"{key}={value}\n" for key, value in self.settings.items()))
        return [self.program, "--config", self.directory / "server.properties"]

    def start(self, prefix=(), environment=None, seconds=WAIT_SECONDS):
        """Starts it and returns the seconds until it said it was ready."""
        began = time.monotonic()
        self.spawn(prefix, environment)
        self.await_ready(seconds)
        return time.monotonic() - began

    def spawn(self, prefix=(), environment=None):
        self.directory.mkdir(parents=True, exist_ok=True)
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([*prefix, *self.command()], stdout=subprocess.PIPE, stderr=log,
                                            env={**os.environ, **(environment or {})})

    def await_ready(self, seconds=WAIT_SECONDS):
        readable, _, _ = select.select([self.process.stdout], [], [], seconds)
        line = self.process.stdout.readline().decode() if readable else ""
        if not line.startswith("ready "):
            if readable and not line:  # the node closed its output, so it is exiting: keep its exit code
                self.process.wait(seconds)
            self.kill()
            raise (AssertionError if readable else TimedOut)(f"no ready line, but {line!r}; its log ends:\n{self.log_tail()}")

    def log_tail(self, lines=30):
        return "\n".join(self.log.read_text(errors="replace").splitlines()[-lines:]) if self.log.exists() else ""

    def stop(self, seconds=WAIT_SECONDS):
        """SIGTERM; it must end by itself with 0."""
        self.process.send_signal(signal.SIGTERM)
        code = self.process.wait(seconds)
        if code != 0:
            raise AssertionError(f"cairnd ended with {code} after SIGTERM:\n{self.log_tail()}")

    def kill(self):
        if self.process and self.process.poll() is None:
            self.process.kill()
            self.process.wait()


def start_all(nodes, seconds=WAIT_SECONDS):
    """All at once, for each waits for the others, and in vain where one does not start."""
    failures = []

    def start(node):
        try:
            node.start(seconds=seconds)
        except Exception as failure:
            failures.append(failure)
            for other in nodes:
                other.kill()

    threads = [threading.Thread(target=start, args=(node,)) for node in nodes]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if failures:
        raise failures[0]


def run(*command, stdin=None, seconds=WAIT_SECONDS, check=True, **options):
    """Runs a command and returns what it printed; its failure is ours."""
    done = subprocess.run([str(part) for part in command], input=stdin, timeout=seconds, text=True,
                          capture_output=True, **options)
    if check and done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, command))} ended with {done.returncode}\n"
                             f"{done.stdout}\n{done.stderr}")
    return done.stdout
