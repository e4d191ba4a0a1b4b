#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compositions that were written for Kafka's images (compositions/), with ours in their place, and our own with closed
doors. Each is brought up, and its service `app`, which waits for the others, must end well. Needs an engine, compose in either form, and
the base image; the image is made of the programs that are built (tests/support/docker_engine.py gives it an
engine where only Debian's packages are).
"""
import json
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import sys
import time

from cairn_process import CAIRN, ROOT, free_port, run
from waiting import wait_until
from console_client import Console
from waiting import eventually
from container_image import built_image, find_compose, need_engine

FOLDER = pathlib.Path(__file__).resolve().parent / "compositions"
IMAGE = "cairn-compositions-test"
PATIENCE = 90
OWN = [ROOT / "docker/compose.yaml", ROOT / "docker/secure.yaml"]
PASSWORD = "not-a-secret"


class Composition:
    def __init__(self, compose, name, image=IMAGE):
        self.port = free_port()
        own_ports = {f"CAIRN_{kind}PORT_{node}": str(free_port()) for kind in ("", "HTTP_", "CONSOLE_") for node in (1, 2, 3)}
        self.environment = {**os.environ, **own_ports, "CAIRN_IMAGE": image, "HOST_PORT": str(self.port),
                            "CAIRN_ADMIN_PASSWORD": PASSWORD}
        files = {"own_plain": OWN[:1], "own_secure": OWN}.get(name, [FOLDER / f"{name}.yaml"])
        project = f"cairn{os.getpid()}{name}".replace("_", "")
        self.command = [*compose, *(word for file in files for word in ("--file", file)), "--project-name", project]

    def __call__(self, *arguments, check=True):
        return run(*self.command, *arguments, seconds=PATIENCE + 60, env=self.environment, check=check)

    def __enter__(self):
        return self

    def __exit__(self, kind, error, trace):
        if error:
            sys.stderr.write(self("logs", "--tail", "40", check=False) + "\n")
        self.down("--volumes")

    def up(self):
        """Returns when `app` has done its work."""
        self("up", "--detach", "--no-build")
        app = self.container("app")
        ended = wait_until(lambda: (state := inspect(app)["State"])["Status"] == "exited" and state or time.sleep(0.2), PATIENCE,
                           "the end of app")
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


def check_one_cluster(composition, services):
    """All of them, and not one each."""
    clusters = [json.loads(composition.inside(service, "cairn", "cluster", "info", "--json")) for service in services]
    assert len({cluster["cluster_id"] for cluster in clusters}) == 1, clusters
    assert len(clusters[0]["brokers"]) == len(services), clusters[0]


def keeps_its_topics(composition, service, *topics):
    """`down` removes the containers and leaves the volumes."""
    before = composition.topics(service)
    assert before.issuperset(topics), before
    composition.down()
    composition.up()
    assert composition.topics(service) == before


def bitnami_cluster(composition):
    composition.up()
    check_one_cluster(composition, ["kafka-0", "kafka-1", "kafka-2"])
    keeps_its_topics(composition, "kafka-1", "orders")


def soldevelo_cluster(composition):
    composition.up()
    check_one_cluster(composition, ["kafka-0", "kafka-1", "kafka-2"])


def confluent_volumes(composition):
    composition.up()
    keeps_its_topics(composition, "kafka", "events")


def bitnami_provisioning(composition):
    composition.up()
    keeps_its_topics(composition, "kafka", "payments", "refunds")
    run(CAIRN, "--bootstrap", f"127.0.0.1:{composition.port}", "produce", "payments", stdin="from the host\n")


def apache_single(composition):
    composition.up()
    read = run(CAIRN, "--bootstrap", f"127.0.0.1:{composition.port}", "consume", "greetings", "--exit")
    assert read == "hello\n", read


def bitnami_sasl(composition):
    """Users and passwords as that image has them."""
    composition("up", "--detach", "--no-build")
    kafka = composition.container("kafka")
    words = ["docker", "exec", "--env", "CAIRN_COMMAND_CONFIG=/tmp/client.properties", kafka, "cairn", "topic", "create", "t"]
    login = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="app" password="{}";'
    for password, outcome in (("not-a-secret", 0), ("guess", 1)):
        settings = f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config={login.format(password)}\n"
        subprocess.run(["docker", "exec", "-i", kafka, "tee", "/tmp/client.properties"], input=settings, text=True,
                       stdout=subprocess.DEVNULL, check=True)
        wait_until(lambda outcome=outcome: subprocess.run(words, capture_output=True).returncode == outcome, PATIENCE,
                   "a login" if outcome == 0 else "a refusal")


def own_plain(composition):
    """The console is published on the host, shows all nodes, and changes nothing."""
    composition("up", "--detach", "--no-build")
    wait_until(lambda: "created" in composition.inside("broker-2", "sh", "-c", "cairn topic create t || true"), PATIENCE, "a cluster")
    console = Console(int(composition.environment["CAIRN_HTTP_PORT_2"]))
    assert_shows_three_brokers(console)
    assert console.rejection("POST", "/topic/delete", {"name": "t"}).code == "CHANGES_DISABLED"


def assert_shows_three_brokers(console):
    def check():
        assert [broker["state"] for broker in console.items("/brokers")] == ["running"] * 3
    eventually(check)


def own_secure(composition):
    """Three nodes that log in to one another; a client comes from outside by what lies with the certificates."""
    composition("up", "--detach", "--no-build")
    wait_until(lambda: "created" in composition.inside("broker-2", "sh", "-c", "cairn topic create t --partitions 6 || true"),
               PATIENCE, "a cluster")
    folder = pathlib.Path(run("mktemp", "--directory").strip())
    try:
        run("docker", "cp", f"{composition.container('broker-1')}:/etc/cairn/certificates/.", folder)
        properties = (folder / "client.properties").read_text().replace("/etc/cairn/certificates", str(folder))
        (folder / "client.properties").write_text(properties)
        at = f"127.0.0.1:{composition.environment['CAIRN_PORT_3']}"
        client = [CAIRN, "--bootstrap", at, "--command-config", folder / "client.properties"]
        run(*client, "produce", "t", stdin="hello\n")
        assert run(*client, "consume", "t", "--exit") == "hello\n"
        assert subprocess.run([CAIRN, "--bootstrap", at, "topic", "list"], capture_output=True).returncode != 0
        trust = ssl.create_default_context(cafile=re.search(r"^ssl.truststore.location=(.*)", properties, re.M)[1])
        console = Console(int(composition.environment["CAIRN_CONSOLE_PORT_3"]), trust)
        assert console.rejection("GET", "/brokers").status == 401
        assert_shows_three_brokers(console.log_in("admin", PASSWORD))
    finally:
        shutil.rmtree(folder)


def refused(reason):
    """The node ends, with one line that says what to remove."""
    def check(composition):
        composition("up", "--detach", "--no-build")
        kafka = composition.container("kafka")
        wait_until(lambda: inspect(kafka)["State"]["Status"] == "exited", PATIENCE, "the end of the node")
        assert inspect(kafka)["State"]["ExitCode"] != 0
        log = subprocess.run(["docker", "logs", kafka], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout
        assert re.search(reason, log), log
        print(f"   {log.strip().splitlines()[-1]}")
    return check


CHECKS = {"apache_single": apache_single, "apache_isolated": Composition.up, "apache_mounted_file": Composition.up,
          "apache_tools": Composition.up,
          "bitnami_cluster": bitnami_cluster, "bitnami_provisioning": bitnami_provisioning,
          "bitnami_sasl": bitnami_sasl, "confluent_volumes": confluent_volumes, "own_plain": own_plain, "own_secure": own_secure,
          "confluent_init": Composition.up, "confluent_patched_scripts": Composition.up,
          "soldevelo_cluster": soldevelo_cluster, "zookeeper": refused("ZooKeeper.*remove the key")}


def main():
    need_engine()
    compose = find_compose()
    names = sys.argv[1:] or sorted(CHECKS)
    with built_image(IMAGE):
        for name in names:
            began = time.monotonic()
            with Composition(compose, name) as composition:
                CHECKS[name](composition)
            print(f"ok {name} ({time.monotonic() - began:.1f} s)", flush=True)


if __name__ == "__main__":
    main()
