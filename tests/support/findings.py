# SPDX-License-Identifier: Apache-2.0
"""Runs `cairn why` and `cairn doctor`, waits for an expected finding, and has the clients with which tests inject causes.
CAIRN_SHOW_FINDINGS=1 prints each finding that a test accepts."""
import concurrent.futures
import contextlib
import json
import os
import re
import shlex
import shutil
import socket
import struct
import subprocess
import tempfile
import threading
import time

import wire
from cairn_process import CAIRN
from command_line import Cli
from group_wire import Group
from transaction_wire import coordinator_of
from waiting import WAIT_SECONDS, TimedOut, wait_for_records, wait_until
from wire import array, data, record_batch, string

USAGE_ERROR = 2
AN_HOUR_MS = 3_600_000
# The option that shortens the wait for a stall to one second.
SOON = ("--stalled-after", 1)
# Without this option, a diagnosis reports a broker as unreachable after 2.5 s. It is for clusters whose unfenced brokers all run.
LONG_TIMEOUT = ("--timeout", WAIT_SECONDS)
# Settings for a single node that starts quickly.
ALONE = {"offsets.topic.num.partitions": 2, "transaction.state.log.num.partitions": 2,
         "transaction.state.log.replication.factor": 1, "transaction.state.log.min.isr": 1}
# The number of consecutive results that must be free of findings.
CLEAN_RESULTS = 4
STEADY_RESULTS = 8
DESTRUCTIVE = re.compile(r"^cairn (\w+ (delete|reset|abort|remove|unregister)|cluster elect unclean)\b")
# These are true of a healthy cluster on a busy machine. diagnosis_faults_test.py injects their causes, and does not ignore them.
SLOW_MACHINE = ("produce_slow", "produce_slow_flush", "produce_slow_follower", "produce_slow_pause", "broker_paused", "disk_slow")
PARSED = set()


def is_about_this_machine(finding):
    """Whether the finding only says that other programs slow down the machine of the test, or fill its disk."""
    if finding["code"] in SLOW_MACHINE:
        return True
    if finding["code"] == "disk_filling" and "full in about" in finding["summary"] and "GiB" in finding["summary"]:
        return True
    usage = shutil.disk_usage(tempfile.gettempdir())
    return usage.free < usage.total / 10 and finding["code"].startswith(("disk_filling", "retention_"))


class Operator(Cli):
    """Runs diagnoses. `ignores` selects findings that are true of the test machine, not of the test."""

    def __init__(self, bootstrap, *options, ignores=is_about_this_machine):
        super().__init__(bootstrap, *options)
        self.ignores = ignores

    def diagnose(self, subject, *options):
        """The JSON about a subject such as "group billing", or "" for the cluster. Without JSON, "findings" is None."""
        words = ("why", *subject.split(" ", 1)) if subject else ("doctor",)
        done = self.attempt(*words, "--json", *(() if "--sample" in options else ("--sample", 0)), *options)
        assert done.returncode in (0, 1), (subject, done.returncode, done.stderr)
        if not done.stdout:
            return {"findings": None, "error": done.stderr}
        result = json.loads(done.stdout)
        needs_action = any(finding["severity"] != "info" for finding in result["findings"])
        assert done.returncode == (needs_action or not result["complete"]), (done.returncode, result)
        result["findings"] = [finding for finding in result["findings"] if not self.ignores(finding)]
        return result

    def await_diagnosis(self, subject, accepts, what, options=(), seconds=WAIT_SECONDS):
        deadline = time.monotonic() + seconds
        while (result := self.diagnose(subject, *options))["findings"] is None or not accepts(result["findings"]):
            if time.monotonic() > deadline:
                raise TimedOut(f"expected {what} for {subject or 'the cluster'}, found {json.dumps(result)}")
            time.sleep(0.25)
        return result

    def expect(self, subject, code, *in_cause, options=(), after=(), seconds=WAIT_SECONDS):
        """Waits until the first finding has this code, and these texts in its cause. Only the codes in `after` may precede it."""
        def first(findings):
            return next((finding for finding in findings if finding["code"] not in after), None)

        def accepts(findings):
            finding = first(findings)
            return finding and finding["code"] == code and all(str(text) in finding["cause"] for text in in_cause)
        finding = first(self.await_diagnosis(subject, accepts, f"{code} with {in_cause}", options, seconds)["findings"])
        if os.environ.get("CAIRN_SHOW_FINDINGS"):
            print("  ", json.dumps(finding), flush=True)
        assert finding["summary"] and finding["cause"] and finding["next_command"], finding
        assert not DESTRUCTIVE.search(finding["next_command"]), finding
        for command in (finding["next_command"], *(step["command"] for step in finding["later_steps"])):
            assert_parses(command)
        return finding

    def expect_steadily(self, subject, code, *in_cause, **how):
        """Like expect(), and the next results begin with the same code."""
        finding = self.expect(subject, code, *in_cause, **how)
        for _ in range(STEADY_RESULTS):
            time.sleep(0.3)
            result = self.diagnose(subject, *how.get("options", ()))
            if [one["code"] for one in result["findings"][:1]] != [code]:
                raise TimedOut(f"{subject} had {code}, and then {json.dumps(result)}")  # a stalled machine changes the incident
        return finding

    def expect_none(self, subject="", options=(), tolerates=lambda finding: False):
        """For a subject that should be healthy: any finding in several consecutive results fails. Returns the last result."""
        for index in range(CLEAN_RESULTS):
            time.sleep(0.25 if index else 0)
            result = self.diagnose(subject, *options)
            assert result["findings"] is not None and all(map(tolerates, result["findings"])), \
                f"expected no finding for {subject or 'the cluster'}, found {json.dumps(result)}"
        return result

    def expect_cleared(self, subject="", options=()):
        """For a subject whose problem was just removed: waits until it has no finding, and fails if one returns."""
        self.await_diagnosis(subject, lambda findings: not findings, "no finding", options)
        return self.expect_none(subject, options)

    def fill(self, topic, partitions=1, records=10):
        """Creates a topic whose partitions have records that are an hour old."""
        self("topic", "create", topic, "--partitions", partitions)
        for partition in range(partitions):
            self("produce", topic, "--partition", partition, "--timestamp", now_ms() - AN_HOUR_MS, stdin="record\n" * records)


def assert_parses(command):
    """The command gets a port that rejects connections, so that it changes nothing."""
    program, *words = shlex.split(command)
    if program != "cairn" or command in PARSED:
        return
    PARSED.add(command)
    # A command that is still running, such as one with --wait, has accepted its arguments.
    with socket.socket() as closed, contextlib.suppress(subprocess.TimeoutExpired):
        closed.bind(("127.0.0.1", 0))
        timeout = () if "--timeout" in words else ("--timeout", "0.05")
        done = subprocess.run([CAIRN, "-b", f"127.0.0.1:{closed.getsockname()[1]}", *timeout, *words],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=1)
        assert done.returncode != USAGE_ERROR, (command, done.stderr)


def now_ms():
    return int(time.time() * 1000)


class NamedClient(wire.Client):
    """A connection whose requests all have one client ID."""

    def __init__(self, bootstrap, client_id, **options):
        super().__init__(bootstrap, **options)
        self.client_id = client_id

    def send(self, key, version, body, client_id=None):
        return super().send(key, version, body, self.client_id)

    def write(self, topic, partition=0, values=(b"record",), timestamp=None):
        batch = record_batch(values, timestamp)
        wait_for_records(lambda: self.produce(topic, partition, batch)[0] == 0, f"a write to {topic}-{partition}")


class Member(Group):
    """One member of a group on a cluster of one node, with its own connection."""

    def __init__(self, bootstrap, client_id, group, topic):
        super().__init__(NamedClient(bootstrap, client_id), group, topic)
        self.id, self.generation = "", -1
        wait_until(lambda: coordinator_of(self.client, group, 0)[0] == 0 and self.fetch(None, -1, 0)[0] in (0, 69), "a coordinator")

    def send_join(self, session_ms=300_000, rebalance_ms=300_000, topics=None, protocol="range"):
        """JoinGroup 3, which needs no second request for the member ID."""
        subscription = struct.pack(">h", 0) + array([string(one) for one in topics or [self.topic]]) + struct.pack(">i", -1)
        body = string(self.name) + struct.pack(">ii", session_ms, rebalance_ms) + string(self.id) + string("consumer")
        self.client.send(wire.JOIN_GROUP, 3, body + array([string(protocol) + data(subscription)]))

    def receive_join(self):
        _, response = self.client.receive()
        response.take(4)
        error, self.generation, _, _, self.id = response.number("h"), response.number("i"), *(response.string() for _ in range(3))
        return error

    def enter(self, partitions=(0,), **how):
        """Joins as the leader and assigns these partitions to itself."""
        self.send_join(**how)
        assert (error := self.receive_join()) == 0, error
        assert (error := self.sync(self.id, self.generation, partitions)[0]) == 0, error
        return self

    def commit_at(self, offset, partition=0):
        row = struct.pack(">iq", partition, offset) + string("")
        body = string(self.name) + struct.pack(">i", self.generation) + string(self.id) + array([string(self.topic) + array([row])])
        response = self.client.call(wire.OFFSET_COMMIT, 5, body)
        assert response.data[-2:] == b"\0\0", response.data
        return self

    def exit(self, reason=None):
        """LeaveGroup 5, which has a reason. The version is flexible, which wire.py does not know for this API."""
        member = wire.compact(self.id) + wire.compact(None) + wire.compact(reason) + b"\0"
        self.client.call(wire.LEAVE_GROUP, 5, b"\0" + wire.compact(self.name) + wire.compact_array([member]) + b"\0")
        self.id = ""


@contextlib.contextmanager
def repeating(action, pause=0.1):
    """Calls the action again and again in another thread. An error of the action fails the block at its end."""
    stop = threading.Event()

    def repeat():
        while not stop.is_set():
            action()
            stop.wait(pause)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(repeat)
        try:
            yield
        finally:
            stop.set()
        running.result()
