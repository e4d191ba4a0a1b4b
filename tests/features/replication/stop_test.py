#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""SIGTERM in the middle of traffic: what cairnd has stored it has acknowledged, so that nobody sends it
again; and a command that is stopped delivers what it has taken."""
import fcntl
import os
import pathlib
import signal
import struct
import subprocess
import sys
import termios
import threading
import time

from cairn_process import CAIRN, run
from clusters import temporary_node, temporary_cluster
from waiting import wait_until
from wire import Client, record_batch

STOPS, PRODUCERS = 6, 4


class Producer(threading.Thread):
    """Sends one record after another with acks=all; never again what was refused."""

    def __init__(self, node, number):
        super().__init__()
        self.client, self.number, self.acknowledged, self.refused = Client(node.bootstrap), number, [], []

    def run(self):
        for i in range(1 << 20):
            value = f"{self.number}-{i}-{time.monotonic_ns()}".encode()
            try:
                code, _ = self.client.produce("t", self.number, record_batch([value]))
            except (OSError, AssertionError, TypeError):
                return  # the connection has gone
            (self.refused if code else self.acknowledged).append(value)


def what_is_stored_is_acknowledged(node):
    assert Client(node.bootstrap).create_topic("t", PRODUCERS) == 0
    acknowledged, refused, longest = [], [], 0
    for _ in range(STOPS):
        producers = [Producer(node, number) for number in range(PRODUCERS)]
        for producer in producers:
            producer.start()
        time.sleep(0.5)
        began = time.monotonic()
        node.stop()
        longest = max(longest, time.monotonic() - began)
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
    print(f"   {len(acknowledged)} acknowledged, {len(refused)} refused; the longest stop took {longest:.3f} s")


def a_stopped_command_delivers_what_it_has(node):
    """It waits for a broker that is away; asked again it ends without, and says what it does not know."""
    stored = lambda: run(CAIRN, "-b", node.bootstrap, "consume", "t", "-p", "0", "-o", "-5", "--exit").splitlines()  # noqa: E731
    for insisting in (False, True):
        process = subprocess.Popen([CAIRN, "-b", node.bootstrap, "produce", "t", "-p", "0"], stdin=subprocess.PIPE,
                                   stderr=subprocess.PIPE, text=True)
        give_line(process, f"first {insisting}")
        wait_until(lambda: f"first {insisting}" in stored(), 20, "the first line")
        node.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)  # other threads serve until one has taken the signal
        try:
            give_line(process, f"last {insisting}")
            process.terminate()
            assert "are acknowledged; interrupt again" in process.stderr.readline()
            if insisting:
                process.terminate()
                process.wait(20)  # the broker is still away
        finally:
            node.process.send_signal(signal.SIGCONT)
        process.wait(60)
        said = process.stderr.read()
        assert process.returncode == 1 and "stopped before the end of the input" in said, (process.returncode, said)
        assert ("may have been written" in said) == insisting, said
    assert "last False" in stored()


def give_line(process, line):
    """Returns once the command has taken it out of the pipe."""
    process.stdin.write(line + "\n")
    process.stdin.flush()
    unread = lambda: struct.unpack("i", fcntl.ioctl(process.stdin, termios.FIONREAD, bytes(4)))[0]  # noqa: E731
    wait_until(lambda: unread() == 0, 10, "reading")


def a_restart_of_all_nodes_is_not_reported_as_a_failure():
    with temporary_cluster() as cluster:
        run(CAIRN, "topic", "create", "t", "--partitions", "3", "--bootstrap", cluster.bootstrap)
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
                node.process.wait(30)
        cluster.start()
        for node in cluster.nodes:
            alarms = [line for line in node.log.read_text().splitlines()
                      if "controlled shutdown failed" in line or "DUPLICATE_BROKER_REGISTRATION" in line
                      or ("warning fencing" in line and "process has exited" in line)]
            assert not alarms, alarms


def main():
    a_restart_of_all_nodes_is_not_reported_as_a_failure()
    with temporary_node() as node:
        for check in (what_is_stored_is_acknowledged, a_stopped_command_delivers_what_it_has):
            check(node)
            print(f"ok {check.__name__}")


if __name__ == "__main__":
    main()
