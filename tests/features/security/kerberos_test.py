# SPDX-License-Identifier: Apache-2.0
"""GSSAPI with tickets from MIT's KDC: kcat, Kafka's tools and `cairn` against Cairn, nodes among themselves, and `cairn`
against Kafka."""
import subprocess

import pytest

from cairn_process import free_port, run
from kafka_process import tool
from kerberos_realm import LOCALHOST_SERVICE, REALM, SERVICE, kerberos_login, running_realm
from needs import need_clients, need_jars
from protection import cairn_as, carries_records_over_a_kill, secure_cluster
from waiting import WAIT_SECONDS
from wire import Client

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.cluster(start=False), pytest.mark.seconds(25)]


@pytest.fixture(scope="module")
def realm():
    with running_realm() as running:
        yield running


def add_listener(node, jaas):
    """For a Cairn or Kafka node. Clients derive the service principal from the host name, whichever address they were given."""
    node.address = f"localhost:{free_port()}"
    node.settings.update({
        "listeners": f"{node.settings['listeners']},SASL_PLAINTEXT://{node.address}", "sasl.kerberos.service.name": "kafka",
        "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
        "listener.name.sasl_plaintext.gssapi.sasl.jaas.config": jaas})


def test_clients_authenticate_as_the_principals_that_the_rules_produce(realm, node, folder):
    need_clients("kcat")
    need_jars()
    add_listener(node, realm.module("service", LOCALHOST_SERVICE))
    node.settings.update({"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                          "super.users": "User:alice;User:ANONYMOUS",
                          "sasl.kerberos.principal.to.local.rules": "RULE:[2:$1-$2](etl-.*)s/worker//U,DEFAULT"})
    # The node finds krb5.conf through KAFKA_OPTS, as Kafka does.
    node.start(prefix=("env", "-u", "KRB5_CONFIG"), environment={"KAFKA_OPTS": realm.java_option})
    alice = kerberos_login(folder, realm.module("alice"))
    tool("topics", "--bootstrap-server", node.address, "--command-config", alice, "--create", "--topic", "t")
    assert cairn_as(alice, node.address, "produce", "t", stdin="by keytab\n")[0] == 0
    by_cache = kerberos_login(folder, "com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true;")
    code, _, errors = cairn_as(by_cache, node.address, "topic", "list")
    assert code != 0 and "no Kerberos ticket for kafka/localhost" in errors, errors
    run("kinit", "-k", "-t", realm.home / "alice.keytab", "alice")
    assert cairn_as(by_cache, node.address, "produce", "t", stdin="by kinit\n")[0] == 0
    read = run("kcat", "-b", node.address, "-X", "security.protocol=SASL_PLAINTEXT", "-X", "sasl.kerberos.min.time.before.relogin=0",
               "-C", "-t", "t", "-e", "-q")
    assert read == "by keytab\nby kinit\n", read
    assert cairn_as(kerberos_login(folder, realm.module("etl")), node.address, "topic", "create", "mine")[0] != 0
    assert "User:ETL-1 may not Create Topic:mine" in node.log_tail()


@pytest.mark.parametrize("keytab, cause", [("missing", "missing.keytab"), ("alice", "kafka/127.0.0.1")])
def test_an_unusable_keytab_prevents_the_start(realm, node, folder, monkeypatch, keytab, cause):
    # In MIT Kerberos 1.20 and 1.21, a failed gss_acquire_cred_from leaks a principal that the caller never receives.
    (folder / "leaks").write_text("leak:^krb5_copy_principal$\n")
    monkeypatch.setenv("LSAN_OPTIONS", f"suppressions={folder / 'leaks'}:print_suppressions=0", prepend=":")
    add_listener(node, realm.module(keytab, SERVICE))
    failed = subprocess.run(node.command(), capture_output=True, text=True, timeout=WAIT_SECONDS)
    assert failed.returncode == 1 and "cannot be used" in failed.stderr and cause in failed.stderr, failed.stderr


def test_a_failed_login_reports_its_cause(realm, node, folder):
    add_listener(node, realm.module("service", LOCALHOST_SERVICE))
    node.settings["sasl.kerberos.principal.to.local.rules"] = "RULE:[1:$1](alice)"
    node.start()
    code, _, errors = cairn_as(kerberos_login(folder, realm.module("etl")), node.address, "topic", "list")
    assert code != 0 and "invalid credentials" in errors and f"local.rules matches etl/worker1@{REALM}" in node.log_tail(), errors
    of_mail = kerberos_login(folder, realm.module("alice"), **{"sasl.kerberos.service.name": "mail"})
    code, _, errors = cairn_as(of_mail, node.address, "topic", "list")
    assert code != 0 and "no Kerberos ticket for mail/localhost" in errors, errors
    for token in (b"", b"no ticket", b"\x60\x84\xff\xff\xff\xff"):
        client = Client(node.address)
        client.choose_mechanism("GSSAPI")
        assert client.authenticate(token)[0] == 58, token


def test_nodes_authenticate_to_each_other(realm, folder):
    settings = {"sasl.kerberos.service.name": "kafka", "connections.max.reauth.ms": 3000}
    with secure_cluster(folder / "three", "GSSAPI", realm.module("service"), **settings) as cluster:
        alice = kerberos_login(folder, realm.module("alice"), **cluster.trust, **{"security.protocol": "SASL_SSL"})
        carries_records_over_a_kill(cluster, alice)


@pytest.mark.kafka(start=False)
def test_cairn_authenticates_to_kafka(realm, kafka, folder):
    node, = kafka.nodes
    add_listener(node, realm.module("service", LOCALHOST_SERVICE))
    kafka.start()
    code, _, errors = cairn_as(kerberos_login(folder, realm.module("alice")), node.address, "topic", "create", "t")
    assert code == 0, errors
