# SPDX-License-Identifier: Apache-2.0
"""The two servers a benchmark compares, behind one face: start, address, pid, command, stop."""

import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
from cairn_process import free_port  # noqa: E402

NEVER = "9223372036854775807"  # Kafka's default of flush.messages


def wait_for_port(port, seconds=60):
    for _ in range(seconds * 50):
        try:
            socket.create_connection(("127.0.0.1", port), 1).close()
            return
        except OSError:
            time.sleep(0.02)
    raise SystemExit(f"nothing listens on port {port}")


class Server:
    def pids(self):
        return [self.pid]


class Cairn(Server):
    def __init__(self, root, shards=0):
        self.label = f"cairn-{shards}" if shards else "cairn"
        self.directory = os.path.join(root, self.label)
        self.data = os.path.join(self.directory, "data")
        os.makedirs(self.directory, exist_ok=True)
        self.port, controller = free_port(), free_port()
        self.bootstrap = f"127.0.0.1:{self.port}"
        self.listeners = f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{controller}"
        self.places = {"data": self.data}  # what rows name in braces
        self.command = ["build/release/bin/cairnd"]
        self.configure({"log.dirs": self.data, "listeners": self.listeners, "cairn.http.listener": "",
                        "log.flush.interval.messages": NEVER, "cairn.data.shards": str(shards)})
        self.process = None

    def configure(self, settings: dict[str, str]) -> None:
        for key, value in settings.items():
            self.command += ["--override", f"{key}={value}"]

    def start(self):
        with open(os.path.join(self.directory, "log"), "ab") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log)
        wait_for_port(self.port)
        self.pid = self.process.pid

    def stop(self, how=signal.SIGTERM):
        self.process.send_signal(how)
        self.process.wait()


class Kafka(Server):
    label = "kafka"

    def __init__(self, root, tool):
        self.tool = tool
        self.directory = os.path.join(root, "kafka")
        self.data = os.path.join(self.directory, "1")
        self.port = free_port()
        self.bootstrap = f"127.0.0.1:{self.port}"
        self.environment = dict(os.environ, KAFKA_PORT=str(self.port),
                                KAFKA_HEAP_OPTS="-Xms1G -Xmx1G")
        self.listeners = f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{self.port + 1}"
        self.places = {"data": self.data}
        self.command = None

    def configure(self, settings: dict[str, str]) -> None:
        self.environment["KAFKA_EXTRA_PROPERTIES"] = "".join(f"{key}={value}\n" for key, value in settings.items())

    def start(self):
        subprocess.run([self.tool, "start", self.directory], env=self.environment, check=True,
                       stdout=subprocess.DEVNULL)
        wait_for_port(self.port)
        with open(os.path.join(self.directory, "pids")) as pids:
            self.pid = int(pids.read().split()[0])
        with open(f"/proc/{self.pid}/cmdline", "rb") as words:
            self.command = words.read().decode().rstrip("\0").split("\0")

    def stop(self, how=signal.SIGTERM):
        os.kill(self.pid, how)
        while True:
            try:
                with open(f"/proc/{self.pid}/stat") as stat:
                    if stat.read().rsplit(")", 1)[1].split()[0] == "Z":
                        return
            except FileNotFoundError:
                return
            time.sleep(0.05)


def end(server):
    """Whatever its state."""
    try:
        server.stop(signal.SIGKILL)
    except (AttributeError, ProcessLookupError):
        pass


def remove(root):
    shutil.rmtree(root, ignore_errors=True)
