# SPDX-License-Identifier: Apache-2.0
"""A backup in a folder or a bucket, and what the tests compare between a source and its restored copy."""
import contextlib
import json
import subprocess

from cairn_process import CAIRN, run
from waiting import wait_until


class Backup:
    def __init__(self, cli, url):
        self.cli, self.url = cli, url

    def once(self, *options, code=0):
        """The point that it wrote."""
        return json.loads(self.cli("backup", "run", self.url, "--once", "--json", *options, code=code).splitlines()[-1])

    def listed(self, *options):
        history, = self.cli.json("backup", "list", self.url, *options)
        return history

    def files(self, kind):
        return sorted(path for path in self.url.glob(f"*/{kind}/*") if path.suffix != ".partial")

    @contextlib.contextmanager
    def running(self, log, interval="300ms"):
        """Yields the process, and a function that returns the points that it has written."""
        def points():
            return [json.loads(line) for line in log.read_text().splitlines(keepends=True) if line[0] == "{" and line[-1] == "\n"]
        command = self.cli.command("backup", "run", self.url, "--interval", interval, "--json")
        with log.open("w") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
            try:
                yield process, points
            finally:
                process.kill()


def await_point(points, after, kind="exact"):
    """The first such point whose cut was taken after the time, in seconds."""
    return wait_until(lambda: next((one for one in points() if one["kind"] == kind and one["time"] > after * 1000), None),
                      f"an {kind} point")


def lines(first, last, form="{}"):
    return "".join(form.format(number) + "\n" for number in range(first, last))


def records(cli, topic):
    """The committed records, without their topic."""
    printed = cli("consume", topic, "--exit", "--isolation", "committed", "--json").splitlines()
    return sorted((json.loads(line) | {"topic": None} for line in printed), key=lambda one: (one["partition"], one["offset"]))


def values(cli, topic):
    return [one["value"] for one in records(cli, topic)]


def bounds(cli, topic):
    """The start and the end of each partition."""
    def offsets(time):
        printed = run(CAIRN, "kafka-get-offsets", "--bootstrap-server", cli.bootstrap, "--topic", topic, "--time", time)
        return [int(line.rpartition(":")[2]) for line in sorted(printed.split())]
    return list(zip(offsets(-2), offsets(-1), strict=True))


def committed(cli, group):
    described, = cli.json("group", "describe", group)
    return {(one["topic"], one["partition"]): one["committed"] for one in described["partitions"]}


def refusal(cli, *words, code=1):
    done = cli.attempt(*words)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stderr
