# SPDX-License-Identifier: Apache-2.0
"""Java share consumers that run jobs, in processes that are started again after a crash (ShareWorkers.java)."""
import collections
import subprocess
import threading
import time

from cairn_process import ROOT, run
from kafka_process import JARS, java

SOURCE = ROOT / "tests/clients/kafka/ShareWorkers.java"


class ShareWorkers:
    """As a context manager it kills its processes at the end."""

    def __init__(self, folder, bootstrap, group, topic, processes=1, threads=1, **settings):
        run("javac", "-proc:none", "-cp", f"{JARS}/*", "-d", folder, SOURCE)
        self.command = java("ShareWorkers", bootstrap, group, topic, threads,
                            *(f"{key.replace('_', '.')}={value}" for key, value in settings.items()), heap="64m")
        self.command[self.command.index("-cp") + 1] += f":{folder}"
        self.started, self.done = collections.Counter(), collections.Counter()
        self.began, self.timeline = time.monotonic(), []
        self.lock, self.running, self.is_stopping = threading.Lock(), set(), False
        self.supervisors = [threading.Thread(target=self.supervise, daemon=True) for _ in range(processes)]
        for supervisor in self.supervisors:
            supervisor.start()

    def supervise(self):
        while True:
            with self.lock:
                if self.is_stopping:
                    return
                process = subprocess.Popen(self.command, stdout=subprocess.PIPE, text=True)
                self.running.add(process)
            with process:
                for line in process.stdout:
                    self.count(line.split())

    def count(self, words):
        with self.lock:
            self.timeline.append(f"{time.monotonic() - self.began:.1f} s: {' '.join(words)}")
            match words:
                case ["start", job, _]:
                    self.started[job] += 1
                case ["done", job, _]:
                    self.done[job] += 1

    def __enter__(self):
        return self

    def __exit__(self, *_):
        with self.lock:
            self.is_stopping = True
            for process in self.running:
                process.kill()
        for supervisor in self.supervisors:
            supervisor.join()
