#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Clients that others wrote, over TLS and each SASL mechanism: kcat, confluent-kafka, kafka-python, franz-go, and Kafka's own
tools, which make the users of SCRAM and bring key stores in Java's formats. `cairn` enters a real Kafka, too."""
import contextlib
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
from cairn_process import CACHE, PYTHON, Cairn, run
from needs import need_clients
from checks import run_checks
from kafka_process import TOOLS, java, tool
from clusters import temporary_kafka
from needs import need_jars
from protection import ADMIN, PASSWORD, add_all_kinds, cairn_as, client_settings, secure_cluster, write_properties

MECHANISMS = ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")
STORE_PASSWORD = "store-secret"


@contextlib.contextmanager
def protected_node(folder):
    folder.mkdir()
    node = Cairn(folder)
    node.addresses, node.trust = add_all_kinds(node, folder)
    node.start()
    try:
        yield node
        node.stop()
    except BaseException:
        sys.stderr.write(node.log_tail())
        raise
    finally:
        node.kill()


def python_clients_and_kcat_get_in(folder):
    with protected_node(folder / "python") as node:
        authority = node.trust["ssl.truststore.location"]
        for protocol, mechanism in [("SSL", ""), *[("SASL_SSL", each) for each in MECHANISMS], ("SASL_PLAINTEXT", "PLAIN")]:
            at, ca = node.addresses[protocol], "" if protocol == "SASL_PLAINTEXT" else authority
            print(run(PYTHON, HERE / "python/secure_clients.py", at, protocol, mechanism, ca, ADMIN, PASSWORD).strip())
            settings = {"security.protocol": protocol, "ssl.ca.location": authority}
            if mechanism:
                settings |= {"sasl.mechanisms": mechanism, "sasl.username": ADMIN, "sasl.password": PASSWORD}
            words = [word for key, value in settings.items() for word in ("-X", f"{key}={value}")]
            assert "broker 1 at" in run("kcat", "-b", at, *words, "-L"), (protocol, mechanism)


def they_go_on_while_a_node_of_three_is_killed(folder):
    for number, mechanism in enumerate(MECHANISMS):
        with secure_cluster(folder / f"three-{mechanism}", mechanism) as cluster:
            authority = cluster.trust["ssl.truststore.location"]
            settings = {"security.protocol": "SASL_SSL", "ssl.ca.location": authority, "sasl.mechanisms": mechanism,
                        "sasl.username": ADMIN, "sasl.password": PASSWORD}
            kcat = ["kcat", "-b", cluster.bootstrap, "-t", "t", *[word for one in settings.items() for word in ("-X", "=".join(one))]]
            run(*kcat, "-P", stdin="before\n")
            run(*kcat, "-G", "makes-the-offsets-topic", "-e", "-q", "t")
            cluster.nodes[number].kill()
            run(*kcat, "-P", stdin="after\n")
            cluster.nodes[number].start()
            run(PYTHON, HERE / "python/secure_clients.py", cluster.bootstrap, "SASL_SSL", mechanism, authority, ADMIN, PASSWORD)
            assert run(*kcat, "-C", "-e", "-q").split() == ["before", "after"]


def the_tests_of_franz_go_pass_with_scram_and_over_tls(folder):
    with protected_node(folder / "franz-go") as node:
        for bits, chosen in ((256, "TestSCRAM|TestTxnEtl/sticky"), (512, "TestSCRAM")):
            environment = {"KGO_SEEDS": node.addresses["SSL"], "KGO_TEST_TLS": f"ca:{node.trust['ssl.truststore.location']}",
                           "KGO_TEST_SCRAM_SEEDS": node.addresses["SASL_PLAINTEXT"], "KGO_TEST_SCRAM": f"{ADMIN}:{PASSWORD}:{bits}",
                           "KGO_TEST_RF": "1", "KGO_TEST_RECORDS": "2000", "KGO_LOG_LEVEL": "none"}
            said = run(CACHE / "kgo.test", "-test.v", f"-test.run={chosen}", env=environment, seconds=240)
            for name in ("TestSCRAMAuth", "TestSCRAMAuthBadCredentials", *["TestTxnEtl/"] * (bits == 256)):
                assert f"--- PASS: {name}" in said, said[-2000:]


def kafkas_tools_make_users_that_log_in(folder):
    with protected_node(folder / "tools") as node:
        at = node.addresses["SASL_SSL"]
        admin = write_properties(folder / "admin.properties", client_settings("SASL_SSL", "SCRAM-SHA-256", node.trust))
        alice = client_settings("SASL_SSL", "SCRAM-SHA-512", node.trust, "alice", "in wonderland=,")
        alice = write_properties(folder / "alice.properties", alice)

        def configs(*words):
            return tool("configs", "--bootstrap-server", at, "--command-config", admin, "--entity-type", "users", *words)
        assert cairn_as(alice, at, "topic", "list")[0] != 0
        made = configs("--entity-name", "alice", "--alter", "--add-config", "SCRAM-SHA-512=[password=in wonderland=,]")
        assert "Completed updating config for user alice" in made, made
        assert "SCRAM-SHA-512=iterations=4096" in configs("--describe"), configs("--describe")
        assert cairn_as(alice, at, "topic", "create", "t")[0] == 0
        node.stop()
        node.start()
        producer = java(TOOLS["console-producer"], "--bootstrap-server", at, "--topic", "t", "--command-config", alice)
        run(*producer, stdin="from java\n")
        read = tool("console-consumer", "--bootstrap-server", at, "--topic", "t", "--from-beginning", "--max-messages", "1",
                    "--command-config", alice)
        assert "from java" in read, read
        configs("--entity-name", "alice", "--alter", "--delete-config", "SCRAM-SHA-512")
        assert cairn_as(alice, at, "topic", "list")[0] != 0


def keytool(*words):
    run("keytool", *words, "-storepass", STORE_PASSWORD, "-noprompt")


def stores_of_java_work_on_both_sides(folder):
    """Made by keytool, with the key in a JKS and in a PKCS#12 file; ssl.keystore.type is left out, as often."""
    for kind, key_password in (("JKS", "key-secret"), ("PKCS12", STORE_PASSWORD)):
        place = folder / kind
        place.mkdir()
        identity, trusted, certificate = place / "identity.store", place / "trusted.store", place / "broker.pem"
        keytool("-genkeypair", "-alias", "broker", "-keyalg", "RSA", "-keysize", "2048", "-storetype", kind, "-keystore", identity,
                "-dname", "CN=broker,OU=Tests,O=Cairn,C=DE", "-ext", "SAN=dns:localhost,ip:127.0.0.1", "-keypass", key_password)
        keytool("-exportcert", "-alias", "broker", "-rfc", "-file", certificate, "-keystore", identity)
        keytool("-importcert", "-alias", "broker", "-file", certificate, "-storetype", kind, "-keystore", trusted)
        node = Cairn(place / "node")
        node.settings.update({
            "listeners": node.settings["listeners"].replace("PLAINTEXT://", "SSL://"), "security.inter.broker.protocol": "SSL",
            "ssl.keystore.location": identity, "ssl.keystore.password": STORE_PASSWORD, "ssl.key.password": key_password,
            "ssl.truststore.location": trusted, "ssl.truststore.password": STORE_PASSWORD, "ssl.client.auth": "required"})
        node.start()
        try:
            keys = ("ssl.keystore.location", "ssl.keystore.password", "ssl.key.password", "ssl.truststore.location",
                    "ssl.truststore.password")
            own = write_properties(place / "client.properties",
                                   {"security.protocol": "SSL", **{key: node.settings[key] for key in keys}})
            code, _, errors = cairn_as(own, node.bootstrap, "topic", "create", "t")
            assert code == 0, errors
            listed = tool("topics", "--bootstrap-server", node.bootstrap, "--command-config", own, "--list")
            assert listed.strip() == "t", listed
            node.stop()
        finally:
            node.kill()


def cairn_enters_a_real_kafka(folder):
    place = folder / "theirs"
    place.mkdir()
    holder = type("Settings", (), {"settings": {"listeners": ""}})()
    addresses, trust = add_all_kinds(holder, place)
    with temporary_kafka() as theirs:
        theirs.stop()
        listeners = theirs.settings["listeners"] + holder.settings.pop("listeners")
        served = ("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL")
        theirs.settings.update(holder.settings | {
            "listeners": listeners,
            "listener.security.protocol.map": ",".join(["CONTROLLER:PLAINTEXT", *(f"{name}:{name}" for name in served)])})
        theirs.start()
        tool("configs", "--bootstrap-server", theirs.bootstrap, "--entity-type", "users", "--entity-name", ADMIN, "--alter",
             "--add-config", f"SCRAM-SHA-256=[password={PASSWORD}]")
        tool("configs", "--bootstrap-server", theirs.bootstrap, "--entity-type", "users", "--entity-name", ADMIN, "--alter",
             "--add-config", f"SCRAM-SHA-512=[password={PASSWORD}]")
        for protocol, mechanism in [("SSL", None), *[("SASL_SSL", each) for each in MECHANISMS]]:
            properties = write_properties(folder / "theirs.properties", client_settings(protocol, mechanism, trust))
            topic = f"t-{mechanism}"
            for words, given in ((("topic", "create", topic), None), (("produce", topic), "one\n")):
                code, _, errors = cairn_as(properties, addresses[protocol], *words, stdin=given)
                assert code == 0, (protocol, mechanism, words, errors)
            _, read, errors = cairn_as(properties, addresses[protocol], "consume", topic, "--from-beginning", "--exit")
            assert read == "one\n", (protocol, mechanism, errors)


def main():
    need_clients(PYTHON, CACHE / "kgo.test")
    need_jars()
    run_checks(python_clients_and_kcat_get_in, they_go_on_while_a_node_of_three_is_killed,
               the_tests_of_franz_go_pass_with_scram_and_over_tls, kafkas_tools_make_users_that_log_in, stores_of_java_work_on_both_sides,
               cairn_enters_a_real_kafka)


if __name__ == "__main__":
    main()
