# SPDX-License-Identifier: Apache-2.0
"""A Compose project of a file in compositions/, or of Cairn's own files in docker/."""
import json
import os
import pathlib
import sys
import time

from cairn_process import ROOT, free_port, run
from waiting import WAIT_SECONDS, wait_until

FOLDER = pathlib.Path(__file__).resolve().parent / "compositions"
OWN = [ROOT / "docker/compose.yaml", ROOT / "docker/secure.yaml"]
PASSWORD = "not-a-secret"


class Composition:
    def __init__(self, compose, name, image):
        self.expects_failure = False
        self.port = free_port()
        own_ports = {f"CAIRN_{kind}PORT_{node}": str(free_port()) for kind in ("", "HTTP_", "CONSOLE_") for node in (1, 2, 3)}
        self.environment = {**os.environ, **own_ports, "CAIRN_IMAGE": image, "HOST_PORT": str(self.port),
                            "CAIRN_ADMIN_PASSWORD": PASSWORD}
        files = {"own_plain": OWN[:1], "own_secure": OWN}.get(name, [FOLDER / f"{name}.yaml"])
        project = f"cairn{os.getpid()}{name}".replace("_", "")
        self.command = [*compose, *(word for file in files for word in ("--file", file)), "--project-name", project]

    def __call__(self, *arguments, check=True):
        return run(*self.command, *arguments, seconds=2 * WAIT_SECONDS, env=self.environment, check=check)

    def __enter__(self):
        return self

    def __exit__(self, kind, error, trace):
        """Removes the project. Fails if a container has failed, unless the test has set `expects_failure`."""
        try:
            failed = [] if error or self.expects_failure else self.failed_containers()
            if error or failed:
                sys.stderr.write(self("logs", "--tail", "40", check=False) + "\n")
            assert not failed, failed
        finally:
            self.down("--volumes")

    def failed_containers(self):
        """The engine restarts the nodes of docker/compose.yaml, so their failures appear as restarts."""
        containers = map(inspect, self("ps", "--all", "--quiet").split())
        return [(one["Name"], one["State"]) for one in containers if one["State"]["ExitCode"] or one["RestartCount"]]

    def up(self):
        """Starts the services, and waits until `app` has exited."""
        self("up", "--detach", "--no-build")
        app = self.container("app")
        ended = wait_until(lambda: (state := inspect(app)["State"])["Status"] == "exited" and state or time.sleep(0.2),
                           "the exit of app")
        assert ended["ExitCode"] == 0, "app failed"

    def down(self, *options):
        self("down", "--timeout", "10", *options, check=False)

    def container(self, service):
        return self("ps", "--all", "--quiet", service).strip()

    def inside(self, service, *command):
        return run("docker", "exec", self.container(service), *command)

    def topics(self, service):
        return {topic["topic"] for topic in json.loads(self.inside(service, "cairn", "topic", "list", "--json"))}


def inspect(container):
    return json.loads(run("docker", "inspect", container))[0]
