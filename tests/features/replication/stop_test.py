# SPDX-License-Identifier: Apache-2.0
"""SIGTERM in the middle of traffic: what cairnd has stored it has acknowledged, so that nobody sends it
again; and a command that is stopped delivers what it has taken."""
import fcntl
import os
import re
import signal
import struct
import subprocess
import termios
import threading
import time

import pytest

from node_metrics import metrics
from waiting import WAIT_SECONDS, poll, wait_for_records, wait_until
from wire import Client, record_batch

STOPS, PRODUCERS = 6, 4
NEVER_SECONDS = 10 * WAIT_SECONDS
SCRUBBED_RECORDS, RECORD_BYTES = 20_000, 1000
SCRUB_RATE = SCRUBBED_RECORDS * RECORD_BYTES // NEVER_SECONDS

pytestmark = pytest.mark.seconds(15)


class Producer(threading.Thread):
    """Sends one record after another with acks=all; never again what was refused."""

    def __init__(self, node, number):
        super().__init__(daemon=True)
        self.client, self.number, self.acknowledged, self.refused = Client(node.bootstrap), number, [], []

    def run(self):
        for i in range(1 << 20):
            value = f"{self.number}-{i}-{time.monotonic_ns()}".encode()
            try:
                code, _ = self.client.produce("t", self.number, record_batch([value]))
            except OSError:
                return  # the connection has gone
            (self.refused if code else self.acknowledged).append(value)


def test_what_is_stored_is_acknowledged(node):
    assert Client(node.bootstrap).create_topic("t", PRODUCERS) == 0
    acknowledged, refused = [], []
    for _ in range(STOPS):
        producers = [Producer(node, number) for number in range(PRODUCERS)]
        for producer in producers:
            producer.start()
        wait_for_records(lambda: all(len(producer.acknowledged) >= 50 for producer in producers), "acknowledgements for all")
        node.stop()
        for producer in producers:
            producer.join()
            acknowledged += producer.acknowledged
            refused += producer.refused
        node.start()
    client = Client(node.bootstrap)
    stored = {value for partition in range(PRODUCERS) for _, value in client.read_all("t", partition)}
    assert stored >= set(acknowledged), "acknowledged and lost"
    twice = stored & set(refused)
    assert not twice, f"stored, and refused all the same: {sorted(twice)[:3]}"
    unanswered = len(stored) - len(acknowledged)
    assert unanswered == 0, f"{unanswered} records were stored and never acknowledged"


@pytest.mark.parametrize("insisting", [False, True], ids=["waiting", "insisting"])
def test_a_stopped_command_delivers_what_it_has(node, cli, insisting):
    """It waits for a broker that is away; asked again it ends without, and says what it does not know."""
    def stored():
        return cli("consume", "t", "-p", "0", "-o", "-5", "--exit").splitlines()
    cli("topic", "create", "t")
    process = subprocess.Popen(cli.command("--timeout", NEVER_SECONDS, "produce", "t", "-p", "0"),
                               stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    try:
        give_line(process, "first")
        wait_for_records(lambda: "first" in stored(), "the first line")
        node.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)  # other threads serve until one has taken the signal
        give_line(process, "last")
        process.terminate()
        assert "are acknowledged; interrupt again" in process.stderr.readline()
        if insisting:
            wait_until(lambda: exits_on_signal(process), "the command's exit while the broker is away")
        node.process.send_signal(signal.SIGCONT)
        process.wait(WAIT_SECONDS)
    finally:
        process.kill()
    said = process.stderr.read()
    assert process.returncode == 1 and "stopped before the end of the input" in said, (process.returncode, said)
    assert ("may have been written" in said) == insisting, said
    assert insisting or "last" in stored()


def exits_on_signal(process):
    """The command ignores a second signal that follows the first at once. After any other, it exits within a second."""
    process.terminate()
    return poll(lambda: process.poll() is not None, 3)


def give_line(process, line):
    """Returns once the command has taken it out of the pipe."""
    process.stdin.write(line + "\n")
    process.stdin.flush()
    unread = lambda: struct.unpack("i", fcntl.ioctl(process.stdin, termios.FIONREAD, bytes(4)))[0]  # noqa: E731
    wait_until(lambda: unread() == 0, "reading")


@pytest.mark.cluster(size=3)
def test_a_restart_of_all_nodes_is_not_reported_as_a_failure(cluster, cli):
    cli("topic", "create", "t", "--partitions", "3")
    for node in cluster.nodes:
        node.process.kill()
    cluster.kill()
    for node in cluster.nodes:
        node.log.unlink()
    for _ in range(2):
        cluster.start()
        for node in cluster.nodes:
            node.process.terminate()
        for node in cluster.nodes:
            node.process.wait(WAIT_SECONDS)
    cluster.start()
    for node in cluster.nodes:
        alarms = [line for line in node.log.read_text().splitlines()
                  if "controlled shutdown failed" in line or "DUPLICATE_BROKER_REGISTRATION" in line
                  or ("warning fencing" in line and "process has exited" in line)]
        assert not alarms, alarms


@pytest.mark.cluster(size=3, cairn_log_scrub_interval_ms=1000, cairn_log_scrub_bytes_per_second=SCRUB_RATE)
def test_a_stop_does_not_wait_for_the_scrub(node, cli):
    """The pass would take much longer than the wait for the stop."""
    cli("topic", "create", "t", "--partitions", 6)
    cli("perf", "produce", "t", "--records", SCRUBBED_RECORDS, "--size", RECORD_BYTES)
    wait_until(lambda: sum(metrics(node).get("cairn_log_scrubbed_bytes_total", {}).values()) > 3 * SCRUB_RATE, "the scrub")
    node.stop()


@pytest.mark.cluster(size=3)
def test_a_stopped_broker_gets_replicas_of_new_topics(cluster):
    cluster.nodes[2].stop()
    client = Client(cluster.nodes[0].bootstrap)
    wait_until(lambda: client.create_topic("t", replicas=3) == 0, "a topic with three replicas")


@pytest.mark.cluster(size=3)
@pytest.mark.parametrize("setting, is_controlled", [("true", True), ("FALSE", False)])
def test_controlled_shutdown_can_be_disabled(cluster, cli, setting, is_controlled):
    node = cluster.nodes[2]
    node.stop()
    node.settings["controlled.shutdown.enable"] = setting
    node.start()
    cli("topic", "create", "t", "--partitions", 3)
    segment = cluster.nodes[0].directory / "data/__cluster_metadata-0" / f"{0:020}.log"

    def controlled_shutdowns():
        return len(re.findall(r'(?i)InControlledShutdown\W+1\b', cli("log", "dump", "--records", segment)))
    before = controlled_shutdowns()
    node.stop()
    cli("topic", "create", "later", "--replicas", 2)
    assert (controlled_shutdowns() > before) == is_controlled
