#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""GSSAPI with the tickets of MIT's KDC, which runs on loopback for this test: kcat, Kafka's tools and `cairn` at real nodes,
the nodes among themselves, and `cairn` at a real Kafka."""
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile

from cairn_process import Cairn, free_port, run
from needs import skip
from waiting import wait_until
from checks import run_checks
from kafka_process import Kafka, tool
from needs import need_jars
from protection import cairn_as, carries_records_over_a_kill, running, secure_cluster, write_properties
from wire import Client

REALM = "CAIRN.TEST"
SERVICE = f"kafka/127.0.0.1@{REALM}"
PRINCIPALS = {"service": (SERVICE, f"kafka/localhost@{REALM}"), "alice": (f"alice@{REALM}",), "etl": (f"etl/worker1@{REALM}",)}
HOME = pathlib.Path(tempfile.mkdtemp(prefix="cairn-test-kdc-"))


def start_kdc():
    """It asks no name server and no other host."""
    port = free_port()
    (HOME / "krb5.conf").write_text(
        f"[libdefaults]\ndefault_realm = {REALM}\ndns_lookup_kdc = false\ndns_lookup_realm = false\ndns_canonicalize_hostname = false\n"
        f"rdns = false\nqualify_shortname = \"\"\nudp_preference_limit = 1\n[realms]\n{REALM} = {{\nkdc = 127.0.0.1:{port}\n}}\n")
    (HOME / "kdc.conf").write_text(
        f"[kdcdefaults]\nkdc_listen = \"\"\nkdc_tcp_listen = 127.0.0.1:{port}\n[realms]\n{REALM} = {{\ndatabase_name = {HOME}/principals\n"
        f"key_stash_file = {HOME}/stash\n}}\n[logging]\ndefault = FILE:{HOME}/kdc.log\n")
    os.environ.update({"KRB5_CONFIG": f"{HOME}/krb5.conf", "KRB5_KDC_PROFILE": f"{HOME}/kdc.conf", "KRB5CCNAME": f"{HOME}/tickets",
                       "JAVA_TOOL_OPTIONS": f"-Djava.security.krb5.conf={HOME}/krb5.conf"})
    run("kdb5_util", "create", "-s", "-P", "master-secret")
    for keytab, principals in PRINCIPALS.items():
        for principal in principals:
            run("kadmin.local", "addprinc", "-randkey", principal)
            run("kadmin.local", "ktadd", "-k", HOME / f"{keytab}.keytab", principal)
    kdc = subprocess.Popen(["krb5kdc", "-n"], stderr=subprocess.DEVNULL)

    def listens():
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0
    wait_until(listens, 10, "the start of the KDC")
    return kdc


def module(keytab, principal=None):
    return (f'com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab="{HOME}/{keytab}.keytab" '
            f'principal="{principal or PRINCIPALS[keytab][0]}";')


def login(folder, jaas, **more):
    return write_properties(folder / "client.properties", {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "GSSAPI",
                                                           "sasl.kerberos.service.name": "kafka", "sasl.jaas.config": jaas} | more)


def add_listener(node, jaas=None):
    """Cairn's or Kafka's. Clients name a service by the host's name, whatever address they were given."""
    node.address = f"localhost:{free_port()}"
    node.settings.update({
        "listeners": f"{node.settings['listeners']},SASL_PLAINTEXT://{node.address}", "sasl.kerberos.service.name": "kafka",
        "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
        "listener.name.sasl_plaintext.gssapi.sasl.jaas.config": jaas or module("service", PRINCIPALS["service"][1])})
    return node


def clients_get_in_under_the_names_that_rules_give_them(folder):
    node = add_listener(Cairn(folder / "one"))
    node.settings.update({"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                          "super.users": "User:alice;User:ANONYMOUS",
                          "sasl.kerberos.principal.to.local.rules": "RULE:[2:$1-$2](etl-.*)s/worker//U,DEFAULT"})
    # The node learns of krb5.conf as Kafka does.
    start = lambda: node.start(prefix=("env", "-u", "KRB5_CONFIG"), environment={"KAFKA_OPTS": os.environ["JAVA_TOOL_OPTIONS"]})
    with running(node, start=start):
        alice = login(folder, module("alice"))
        tool("topics", "--bootstrap-server", node.address, "--command-config", alice, "--create", "--topic", "t")
        assert cairn_as(alice, node.address, "produce", "t", stdin="by keytab\n")[0] == 0
        by_cache = login(folder, "com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true;")
        code, _, errors = cairn_as(by_cache, node.address, "topic", "list")
        assert code != 0 and "no Kerberos ticket for kafka/localhost" in errors, errors
        run("kinit", "-k", "-t", HOME / "alice.keytab", "alice")
        assert cairn_as(by_cache, node.address, "produce", "t", stdin="by kinit\n")[0] == 0
        read = run("kcat", "-b", node.address, "-X", "security.protocol=SASL_PLAINTEXT", "-X", "sasl.kerberos.min.time.before.relogin=0",
                   "-C", "-t", "t", "-e", "-q")
        assert read == "by keytab\nby kinit\n", read
        assert cairn_as(login(folder, module("etl")), node.address, "topic", "create", "mine")[0] != 0
        assert "User:ETL-1 may not Create Topic:mine" in node.log_tail()


def what_cannot_work_is_told(folder):
    for jaas, cause in ((module("missing", SERVICE), "missing.keytab"), (module("alice", SERVICE), "kafka/127.0.0.1")):
        node = add_listener(Cairn(folder / "refused"), jaas)
        node.directory.mkdir(exist_ok=True)
        refused = subprocess.run(node.command(), capture_output=True, text=True, timeout=20)
        assert refused.returncode == 1 and "cannot be used" in refused.stderr and cause in refused.stderr, refused.stderr
    node = add_listener(Cairn(folder / "strict"))
    node.settings["sasl.kerberos.principal.to.local.rules"] = "RULE:[1:$1](alice)"
    with running(node):
        code, _, errors = cairn_as(login(folder, module("etl")), node.address, "topic", "list")
        assert code != 0 and "invalid credentials" in errors and f"local.rules matches etl/worker1@{REALM}" in node.log_tail(), errors
        code, _, errors = cairn_as(login(folder, module("alice"), **{"sasl.kerberos.service.name": "mail"}), node.address, "topic", "list")
        assert code != 0 and "no Kerberos ticket for mail/localhost" in errors, errors
        for token in (b"", b"no ticket", b"\x60\x84\xff\xff\xff\xff"):
            stranger = Client(node.address)
            stranger.choose_mechanism("GSSAPI")
            assert stranger.authenticate(token)[0] == 58, token


def nodes_log_in_to_one_another(folder):
    settings = {"sasl.kerberos.service.name": "kafka", "connections.max.reauth.ms": 3000}
    with secure_cluster(folder / "three", "GSSAPI", module("service"), **settings) as cluster:
        carries_records_over_a_kill(cluster, login(folder, module("alice"), **cluster.trust, **{"security.protocol": "SASL_SSL"}))


def cairn_enters_a_real_kafka(folder):
    (folder / "kafka").mkdir()
    theirs = add_listener(Kafka(folder / "kafka"))
    try:
        theirs.format()
        theirs.start()
        code, _, errors = cairn_as(login(folder, module("alice")), theirs.address, "topic", "create", "t")
        assert code == 0, errors
    finally:
        theirs.stop()


def main():
    os.environ["PATH"] += ":/usr/sbin"
    kdc = None
    try:
        if not all(map(shutil.which, ("krb5kdc", "kadmin.local", "kinit", "kcat"))):
            skip("MIT's KDC or kcat is not installed (scripts/test --with-clients installs them)")
        need_jars()
        kdc = start_kdc()
        run_checks(clients_get_in_under_the_names_that_rules_give_them, what_cannot_work_is_told, nodes_log_in_to_one_another,
                   cairn_enters_a_real_kafka)
    finally:
        if kdc:
            kdc.kill()
        shutil.rmtree(HOME)


if __name__ == "__main__":
    main()
