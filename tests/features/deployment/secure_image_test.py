# SPDX-License-Identifier: Apache-2.0
"""The image's security in real containers: Bitnami's variables and files, CAIRN_ADMIN_PASSWORD and its upgrade from release
5b542d8, an identity provider over HTTPS, and Kerberos. Needs an engine and compose (tests/support/docker_engine.py)."""
import contextlib
import shutil
import subprocess
import sys
import time

import pytest

from cairn_process import CACHE, free_port, run
from compose_project import OWN, PASSWORD, Composition, inspect
from container_image import built_image, succeeds
from identity_provider import EXPECTED, MODULE, Provider
from kerberos_realm import LOCALHOST_SERVICE, kerberos_login, running_realm
from needs import skip
from protection import MODULES, cairn_as, client_settings, issue
from waiting import WAIT_SECONDS, wait_until

IMAGE = "cairn-secure-image-test"
RELEASED = CACHE / "cairn-5b542d8"
BITNAMI_CERTIFICATES = "/bitnami/kafka/config/certs"
OWN_CERTIFICATES = "/etc/cairn/certificates"
BROKERS = ("broker-1", "broker-2", "broker-3")
BITNAMI_BROKERS = ("kafka-0", "kafka-1", "kafka-2")
SCRAM = "SCRAM-SHA-512"

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(200)]


@pytest.fixture(scope="module", autouse=True)
def image(compose):
    with built_image(IMAGE):
        yield


def log_of(container):
    return subprocess.run(["docker", "logs", container], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout


def wait_until_healthy(*containers):
    def is_healthy(container):
        assert inspect(container)["State"]["Status"] == "running", log_of(container)
        return succeeds("docker", "exec", container, "/usr/local/lib/cairn/health") or time.sleep(0.3)
    for container in containers:
        wait_until(lambda container=container: is_healthy(container), "a healthy container")


def attempt(container, settings, *words, stdin=""):
    """Runs `cairn` in the container, with these client properties."""
    properties = [word for key, value in settings.items() for word in ("-X", f"{key}={value}")]
    return subprocess.run(["docker", "exec", "--interactive", container, "cairn", *properties, *map(str, words)],
                          input=stdin, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)


def call(container, settings, *words, stdin=""):
    done = attempt(container, settings, *words, stdin=stdin)
    assert done.returncode == 0, done
    return done.stdout


def logs_in(container, address, settings):
    """False only if the login is rejected; any other failure fails the test."""
    done = attempt(container, settings, "-b", address, "feature", "list")
    is_accepted = done.returncode == 0 or "is a controller; brokers are at" in done.stderr
    assert is_accepted or "Authentication failed" in done.stderr, done
    return is_accepted


@contextlib.contextmanager
def single_node(variables, *options, command=()):
    """A healthy container, removed afterwards."""
    settings = [word for name, value in variables.items() for word in ("--env", f"{name}={value}")]
    container = run("docker", "run", "--detach", *settings, *options, IMAGE, *command).strip()
    try:
        wait_until_healthy(container)
        yield container
        assert inspect(container)["State"]["Running"], "the node has exited"
    except BaseException:
        sys.stderr.write(log_of(container)[-4000:])
        raise
    finally:
        succeeds("docker", "rm", "--force", "--volumes", container)


def bitnami_stores(folder, *hosts):
    """A folder of PEM stores by Bitnami's names, with a client's certificate in client.pem."""
    stores = folder / "stores"
    stores.mkdir(parents=True)
    tls = issue(folder, "kafka", *hosts)
    run("openssl", "x509", "-in", tls["ssl.keystore.location"], "-out", stores / "kafka.keystore.pem")
    run("openssl", "pkey", "-in", tls["ssl.keystore.location"], "-out", stores / "kafka.keystore.key")
    shutil.copy(tls["ssl.truststore.location"], stores / "kafka.truststore.pem")
    shutil.copy(issue(folder, "client")["ssl.keystore.location"], stores / "client.pem")
    run("chmod", "-R", "a+rX", stores)
    return stores


TRUST = {"ssl.truststore.type": "PEM", "ssl.truststore.location": f"{BITNAMI_CERTIFICATES}/kafka.truststore.pem"}
CERTIFICATE = TRUST | {"ssl.keystore.type": "PEM", "ssl.keystore.location": f"{BITNAMI_CERTIFICATES}/client.pem"}


def check_certificate_is_required(container, address):
    call(container, client_settings("SSL", ssl=CERTIFICATE), "-b", address, "topic", "list")
    rejected = attempt(container, client_settings("SSL", ssl=TRUST), "-b", address, "--timeout", WAIT_SECONDS, "topic", "list")
    assert rejected.returncode != 0 and "certificate" in rejected.stderr, rejected


def bitnami_login(user, mechanism, protocol="SASL_SSL"):
    return client_settings(protocol, mechanism, CERTIFICATE, user, f"{user}-secret")


def check_each_listener_has_its_own_users(container):
    for mechanism in MODULES:
        assert logs_in(container, "kafka-1:9092", bitnami_login("app", mechanism)), mechanism
        assert not logs_in(container, "kafka-1:9093", bitnami_login("app", mechanism, "SASL_PLAINTEXT")), mechanism
    listeners = (("kafka-1:9092", "SASL_SSL"), ("kafka-1:9093", "SASL_PLAINTEXT"), ("kafka-1:9094", "SASL_SSL"))
    for user, own in (("broker", "kafka-1:9094"), ("controller", "kafka-1:9093")):
        accepting = [address for address, protocol in listeners if logs_in(container, address, bitnami_login(user, "PLAIN", protocol))]
        assert accepting == [own], (user, accepting)


def test_a_bitnami_cluster_applies_its_variables(compose, folder):
    app = bitnami_login("app", SCRAM)
    with Composition(compose, "bitnami_secure_cluster", IMAGE) as composition:
        composition.environment["CERTIFICATES"] = str(bitnami_stores(folder / "cluster", *BITNAMI_BROKERS))
        containers = start_brokers(composition, *BITNAMI_BROKERS)

        def cairn(*words, stdin=""):
            return call(containers[0], app, "-b", "kafka-0:9092", *words, stdin=stdin)

        def logins_of_leaver():
            return [logs_in(containers[0], "kafka-0:9092", bitnami_login("leaver", mechanism)) for mechanism in MODULES]
        cairn("topic", "create", "t", "--replicas", 3, "-c", "min.insync.replicas=3")
        cairn("produce", "t", stdin="hello\n")
        check_certificate_is_required(containers[0], "kafka-1:9095")
        check_each_listener_has_its_own_users(containers[0])
        assert all(logins_of_leaver()) and "leaver" in cairn("user", "list")
        cairn("user", "remove", "leaver")
        wait_until(lambda: not any(logins_of_leaver()), "the rejection of a removed user")
        composition("restart")
        wait_until_healthy(*containers)
        assert not any(logins_of_leaver()) and "leaver" not in cairn("user", "list")
        assert cairn("consume", "t", "--exit") == "hello\n"


def bitnami_node(protocol):
    return {"KAFKA_CFG_NODE_ID": 0, "KAFKA_CFG_PROCESS_ROLES": "controller,broker",
            "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS": "0@localhost:9093", "KAFKA_CFG_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
            "KAFKA_CFG_LISTENERS": "CLIENT://localhost:9092,CONTROLLER://localhost:9093", "KAFKA_CFG_INTER_BROKER_LISTENER_NAME": "CLIENT",
            "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP": f"CLIENT:{protocol},CONTROLLER:PLAINTEXT"}


def test_bitnami_requires_client_certificates_by_default(folder):
    mounted = ("--volume", f"{bitnami_stores(folder / 'single', 'localhost')}:{BITNAMI_CERTIFICATES}:ro")
    for variables in ({}, {"KAFKA_TLS_CLIENT_AUTH": "none", "KAFKA_TLS_CLIENT_CLIENT_AUTH": "required"}):
        with single_node(bitnami_node("SSL") | variables, *mounted) as container:
            check_certificate_is_required(container, "localhost:9092")
    with single_node(bitnami_node("SSL") | {"KAFKA_TLS_CLIENT_AUTH": "none"}, *mounted) as container:
        call(container, client_settings("SSL", ssl=TRUST), "-b", "localhost:9092", "topic", "list")


def test_bitnami_reads_a_mounted_jaas_file(folder):
    file = folder / "kafka_jaas.conf"
    file.write_text(f'KafkaServer {{\n  {MODULES["PLAIN"]} required username="broker" password="broker-secret"\n'
                    '    user_broker="broker-secret" user_app="app-secret";\n};\n')
    file.chmod(0o644)
    for place in ("/bitnami/kafka/config", "/opt/bitnami/kafka/config"):
        with single_node(bitnami_node("SASL_PLAINTEXT"), "--volume", f"{file}:{place}/kafka_jaas.conf:ro") as container:
            assert logs_in(container, "localhost:9092", bitnami_login("app", "PLAIN", "SASL_PLAINTEXT"))
            assert not logs_in(container, "localhost:9092", bitnami_login("other", "PLAIN", "SASL_PLAINTEXT"))


def serves_metrics_to_its_network(container):
    network, = inspect(container)["NetworkSettings"]["Networks"].values()
    fetch = ("docker", "exec", container, "wget", "-q", "-Y", "off", "-O", "-")
    assert "cairn_" in run(*fetch, "http://127.0.0.1:9404/metrics")
    return succeeds(*fetch, f"http://{network['IPAddress']}:9404/metrics")


def test_the_admin_password_keeps_metrics_on_loopback(compose):
    secured = {"CAIRN_ADMIN_PASSWORD": PASSWORD}
    for variables, is_open in ((secured, False), (secured | {"KAFKA_CAIRN_HTTP_LISTENER": "0.0.0.0:9404"}, True)):
        with single_node(variables) as container:
            assert serves_metrics_to_its_network(container) == is_open, variables
            call(container, {}, "--command-config", f"{OWN_CERTIFICATES}/client.properties", "topic", "create", "t")
    with Composition(compose, "own_secure", IMAGE) as composition:
        containers = start_brokers(composition, *BROKERS)
        assert not any(map(serves_metrics_to_its_network, containers))
        assert "nodes-log-in-as-admin" not in run("docker", "exec", containers[0], "ls", OWN_CERTIFICATES)


def start_brokers(composition, *services):
    """Replaces the containers whose image has changed."""
    composition("up", "--detach", "--no-build", "--no-deps", *services)
    containers = [composition.container(service) for service in services]
    wait_until_healthy(*containers)
    return containers


def released_image():
    if not (RELEASED / "bin/cairnd").exists():
        skip("no released programs: scripts/fetch-clients --releases builds them")
    return built_image(f"{IMAGE}-released", RELEASED, RELEASED / "bin")


@pytest.mark.long
def test_a_released_cluster_is_upgraded_and_gets_its_node_login(compose):
    alice = client_settings("SASL_SSL", SCRAM, user="alice", password="wonder")
    with released_image() as old, Composition(compose, "own_secure", old) as composition:
        todays_command = composition.command
        composition.command = [RELEASED / "docker" / word.name if word in OWN else word for word in todays_command]
        containers = start_brokers(composition, *BROKERS)
        call(containers[0], {}, "topic", "create", "t", "--partitions", 3, "-c", "min.insync.replicas=3")
        call(containers[0], {}, "user", "set", "alice", stdin="wonder\n")
        call(containers[0], {}, "acl", "allow", "--principal", "alice", "--operation", "Write", "--topic", "t")
        written = []

        def check_it_serves(container):
            call(container, {}, "cluster", "health", "--wait", WAIT_SECONDS)
            written.append(str(len(written)))
            call(container, alice, "produce", "t", stdin=written[-1] + "\n")

        def restart_one_by_one():
            for container in containers:
                run("docker", "restart", container)
                wait_until_healthy(container)
                check_it_serves(container)
        composition.environment["CAIRN_IMAGE"], composition.command = IMAGE, todays_command
        for index, service in enumerate(BROKERS):
            containers[index], = start_brokers(composition, service)
            assert inspect(containers[index])["Config"]["Image"] == IMAGE and "the nodes authenticate as admin" in log_of(containers[index])
            check_it_serves(containers[index])
        run("docker", "exec", containers[0], "rm", f"{OWN_CERTIFICATES}/nodes-log-in-as-admin")
        restart_one_by_one()
        # With their own login, the nodes do not depend on the administrator's password.
        call(containers[0], {}, "user", "set", "admin", stdin="changed\n")
        composition("restart")
        wait_until_healthy(*containers)
        changed = client_settings("SASL_SSL", SCRAM, password="changed")
        assert sorted(call(containers[0], changed, "consume", "t", "--exit").split()) == written
        assert not logs_in(containers[0], "broker-1:19092", {})


@pytest.mark.long
def test_a_released_bitnami_cluster_is_upgraded(compose):
    """By the steps in CHANGELOG.md."""
    app = bitnami_login("app", SCRAM, "SASL_PLAINTEXT")
    with released_image() as old, Composition(compose, "bitnami_sasl_cluster", old) as composition:
        container, *_ = start_brokers(composition, *BITNAMI_BROKERS)
        call(container, app, "topic", "create", "t", "--replicas", 3, "-c", "min.insync.replicas=3")
        for upgrading in ("true", "false"):
            composition.environment |= {"CAIRN_IMAGE": IMAGE, "UPGRADING": upgrading}
            for service in BITNAMI_BROKERS:
                container, = start_brokers(composition, service)
                call(container, app, "cluster", "health", "--wait", WAIT_SECONDS)
                call(container, app, "produce", "t", stdin="one\n")
        assert call(container, app, "consume", "t", "--exit") == "one\n" * 6
        assert not logs_in(container, "kafka-0:9093", bitnami_login("broker", "PLAIN", "SASL_PLAINTEXT"))


def on_loopback(port, mechanism):
    """The variables of a node on the host's network, where the test's provider and KDC are."""
    controller = f"127.0.0.1:{free_port()}"
    return {"KAFKA_NODE_ID": 1, "KAFKA_PROCESS_ROLES": "broker,controller", "KAFKA_CONTROLLER_QUORUM_VOTERS": f"1@{controller}",
            "KAFKA_LISTENERS": f"CLIENT://localhost:{port},INTERNAL://127.0.0.1:{free_port()},CONTROLLER://{controller}",
            "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "CLIENT:SASL_PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT",
            "KAFKA_INTER_BROKER_LISTENER_NAME": "INTERNAL", "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
            "KAFKA_CAIRN_HTTP_LISTENER": f"127.0.0.1:{free_port()}", "KAFKA_SASL_ENABLED_MECHANISMS": mechanism}


def test_an_https_provider_is_trusted_by_the_system_store(folder):
    roots = run("docker", "run", "--rm", IMAGE, "grep", "-c", "BEGIN CERTIFICATE", "/etc/ssl/certs/ca-certificates.crt")
    assert int(roots) > 50, roots
    port = free_port()
    with Provider(issue(folder / "provider", "provider", "127.0.0.1")) as provider:
        variables = on_loopback(port, "OAUTHBEARER") | {
            "KAFKA_LISTENER_NAME_CLIENT_OAUTHBEARER_SASL_JAAS_CONFIG": f"{MODULE};",
            "KAFKA_SASL_OAUTHBEARER_JWKS_ENDPOINT_URL": f"{provider.url}/keys",
            **{"KAFKA_" + key.upper().replace(".", "_"): value for key, value in EXPECTED.items()}}
        with single_node(variables, "--network", "host") as container:
            assert "certificate problem" in log_of(container)
        ca = f"{provider.tls['ssl.truststore.location']}:/usr/local/share/ca-certificates/test.crt:ro"
        with single_node(variables, "--network", "host", "--user", "0", "--volume", ca,
                         command=("bash", "-c", "update-ca-certificates && exec /etc/kafka/docker/run")) as container:
            call(container, provider.login(), "-b", f"localhost:{port}", "topic", "create", "t")


def test_kerberos_works_on_a_read_only_root(folder):
    with running_realm() as realm:
        run("chown", "1000", realm.home, realm.home / "service.keytab")
        port = free_port()
        variables = on_loopback(port, "GSSAPI") | {
            "KAFKA_LISTENER_NAME_CLIENT_GSSAPI_SASL_JAAS_CONFIG": realm.module("service", LOCALHOST_SERVICE),
            "KAFKA_SASL_KERBEROS_SERVICE_NAME": "kafka", "KAFKA_OPTS": realm.java_option}
        with single_node(variables, "--network", "host", "--read-only", "--tmpfs", "/tmp", "--cap-drop", "ALL",
                         "--volume", f"{realm.home}:{realm.home}:ro") as container:
            assert not succeeds("docker", "exec", container, "touch", "/var/tmp/file")
            done = cairn_as(kerberos_login(folder, realm.module("alice")), f"localhost:{port}", "topic", "create", "t")
            assert done[0] == 0, done
