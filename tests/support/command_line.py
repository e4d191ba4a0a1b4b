# SPDX-License-Identifier: Apache-2.0
"""The `cairn` command. The fixture `cli` provides it for the test's cluster."""
import contextlib
import json
import subprocess

from cairn_process import CAIRN
from waiting import WAIT_SECONDS


class Cli:
    """Runs `cairn` against these bootstrap servers, with these global options."""

    def __init__(self, bootstrap, *options, program=CAIRN):
        self.bootstrap, self.options, self.program = bootstrap, options, program

    def command(self, *words):
        return [str(word) for word in (self.program, "-b", self.bootstrap, *self.options, *words)]

    def attempt(self, *words, stdin="", seconds=WAIT_SECONDS):
        """The CompletedProcess, whatever its exit code."""
        return subprocess.run(self.command(*words), input=stdin, capture_output=True, text=True, timeout=seconds)

    def __call__(self, *words, code=0, **options):
        """The standard output of a command that must exit with `code`."""
        done = self.attempt(*words, **options)
        assert done.returncode == code, f"{words} exited with {done.returncode}:\n{done.stdout}\n{done.stderr}"
        return done.stdout

    def json(self, *words, **options):
        return json.loads(self(*words, "--json", **options))

    @contextlib.contextmanager
    def in_background(self, *words):
        process = subprocess.Popen(self.command(*words), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            yield process
        finally:
            process.kill()
            process.wait()


class KafkaTool(Cli):
    """Runs `cairn` as one of Kafka's tools, such as "topics"."""

    def __init__(self, name, bootstrap=None):
        super().__init__(bootstrap, f"kafka-{name}", *(("--bootstrap-server", bootstrap) if bootstrap else ()))

    def command(self, *words):
        return [str(word) for word in (self.program, *self.options, *words)]

    def __call__(self, *words, code=0, **options):
        """Both outputs, because the tools differ in where they print errors."""
        done = self.attempt(*words, **options)
        assert done.returncode == code, done
        return done.stdout + done.stderr
