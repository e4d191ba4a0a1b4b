#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""docker_engine.py COMMAND...: runs a command with a temporary Docker engine that has the base image of docker/Dockerfile.
It needs no registry, but root and `scripts/install-packages --with-docker`. scripts/test --all uses it if no engine runs.

    CAIRN_LONG_TESTS=1 python3 tests/support/docker_engine.py scripts/pytest tests/features/deployment
"""
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from cairn_process import ROOT, run
from debian_root import RELEASES, archive_of
from waiting import WAIT_SECONDS, wait_until

NOWHERE = "http://127.0.0.1:9"  # what is missing is refused at once, and no registry is asked for it


def bases():
    """The base images of the Dockerfile."""
    return sorted(set(re.findall(r"^FROM (\S+)", (ROOT / "docker/Dockerfile").read_text(), re.M)) - {"scratch"})


@contextlib.contextmanager
def engine():
    """The environment of commands that use it. What any engine adds to the host's firewall stays there."""
    directory = pathlib.Path(tempfile.mkdtemp(prefix="cairn-docker-"))
    address = f"unix://{directory}/socket"
    environment = {**os.environ, "DOCKER_HOST": address, "DOCKER_BUILDKIT": "0"}
    with open(directory / "log", "wb") as log:
        daemon = subprocess.Popen(
            [shutil.which("dockerd", path=os.environ["PATH"] + ":/usr/sbin"), "--host", address,
             "--data-root", directory / "data", "--exec-root", directory / "run", "--pidfile", directory / "pid"],
            stdout=log, stderr=log, env={**os.environ, "HTTP_PROXY": NOWHERE, "HTTPS_PROXY": NOWHERE})
    try:
        wait_until(lambda: daemon.poll() is not None or
                   subprocess.run(["docker", "version"], env=environment, capture_output=True).returncode == 0,
                   "the engine answers")
        if daemon.poll() is not None:
            sys.exit(f"dockerd ended:\n{(directory / 'log').read_text()[-2000:]}")
        for image in bases():
            run("docker", "import", archive_of(RELEASES[12]), image, env=environment, seconds=300)
        yield environment
    finally:
        daemon.terminate()
        daemon.wait(WAIT_SECONDS)
        for mounted in (directory / "run/netns").glob("*"):  # the engine leaves them
            subprocess.run(["umount", mounted])
        shutil.rmtree(directory, ignore_errors=True)


def main():
    with engine() as environment:
        code = subprocess.run(sys.argv[1:], env=environment).returncode
    sys.exit(code)


if __name__ == "__main__":
    main()
