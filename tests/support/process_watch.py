# SPDX-License-Identifier: Apache-2.0
"""Finds faults of child processes that a test's own assertions may miss: a crash of one of Cairn's programs, a sanitizer
report, and a node that exits although the test neither ended it nor waited for its exit."""
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile

CRASHES = {signal.SIGABRT, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGSEGV, signal.SIGSYS, signal.SIGTRAP}
ENDING = {signal.SIGINT, signal.SIGKILL, signal.SIGTERM}
NODES = {"cairnd", "kafka.Kafka"}
PROGRAMS = re.compile(r"cairn|cairn_parse|example_\w+|kafka-[\w.-]+")  # the last are links to cairn
SANITIZERS = ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS")


class WatchedProcess(subprocess.Popen):
    """Replaces subprocess.Popen during tests, so that no way of starting a program escapes the watch."""
    watched = []

    def __init__(self, args, *arguments, **options):
        self.is_exit_expected = self.was_found_dead = False
        self.sent_signal = 0
        super().__init__(args, *arguments, **options)
        words = [args] if isinstance(args, str | bytes | os.PathLike) else args
        self.is_node = any(os.path.basename(str(word)) in NODES for word in words)
        if self.is_node or PROGRAMS.fullmatch(os.path.basename(str(words[0]))):
            self.watched.append(self)

    def expect_exit(self):
        """For a node that must exit by itself, and whose exit the test observes without wait()."""
        self.is_exit_expected = True

    def send_fatal_signal(self, number):
        """For a test of what a crash leaves. Any other crash is still a fault."""
        self.sent_signal = number
        super().send_signal(number)

    def send_signal(self, number):
        if number in ENDING and not self.is_exit_expected:
            self.was_found_dead = self.was_found_dead or self.poll() is not None
            self.is_exit_expected = not self.was_found_dead
        super().send_signal(number)

    def wait(self, timeout=None):
        code = super().wait(timeout)
        self.is_exit_expected = self.is_exit_expected or not self.was_found_dead
        return code

    def fault(self):
        command = " ".join(map(str, self.args))[-300:]
        if -self.returncode in CRASHES - {self.sent_signal}:
            return f"crashed with {signal.Signals(-self.returncode).name}: {command}"
        if self.is_node and not self.is_exit_expected:
            return f"a node exited unexpectedly with {self.returncode}: {command}"
        return None


class ProcessWatch:
    def __init__(self):
        subprocess.Popen = WatchedProcess
        self.reports = pathlib.Path(tempfile.mkdtemp(prefix="cairn-test-sanitizers-"))
        self.reports.chmod(0o777)  # some nodes run as another user
        for name in SANITIZERS:
            os.environ[name] = ":".join(filter(None, (os.environ.get(name), f"log_path={self.reports}/report")))

    def take_faults(self):
        """The faults since the last call."""
        ended = [process for process in WatchedProcess.watched if process.poll() is not None]
        faults = [fault for process in ended if (fault := process.fault())]
        for process in ended:
            WatchedProcess.watched.remove(process)
        for report in sorted(self.reports.iterdir()):
            faults.append(f"sanitizer report:\n{report.read_text(errors='replace')[:20000]}")
            report.unlink()
        return faults

    def close(self):
        for process in WatchedProcess.watched:
            process.kill()
            process.wait()
        shutil.rmtree(self.reports)
