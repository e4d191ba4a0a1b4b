# SPDX-License-Identifier: Apache-2.0
"""Compose files that were written for Kafka's images (compositions/), run with Cairn's image, and Cairn's own files with and without
security. The service `app` waits for the others, and must exit with 0. Needs a Docker engine, Compose and the base image;
tests/support/docker_engine.py provides an engine from Debian's packages."""
import json
import re
import ssl
import subprocess

import pytest

from cairn_process import CAIRN, run
from compose_project import PASSWORD, Composition, inspect
from console_client import Console
from container_image import built_image
from waiting import eventually, wait_until

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(200)]


@pytest.fixture(scope="module")
def image(compose):
    with built_image("cairn-compositions-test") as name:
        yield name


@pytest.fixture
def composition(request, compose, image):
    """The composition that the test's parameter names, or else the one with the test's name."""
    with Composition(compose, getattr(request, "param", request.node.name.removeprefix("test_")), image) as project:
        yield project
        print(project("logs", "--tail", "40", check=False))  # pytest shows it if the test has failed


def check_one_cluster(composition, services):
    """The services form one cluster."""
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


def test_bitnami_cluster(composition):
    composition.up()
    check_one_cluster(composition, ["kafka-0", "kafka-1", "kafka-2"])
    keeps_its_topics(composition, "kafka-1", "orders")


def test_soldevelo_cluster(composition):
    composition.up()
    check_one_cluster(composition, ["kafka-0", "kafka-1", "kafka-2"])


def test_confluent_volumes(composition):
    composition.up()
    keeps_its_topics(composition, "kafka", "events")


def test_bitnami_provisioning(composition):
    composition.up()
    keeps_its_topics(composition, "kafka", "payments", "refunds")
    run(CAIRN, "--bootstrap", f"127.0.0.1:{composition.port}", "produce", "payments", stdin="from the host\n")


def test_apache_single(composition):
    composition.up()
    read = run(CAIRN, "--bootstrap", f"127.0.0.1:{composition.port}", "consume", "greetings", "--exit")
    assert read == "hello\n", read


def test_bitnami_sasl(composition):
    """Users and passwords are set through the variables of Bitnami's image."""
    composition("up", "--detach", "--no-build")
    kafka = composition.container("kafka")
    words = ["docker", "exec", "--env", "CAIRN_COMMAND_CONFIG=/tmp/client.properties", kafka, "cairn", "topic", "create", "t"]
    login = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="app" password="{}";'
    for password, outcome in (("not-a-secret", 0), ("guess", 1)):
        settings = f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config={login.format(password)}\n"
        subprocess.run(["docker", "exec", "-i", kafka, "tee", "/tmp/client.properties"], input=settings, text=True,
                       stdout=subprocess.DEVNULL, check=True)
        wait_until(lambda outcome=outcome: subprocess.run(words, capture_output=True).returncode == outcome,
                   "a login" if outcome == 0 else "a rejection")


def test_own_plain(composition):
    """The console is published on the host, shows all nodes, and changes nothing."""
    composition("up", "--detach", "--no-build")
    wait_until(lambda: "created" in composition.inside("broker-2", "sh", "-c", "cairn topic create t || true"),
               "a cluster")
    console = Console(int(composition.environment["CAIRN_HTTP_PORT_2"]))
    assert_shows_three_brokers(console)
    assert console.rejection("POST", "/topic/delete", {"name": "t"}).code == "CHANGES_DISABLED"


def assert_shows_three_brokers(console):
    def check():
        assert [broker["state"] for broker in console.items("/brokers")] == ["running"] * 3
    eventually(check)


def test_own_secure(composition, folder):
    """Three nodes authenticate to each other. A client on the host uses the files that docker/secure.yaml says to copy."""
    composition("up", "--detach", "--no-build")
    wait_until(lambda: "created" in composition.inside("broker-2", "sh", "-c", "cairn topic create t --partitions 6 || true"),
               "a cluster")
    run("docker", "cp", f"{composition.container('broker-1')}:/etc/cairn/certificates/cairn-client", folder)
    at = f"127.0.0.1:{composition.environment['CAIRN_PORT_3']}"
    client = [CAIRN, "--bootstrap", at, "--command-config", folder / "cairn-client/client.properties"]
    run(*client, "produce", "t", stdin="hello\n")
    assert run(*client, "consume", "t", "--exit") == "hello\n"
    assert subprocess.run([CAIRN, "--bootstrap", at, "topic", "list"], capture_output=True).returncode != 0
    assert run("kcat", "-b", at, "-F", "cairn-client/librdkafka.properties", "-C", "-t", "t", "-e", cwd=folder) == "hello\n"
    trust = ssl.create_default_context(cafile=folder / "cairn-client/authority.pem")
    console = Console(int(composition.environment["CAIRN_CONSOLE_PORT_3"]), trust)
    assert console.rejection("GET", "/brokers").status == 401
    assert_shows_three_brokers(console.log_in("admin", PASSWORD))


def test_zookeeper(composition):
    """The node exits, with one line that says what to remove."""
    composition.expects_failure = True
    composition("up", "--detach", "--no-build")
    kafka = composition.container("kafka")
    wait_until(lambda: inspect(kafka)["State"]["Status"] == "exited", "the exit of the node")
    assert inspect(kafka)["State"]["ExitCode"] != 0
    log = subprocess.run(["docker", "logs", kafka], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout
    assert re.search("ZooKeeper.*remove the key", log), log


@pytest.mark.parametrize("composition", ["apache_isolated", "apache_mounted_file", "apache_tools", "confluent_init",
                                         "confluent_patched_scripts"], indirect=True)
def test_the_app_succeeds(composition):
    composition.up()
