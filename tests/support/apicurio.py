# SPDX-License-Identifier: Apache-2.0
"""Apicurio Registry on loopback, through its Confluent-compatible API. scripts/fetch-clients installs it."""
import contextlib
import json
import subprocess
import urllib.error
import urllib.parse
import urllib.request

from cairn_process import CACHE, free_port
from needs import lacks_client, need_clients, skip
from waiting import WAIT_SECONDS, wait_until


class Apicurio:
    def __init__(self, port):
        self.url = f"http://127.0.0.1:{port}/apis/ccompat/v6"

    def register(self, subject, schema, kind="AVRO"):
        """Returns the ID."""
        body = {"schema": schema if isinstance(schema, str) else json.dumps(schema), "schemaType": kind}
        request = urllib.request.Request(f"{self.url}/subjects/{urllib.parse.quote(subject, safe='')}/versions", json.dumps(body).encode(),
                                         {"Content-Type": "application/vnd.schemaregistry.v1+json"})
        with urllib.request.urlopen(request, timeout=WAIT_SECONDS) as response:
            return json.load(response)["id"]

    def responds(self):
        try:
            urllib.request.urlopen(f"{self.url}/subjects", timeout=WAIT_SECONDS).close()
        except (urllib.error.URLError, TimeoutError):
            return False
        return True


@contextlib.contextmanager
def apicurio(folder):
    need_clients("java")
    if not (program := next((CACHE / "apicurio").glob("*-runner.jar"), None)):
        skip(lacks_client("Apicurio"))
    port = free_port()
    command = ["java", "-XX:TieredStopAtLevel=1", "-Xmx400m", "-Dquarkus.http.host=127.0.0.1", f"-Dquarkus.http.port={port}",
               "-jar", program]
    with (folder / "apicurio.log").open("w") as log, subprocess.Popen(command, cwd=folder, stdout=log, stderr=log) as process:
        try:
            registry = Apicurio(port)
            wait_until(registry.responds, "the start of Apicurio")
            yield registry
        finally:
            process.kill()
