# SPDX-License-Identifier: Apache-2.0
"""Foreign clients over TLS and each SASL mechanism: kcat, confluent-kafka, kafka-python, franz-go, and Kafka's tools, which
create SCRAM users and use key stores in Java's formats. Also `cairn` against Kafka."""
import contextlib
import importlib.util

import pytest

from cairn_process import CACHE, PYTHON, ROOT, run
from kafka_process import Toolbox
from needs import lacks_client, need_clients, need_jars, skip
from protection import ADMIN, PASSWORD, add_all_kinds, cairn_as, client_settings, secure_cluster, write_properties
from waiting import WAIT_SECONDS

MECHANISMS = ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")
STORE_PASSWORD = "store-secret"
SECURE_CLIENTS = ROOT / "tests/clients/python/secure_clients.py"

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.cluster(start=False), pytest.mark.seconds(70)]


@pytest.fixture(scope="module")
def tool(tmp_path_factory):
    need_jars()
    with contextlib.closing(Toolbox(tmp_path_factory.mktemp("tools") / "tools.log")) as toolbox:
        yield toolbox


def need_kcat_and_kafka_python():
    need_clients("kcat")
    if not importlib.util.find_spec("kafka"):
        skip(lacks_client("kafka-python"))


@contextlib.contextmanager
def all_listeners(node):
    node.addresses, node.trust = add_all_kinds(node, node.directory)
    node.start()
    yield
    node.stop()


@pytest.mark.parametrize("protocol, mechanism", [("SSL", ""), *[("SASL_SSL", each) for each in MECHANISMS], ("SASL_PLAINTEXT", "PLAIN")])
def test_python_clients_and_kcat_authenticate(node, protocol, mechanism):
    need_kcat_and_kafka_python()
    with all_listeners(node):
        trusted = node.trust["ssl.truststore.location"]
        at, ca = node.addresses[protocol], "" if protocol == "SASL_PLAINTEXT" else trusted
        print(run(PYTHON, SECURE_CLIENTS, at, protocol, mechanism, ca, ADMIN, PASSWORD).strip())
        settings = {"security.protocol": protocol, "ssl.ca.location": trusted}
        if mechanism:
            settings |= {"sasl.mechanisms": mechanism, "sasl.username": ADMIN, "sasl.password": PASSWORD}
        words = [word for key, value in settings.items() for word in ("-X", f"{key}={value}")]
        assert "broker 1 at" in run("kcat", "-b", at, *words, "-L"), (protocol, mechanism)


# In CI, security_test.py kills a node with the other two mechanisms.
@pytest.mark.parametrize("victim, mechanism", [pytest.param(0, "PLAIN", marks=pytest.mark.long), (1, "SCRAM-SHA-256"),
                                               pytest.param(2, "SCRAM-SHA-512", marks=pytest.mark.long)])
def test_clients_continue_while_one_of_three_nodes_is_killed(folder, victim, mechanism):
    need_kcat_and_kafka_python()
    with secure_cluster(folder / f"three-{mechanism}", mechanism) as cluster:
        trusted = cluster.trust["ssl.truststore.location"]
        settings = {"security.protocol": "SASL_SSL", "ssl.ca.location": trusted, "sasl.mechanisms": mechanism,
                    "sasl.username": ADMIN, "sasl.password": PASSWORD}
        kcat = ["kcat", "-b", cluster.bootstrap, "-t", "t", *[word for one in settings.items() for word in ("-X", "=".join(one))]]
        run(*kcat, "-P", stdin="before\n")
        run(*kcat, "-G", "creates-the-offsets-topic", "-e", "-q", "t")
        cluster.nodes[victim].kill()
        run(*kcat, "-P", stdin="after\n")
        cluster.nodes[victim].start()
        run(PYTHON, SECURE_CLIENTS, cluster.bootstrap, "SASL_SSL", mechanism, trusted, ADMIN, PASSWORD)
        assert run(*kcat, "-C", "-e", "-q").split() == ["before", "after"]


def test_the_tests_of_franz_go_pass_with_scram_and_over_tls(node):
    need_clients(CACHE / "kgo.test")
    with all_listeners(node):
        for bits, chosen in ((256, "TestSCRAM|TestTxnEtl/sticky"), (512, "TestSCRAM")):
            environment = {"KGO_SEEDS": node.addresses["SSL"], "KGO_TEST_TLS": f"ca:{node.trust['ssl.truststore.location']}",
                           "KGO_TEST_SCRAM_SEEDS": node.addresses["SASL_PLAINTEXT"], "KGO_TEST_SCRAM": f"{ADMIN}:{PASSWORD}:{bits}",
                           "KGO_TEST_RF": "1", "KGO_TEST_RECORDS": "2000", "KGO_LOG_LEVEL": "none"}
            output = run(CACHE / "kgo.test", "-test.v", f"-test.run={chosen}", env=environment, seconds=2 * WAIT_SECONDS)
            for name in ("TestSCRAMAuth", "TestSCRAMAuthBadCredentials", *["TestTxnEtl/"] * (bits == 256)):
                assert f"--- PASS: {name}" in output, output[-2000:]


def test_kafkas_tools_create_users_that_can_log_in(tool, node, folder):
    with all_listeners(node):
        at = node.addresses["SASL_SSL"]
        admin = write_properties(folder / "admin.properties", client_settings("SASL_SSL", "SCRAM-SHA-256", node.trust))
        alice = client_settings("SASL_SSL", "SCRAM-SHA-512", node.trust, "alice", "in wonderland=,")
        alice = write_properties(folder / "alice.properties", alice)

        def configs(*words):
            return tool("configs", "--bootstrap-server", at, "--command-config", admin, "--entity-type", "users", *words)
        assert cairn_as(alice, at, "topic", "list")[0] != 0
        output = configs("--entity-name", "alice", "--alter", "--add-config", "SCRAM-SHA-512=[password=in wonderland=,]")
        assert "Completed updating config for user alice" in output, output
        assert "SCRAM-SHA-512=iterations=4096" in configs("--describe"), configs("--describe")
        assert cairn_as(alice, at, "topic", "create", "t")[0] == 0
        node.stop()
        node.start()
        tool("console-producer", "--bootstrap-server", at, "--topic", "t", "--command-config", alice, stdin="from java\n")
        read = tool("console-consumer", "--bootstrap-server", at, "--topic", "t", "--from-beginning", "--max-messages", "1",
                    "--command-config", alice)
        assert "from java" in read, read
        configs("--entity-name", "alice", "--alter", "--delete-config", "SCRAM-SHA-512")
        assert cairn_as(alice, at, "topic", "list")[0] != 0


def keytool(*words):
    run("keytool", *words, "-storepass", STORE_PASSWORD, "-noprompt")


@pytest.mark.parametrize("kind, key_password", [("JKS", "key-secret"), ("PKCS12", STORE_PASSWORD)])
def test_java_key_stores_work_in_nodes_and_clients(tool, node, folder, kind, key_password):
    """keytool creates the stores. ssl.keystore.type is not set, as in many deployments."""
    identity, trusted, certificate = folder / "identity.store", folder / "trusted.store", folder / "broker.pem"
    keytool("-genkeypair", "-alias", "broker", "-keyalg", "RSA", "-keysize", "2048", "-storetype", kind, "-keystore", identity,
            "-dname", "CN=broker,OU=Tests,O=Cairn,C=DE", "-ext", "SAN=dns:localhost,ip:127.0.0.1", "-keypass", key_password)
    keytool("-exportcert", "-alias", "broker", "-rfc", "-file", certificate, "-keystore", identity)
    keytool("-importcert", "-alias", "broker", "-file", certificate, "-storetype", kind, "-keystore", trusted)
    node.settings.update({
        "listeners": node.settings["listeners"].replace("PLAINTEXT://", "SSL://"), "security.inter.broker.protocol": "SSL",
        "ssl.keystore.location": identity, "ssl.keystore.password": STORE_PASSWORD, "ssl.key.password": key_password,
        "ssl.truststore.location": trusted, "ssl.truststore.password": STORE_PASSWORD, "ssl.client.auth": "required"})
    node.start()
    keys = ("ssl.keystore.location", "ssl.keystore.password", "ssl.key.password", "ssl.truststore.location",
            "ssl.truststore.password")
    own = write_properties(folder / "client.properties",
                           {"security.protocol": "SSL", **{key: node.settings[key] for key in keys}})
    code, _, errors = cairn_as(own, node.bootstrap, "topic", "create", "t")
    assert code == 0, errors
    listed = tool("topics", "--bootstrap-server", node.bootstrap, "--command-config", own, "--list")
    assert listed.strip() == "t", listed
    node.stop()


@pytest.mark.kafka(start=False)
def test_cairn_authenticates_to_kafka(tool, kafka, folder):
    node, = kafka.nodes
    addresses, trust = add_all_kinds(node, folder)
    served = ("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL")
    node.settings["listener.security.protocol.map"] = ",".join(["CONTROLLER:PLAINTEXT", *(f"{name}:{name}" for name in served)])
    node.tools = tool
    node.format(*(word for mechanism in MECHANISMS[1:] for word in ("--add-scram", f"{mechanism}=[name={ADMIN},password={PASSWORD}]")))
    node.start()
    for protocol, mechanism in [("SSL", None), *[("SASL_SSL", each) for each in MECHANISMS]]:
        properties = write_properties(folder / "theirs.properties", client_settings(protocol, mechanism, trust))
        topic = f"t-{mechanism}"
        for words, given in ((("topic", "create", topic), None), (("produce", topic), "one\n")):
            code, _, errors = cairn_as(properties, addresses[protocol], *words, stdin=given)
            assert code == 0, (protocol, mechanism, words, errors)
        _, read, errors = cairn_as(properties, addresses[protocol], "consume", topic, "--from-beginning", "--exit")
        assert read == "one\n", (protocol, mechanism, errors)
