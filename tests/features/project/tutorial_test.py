# SPDX-License-Identifier: Apache-2.0
"""Follows docs/TUTORIAL.md in a temporary directory: saves its programs, runs its `sh` blocks in order, compares their
output with the `text` blocks that follow them, and checks the cluster's state after each section.

The test departs from the page in three ways only:
- `cairn local start` gets `--port 0`, which selects free ports;
- the page's bootstrap list is replaced by that of the started cluster;
- the two blocks that download clients are replaced by links into the test cache."""
import contextlib
import dataclasses
import json
import os
import pathlib
import re
import signal
import subprocess

import pytest

from cairn_process import CAIRN, PYTHON, ROOT, run
from kafka_process import JARS
from needs import need_clients, need_jars
from waiting import WAIT_SECONDS, wait_until

pytestmark = [pytest.mark.with_clients, pytest.mark.seconds(20)]

PAGE = ROOT / "docs/TUTORIAL.md"
PAGE_BOOTSTRAP = "127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094"
RECORDS = ["order-1 apples", "order-2 bread", "order-3 cheese", "order-4 dates", "order-5 eggs"]
BROKERS = {1, 2, 3}


@dataclasses.dataclass
class Step:
    language: str
    introduction: str  # the prose before the block
    code: str
    output: str | None = None

    @property
    def exit_status(self):
        stated = re.search(r"exits\s+with\s+status\s+(\d+):\s*$", self.introduction)
        return int(stated[1]) if stated else 0


def read_sections():
    """The steps of the page, by heading."""
    sections = {}
    for section in re.split(r"^## ", PAGE.read_text(), flags=re.MULTILINE):
        heading, _, body = section.partition("\n")
        for introduction, language, code in re.findall(r"(.*?)^```(\w*)\n(.*?)^```$", body, re.MULTILINE | re.DOTALL):
            steps = sections.setdefault(heading, [])
            if language == "text":
                steps[-1].output = code
            else:
                steps.append(Step(language, introduction, code))
    return sections


def is_running(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


class Terminal:
    """The reader's shell. Each block runs in its own bash, and its variables carry over to the next block."""

    def __init__(self, directory):
        self.work, self.saved_variables = directory / "work", directory / "variables"
        self.work.mkdir()
        self.cluster_directory = directory / "data/cairn-local"
        self.bootstrap = "127.0.0.1:1"  # never the default, even before the page sets the variable
        self.environment = {
            "PATH": f"{CAIRN.resolve().parent}{os.pathsep}{os.environ['PATH']}", "HOME": str(directory),
            "XDG_DATA_HOME": str(directory / "data"), "CAIRN_BOOTSTRAP": self.bootstrap,
            **{name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}}
        self.pids = {}
        self.first_leader = None

    def follow(self, step):
        if step.language != "sh":
            name = re.search(r"Save\s[^`]*`([\w.]+)`:\s*$", step.introduction)
            assert name, f"no sentence 'Save ... as `FILE`:' introduces this block:\n{step.code}"
            (self.work / name[1]).write_text(step.code)
        elif "pip install" in step.code:
            (self.work / "venv").symlink_to(PYTHON.parents[1])
        elif step.code.startswith("mvn "):
            self.link_jars(step.code)
        else:
            self.execute(step)

    def link_jars(self, commands):
        """Only the jars that the page downloads, so that a missing dependency fails the test."""
        (self.work / "lib").mkdir()
        for artifact, version in re.findall(r"-Dartifact=[\w.]+:([\w-]+):([\w.]+)", commands):
            jar = JARS / f"{artifact}-{version}.jar"
            assert jar.exists(), f"the page downloads {jar.name}, which is not in {JARS}"
            (self.work / "lib" / jar.name).symlink_to(jar)

    def execute(self, step):
        assert not re.search(r"\b(909[2-9]|9100)\b", step.code.replace(PAGE_BOOTSTRAP, "")), f"a default port in:\n{step.code}"
        commands = step.code.replace("cairn local start", "cairn local start --port 0").replace(PAGE_BOOTSTRAP, self.bootstrap)
        script = f"saved=$1; set -aeuo pipefail; trap 'env -0 > \"$saved\"' EXIT\n{commands}"
        with subprocess.Popen(["bash", "-c", script, "bash", self.saved_variables], cwd=self.work, env=self.environment, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, start_new_session=True) as shell:
            try:
                output, errors = shell.communicate(timeout=WAIT_SECONDS)
            except BaseException:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(shell.pid, signal.SIGKILL)
                raise
        transcript = f"\n{commands}--- stdout\n{output}--- stderr\n{errors}"
        assert shell.returncode == step.exit_status, f"exit status {shell.returncode}, expected {step.exit_status}:{transcript}"
        assert step.output in (None, output), f"the page shows\n{step.output}as the output of{transcript}"
        self.environment = dict(entry.split("=", 1) for entry in self.saved_variables.read_text().split("\0") if entry)
        if printed := re.search(r"^export CAIRN_BOOTSTRAP=(.+)$", output, re.MULTILINE):
            self.bootstrap = printed[1]

    def cairn(self, *words, check=True):
        return run(CAIRN, *words, env=self.environment, check=check)

    def partition(self):
        return json.loads(self.cairn("topic", "describe", "orders", "--json"))[0]["partitions"][0]

    def is_healthy(self):
        return json.loads(self.cairn("cluster", "health", "--json", check=False))["healthy"]

    def records(self):
        return self.cairn("consume", "orders", "--exit", "--format", r"%k %s\n").splitlines()

    def note_pids(self):
        status = json.loads(self.cairn("local", "status", "--json"))
        self.pids = {node["id"]: node["pid"] for node in status["nodes"]}

    def running_brokers(self):
        return {broker for broker, pid in self.pids.items() if is_running(pid)}

    def stop_cluster(self):
        if (self.cluster_directory / "cluster.json").exists():
            self.cairn("local", "stop", check=False)
        for broker in self.running_brokers():
            os.kill(self.pids[broker], signal.SIGKILL)


def cluster_is_running(terminal):
    terminal.note_pids()
    assert terminal.running_brokers() == BROKERS and terminal.is_healthy()


def topic_is_replicated(terminal):
    partition = terminal.partition()
    assert set(partition["isr"]) == BROKERS, partition
    terminal.first_leader = partition["leader"]


def topic_has(count):
    def check(terminal):
        assert (records := terminal.records()) == RECORDS[:count], records
    return check


def leader_has_changed(terminal):
    survivors = BROKERS - {terminal.first_leader}
    partition = terminal.partition()
    assert terminal.running_brokers() == survivors
    assert partition["leader"] in survivors and set(partition["isr"]) == survivors, partition
    assert not terminal.is_healthy()
    topic_has(5)(terminal)


def broker_has_rejoined(terminal):
    terminal.note_pids()
    assert terminal.running_brokers() == BROKERS
    wait_until(lambda: set(terminal.partition()["isr"]) == BROKERS, "the broker's return to the ISR")
    topic_has(5)(terminal)


def nothing_is_left(terminal):
    assert not terminal.running_brokers() and not terminal.cluster_directory.exists()


CHECKS = {
    "Start a cluster": cluster_is_running,
    "Create a topic": topic_is_replicated,
    "Produce and consume": topic_has(2),
    "Use Python": topic_has(3),
    "Use Java": topic_has(4),
    "Kill the leader": leader_has_changed,
    "Restart the broker": broker_has_rejoined,
    "Clean up": nothing_is_left,
}


def test_the_tutorial_works_as_written(folder):
    need_clients(PYTHON)
    need_jars()
    sections = read_sections()
    assert list(sections) == list(CHECKS), f"the sections with commands are {list(sections)}: update CHECKS"
    terminal = Terminal(folder)
    try:
        for heading, steps in sections.items():
            for step in steps:
                terminal.follow(step)
            CHECKS[heading](terminal)
            print(f"ok {heading}", flush=True)
    except BaseException:
        for log in sorted(terminal.cluster_directory.glob("node-*/cairnd.log")):
            print(f"--- {log.parent.name}", *log.read_text(errors="replace").splitlines()[-20:], sep="\n")
        raise
    finally:
        terminal.stop_cluster()
