# SPDX-License-Identifier: Apache-2.0
"""Protection that is requested is applied: logins are scoped and revocable, stores are read as Java reads them, and a bad
certificate or setting never replaces a good one. Stores come from keytool and OpenSSL."""
import base64
import contextlib
import json
import os
import pathlib
import shutil
import ssl
import struct
import subprocess

import pytest

from cairn_process import CAIRN, run
from needs import go_without, lacks_client, need_clients
from protection import MODULES, add_all_kinds, add_authorizer, cairn_as, client_settings, issue, jaas, running, write_properties
from waiting import WAIT_SECONDS, wait_until
from wire import METADATA, Client, array, compact, compact_array, crc32c

SCRAM = "SCRAM-SHA-256"
CLUSTER_AUTHORIZATION_FAILED = 31

pytestmark = [pytest.mark.cluster(start=False), pytest.mark.seconds(20)]


def with_all_listeners(node, **settings):
    node.addresses, node.trust = add_all_kinds(node, node.directory)
    node.settings.update(settings)
    return node


def cairn(node, *words, stdin=None):
    return subprocess.run([CAIRN, "-b", node.bootstrap, *map(str, words)], input=stdin, capture_output=True, timeout=WAIT_SECONDS,
                          check=False)


def logs_in(node, mechanism, user, password):
    settings = client_settings("SASL_PLAINTEXT", mechanism, user=user, password=password)
    return cairn_as(write_properties(node.directory / "login", settings), node.addresses["SASL_PLAINTEXT"], "topic", "list")[0] == 0


def is_served(node, version=None, certificate=None):
    """Whether the SSL listener responds to a request."""
    context = ssl.create_default_context(cafile=node.trust["ssl.truststore.location"])
    if version:
        context.minimum_version = context.maximum_version = version
    if certificate:
        context.load_cert_chain(certificate)
    client = Client(node.addresses["SSL"])
    try:
        client.socket = context.wrap_socket(client.socket, server_hostname="localhost")
        client.call(METADATA, 1, array([]))
    except OSError:
        return False
    return True


def start_error(node):
    done = subprocess.run(node.command(), capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
    assert done.returncode == 1, done.stderr
    return done.stderr


def test_only_users_of_the_metadata_log_in_with_scram(node):
    sample = {"listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config": jaas(SCRAM, "root", "sample", gone="x")}
    with running(with_all_listeners(node, **sample)):
        assert logs_in(node, SCRAM, "admin", "admin-secret")
        assert not logs_in(node, SCRAM, "root", "sample") and not logs_in(node, SCRAM, "gone", "x")
        assert 'user="root"' in node.log.read_text() and "grants no access" in node.log.read_text()

        def salt_of(user):
            client = Client(node.addresses["SASL_PLAINTEXT"])
            client.choose_mechanism(SCRAM)
            return base64.b64decode(client.authenticate(f"n,,n={user},r=abc".encode())[2].split(b",")[1][2:])
        assert len(salt_of("unknown")) == len(salt_of("admin")) and salt_of("unknown") == salt_of("unknown")


def test_users_are_listed_and_their_removal_is_final(node):
    with running(with_all_listeners(node)):
        listed = {(user["user"], user["mechanism"]) for user in json.loads(cairn(node, "user", "list", "--json").stdout)}
        assert listed == {("admin", SCRAM), ("admin", "SCRAM-SHA-512"), ("alice", "PLAIN")}, listed
        assert cairn(node, "user", "set", "User:admin", stdin="changed\r\n".encode("utf-16")).returncode == 0
        node.stop()
        node.start()
        assert logs_in(node, SCRAM, "admin", "changed") and not logs_in(node, "PLAIN", "admin", "admin-secret")
        connected = Client(node.addresses["SASL_PLAINTEXT"]).log_in("admin", "changed")
        assert cairn(node, "user", "remove", "admin").returncode == 0
        connected.send(METADATA, 1, array([]))
        assert connected.socket.recv(1) == b"", "the connection of a removed user is served"
        node.stop()
        node.start()
        assert not any(logs_in(node, mechanism, "admin", "admin-secret") for mechanism in (SCRAM, "PLAIN"))
        left = cairn(node, "user", "remove", "alice")
        assert left.returncode == 1 and b"sasl.jaas.config" in left.stderr, left


def test_dynamic_settings_are_validated_and_apply_from_the_first_connection(node):
    with running(with_all_listeners(node)):
        def change(setting):
            return cairn(node, "config", "set", "broker", 1, setting)
        missing = change("listener.name.ssl.ssl.keystore.location=/does/not/exist")
        assert missing.returncode == 1 and b"cannot be read" in missing.stderr, missing
        plain = f'{MODULES["PLAIN"]} required user_carol="new";'
        assert change(f"listener.name.sasl_plaintext.plain.sasl.jaas.config={plain}").returncode == 0
        wait_until(lambda: logs_in(node, "PLAIN", "carol", "new"), "the dynamic login")
        assert is_served(node) and change("listener.name.ssl.ssl.client.auth=required").returncode == 0
        node.stop()
        node.start()
        assert not is_served(node) and is_served(node, certificate=node.settings["ssl.keystore.location"])


@pytest.mark.with_clients
def test_an_expired_certificate_does_not_replace_a_valid_one(node):
    need_clients("keytool", "openssl")
    with running(with_all_listeners(node)):
        store = node.directory / "expired.p12"
        run("keytool", "-genkeypair", "-keyalg", "EC", "-dname", "CN=localhost", "-startdate", "-9d", "-validity", 1,
            "-keystore", store, "-storepass", "secret")
        pem = run("openssl", "pkcs12", "-in", store, "-passin", "pass:secret", "-nodes")
        pathlib.Path(node.settings["ssl.keystore.location"]).write_text(pem)
        wait_until(lambda: b"expired on" in cairn(node, "cluster", "health").stdout, "the report of the certificate")
        assert is_served(node)


@pytest.mark.parametrize("suite, version, other", [
    pytest.param("TLS_AES_256_GCM_SHA384", ssl.TLSVersion.TLSv1_3, ssl.TLSVersion.TLSv1_2, id="TLSv1.3"),
    pytest.param("TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3, id="TLSv1.2")])
def test_a_tls_version_without_a_listed_suite_is_disabled(node, suite, version, other):
    with running(with_all_listeners(node, **{"ssl.cipher.suites": suite})):
        assert is_served(node, version) and is_served(node) and not is_served(node, other)


@pytest.mark.with_clients
def test_stores_are_read_as_java_reads_them(node):
    need_clients("keytool", "openssl")
    with_all_listeners(node)
    pem, ca = node.settings["ssl.keystore.location"], node.trust["ssl.truststore.location"]
    bare, source = node.directory / "bare.p12", node.directory / "source.p12"
    run("openssl", "pkcs12", "-export", "-in", pem, "-out", bare, "-passout", "pass:", "-nomac", "-keypbe", "NONE", "-certpbe", "NONE")
    run("openssl", "pkcs12", "-export", "-in", pem, "-certfile", ca, "-name", "key", "-out", source, "-passout", "pass:secret")
    stores = [(bare, "")]
    for kind, password in (("JKS", "grün123"), ("JCEKS", "secret2")):
        stores.append((node.directory / kind, password))
        run("keytool", "-importkeystore", "-srckeystore", source, "-srcstorepass", "secret", "-srcalias", "key", "-deststoretype", kind,
            "-destkeystore", node.directory / kind, "-deststorepass", password, "-destkeypass", password,
            env={**os.environ, "LC_ALL": "C.UTF-8"})
    for store, password in stores:
        node.settings.update({"ssl.keystore.location": store, "ssl.keystore.password": password})
        with running(node):
            assert is_served(node), store
    whole = pathlib.Path(ca).read_text()
    (node.directory / "bundle.pem").write_text(whole + whole[:80] + whole[120:] + whole)
    node.settings["ssl.truststore.location"] = node.directory / "bundle.pem"
    errors, line = start_error(node), whole.count("\n") + 1
    assert "ssl.truststore" in errors and f"certificate 2, at line {line}, is corrupt" in errors, errors


@pytest.mark.with_clients
def test_the_key_of_a_pkcs12_store_may_have_its_own_password(node):
    """Neither keytool nor OpenSSL writes such a store, but Java's KeyStore does."""
    need_clients("java", "openssl")
    with_all_listeners(node)
    store = node.directory / "store.p12"
    run("openssl", "pkcs12", "-export", "-in", node.settings["ssl.keystore.location"], "-name", "key", "-out", store,
        "-passout", "pass:of-store")
    run("java", pathlib.Path(__file__).with_name("ChangeKeyPassword.java"), store, "of-store", "key", "of-key")
    node.settings.update({"ssl.keystore.type": "PKCS12", "ssl.keystore.location": store, "ssl.keystore.password": "of-store"})
    assert "ssl.key.password" in start_error(node)
    node.settings["ssl.key.password"] = "of-key"
    with running(node):
        assert is_served(node)


def test_client_properties_are_read_as_java_reads_them(node):
    with running(with_all_listeners(node)):
        secrets = write_properties(node.directory / "secrets", {"password": "wonder"})

        def listing(password, first_lines=""):
            settings = client_settings("SASL_PLAINTEXT", "PLAIN", user="alice", password=password) | {
                "config.providers": "file", "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider"}
            file = write_properties(node.directory / "client", settings)
            file.write_text(first_lines + file.read_text())
            return cairn_as(file, node.addresses["SASL_PLAINTEXT"], "topic", "list")
        assert listing(f"${{file:{secrets}:password}}")[0] == 0
        for path, key, named in ((secrets, "absent", "absent"), (node.directory / "missing", "password", "missing")):
            code, _, errors = listing(f"${{file:{path}:{key}}}")
            assert code != 0 and named in errors, errors
        assert 'user="alice"' not in node.log.read_text(), "a placeholder was sent as the password"
        assert listing("wonder", "security.protocol=PLAINTEXT\n")[0] == 0, "the last line of a repeated key counts"


def test_names_that_match_no_client_are_corrected_or_reported(node):
    address = add_authorizer(node, dora="explorer")
    node.settings["super.users"] += ";User:a,User:b"
    with running(node):
        assert "super.users: User:a,User:b is treated as one principal; separate principals with semicolons" in node.log.read_text()
        dora = write_properties(node.directory / "dora", client_settings("SASL_PLAINTEXT", "PLAIN", user="dora", password="explorer"))
        warnings = {}
        for topic, host in (("by-name", "localhost"), ("by-address", "127.0.0.1")):
            assert cairn(node, "topic", "create", topic).returncode == 0
            added = cairn(node, "acl", "allow", "--principal", "user:dora", "--host", host, "--operation", "describe", "--topic", topic)
            assert added.returncode == 0 and added.stdout.startswith(b"added ACL: User:dora is allowed"), added
            warnings[host] = added.stderr
        assert b"--host localhost is not an IP address" in warnings["localhost"] and not warnings["127.0.0.1"], warnings
        wait_until(lambda: "by-address" in cairn_as(dora, address, "topic", "list")[1], "the corrected principal's access")
        assert "by-name" not in cairn_as(dora, address, "topic", "list")[1]


@pytest.mark.with_clients
def test_the_chain_of_a_key_entry_is_not_trusted(node):
    need_clients("keytool", "openssl")
    with_all_listeners(node, **{"listener.name.ssl.ssl.client.auth": "required"})
    (node.directory / "other").mkdir()
    other, store = issue(node.directory / "other", "foreign", "localhost"), node.directory / "trust.p12"
    run("openssl", "pkcs12", "-export", "-in", other["ssl.keystore.location"], "-certfile", other["ssl.truststore.location"],
        "-out", store, "-passout", "pass:secret")
    run("keytool", "-importcert", "-noprompt", "-file", node.trust["ssl.truststore.location"], "-keystore", store, "-storepass", "secret")
    node.settings.update({"ssl.truststore.location": store, "ssl.truststore.password": "secret"})
    with running(node):
        assert is_served(node, certificate=node.settings["ssl.keystore.location"])
        assert not is_served(node, certificate=issue(node.directory / "other", "sibling", "localhost")["ssl.keystore.location"])


def test_a_close_notify_after_a_request_closes_the_connection(node):
    with running(with_all_listeners(node)):
        incoming, outgoing, peer = ssl.MemoryBIO(), ssl.MemoryBIO(), Client(node.addresses["SSL"]).socket
        context = ssl.create_default_context(cafile=node.trust["ssl.truststore.location"])
        session = context.wrap_bio(incoming, outgoing, server_hostname="localhost")
        while True:
            with contextlib.suppress(ssl.SSLWantReadError):
                session.do_handshake()
                break
            peer.sendall(outgoing.read())
            incoming.write(peer.recv(1 << 16))
        session.write(struct.pack(">ihhih", 10, 18, 0, 1, -1))
        with contextlib.suppress(ssl.SSLWantReadError):
            session.unwrap()
        peer.sendall(outgoing.read())
        while peer.recv(1 << 16):  # raises at its timeout if the connection stays open
            pass


def test_a_denied_reassignment_names_its_partitions(node):
    address = add_authorizer(node, alice="wonder")
    with running(node):
        client = Client(address).log_in("alice", "wonder")
        topics = compact_array([compact("moved") + compact_array([struct.pack(">i", 7) + b"\0\0"]) + b"\0"])
        body = struct.pack(">hhih", 45, 0, 1, -1) + b"\0" + struct.pack(">i", 1000) + topics + b"\0"
        client.socket.sendall(struct.pack(">i", len(body)) + body)
        assert b"moved\2" + struct.pack(">ih", 7, CLUSTER_AUTHORIZATION_FAILED) in client.receive()[1].data


def test_jaas_files_are_read_as_java_reads_them(node):
    with_all_listeners(node, **{"sasl.enabled.mechanisms": "PLAIN", "listener.name.absent.ssl.client.auth": "none"})
    del node.settings["listener.name.sasl_plaintext.plain.sasl.jaas.config"]
    module, file = MODULES["PLAIN"], node.directory / "jaas.conf"
    file.write_text(f'KafkaServer {{ {module} REQUIRED user_a="${{a.password}}"; {module} optional user_b="two"; }};\n'
                    f'KafkaClient {{ {module} required username="b" password="two"; }};\n')
    options = {"KAFKA_OPTS": f"-Djava.security.auth.login.config={file} -Da.password=one"}
    with running(node, start=lambda: node.start(environment=options)):
        assert logs_in(node, "PLAIN", "a", "one") and not logs_in(node, "PLAIN", "a", "${a.password}")
        client = write_properties(node.directory / "client", {"security.protocol": "sasl_plaintext ", "sasl.mechanism": "PLAIN"})
        run(CAIRN, "--command-config", client, "-b", node.addresses["SASL_PLAINTEXT"], "topic", "list", env={**os.environ, **options})
        code, _, errors = cairn_as(write_properties(client, client_settings("SASL_PLAINTEXT", "PLAIN")), node.addresses["SASL_SSL"],
                                 "topic", "list")
        assert code != 0 and "security.protocol" in errors, errors


def test_a_local_cluster_starts_after_the_administrator_changed_the_password(folder):
    where = ("--directory", folder / "local")

    def stop_both_nodes():
        stopped = run(CAIRN, "local", "stop", *where)
        assert stopped.count("stopped node") == 2, stopped
    try:
        run(CAIRN, "local", "start", "--secure", "--brokers", 2, "--port", 0, *where)
        properties = folder / "local/client.properties"
        bootstrap = properties.read_text().split("bootstrap.servers=")[1].split()[0]
        assert cairn_as(properties, bootstrap, "user", "set", "admin", stdin="another\n")[0] == 0
        stop_both_nodes()
        run(CAIRN, "local", "start", *where)
        assert cairn_as(properties, bootstrap, "topic", "list")[0] != 0, "the old password works"
        if shutil.which("kcat"):
            run("kcat", "-F", folder / "local/librdkafka.properties", "-X", "sasl.password=another", "-L")
        else:
            go_without("the login of kcat", lacks_client("kcat"))
        stop_both_nodes()
    finally:
        run(CAIRN, "local", "stop", *where, check=False)


def test_a_directory_with_a_tiered_topic_is_rejected_unchanged(node):
    """Kafka's controller stores this record for a tiered topic; Cairn's rejects it, so the stored batch is rewritten."""
    with running(node):
        assert cairn(node, "topic", "create", "archive", "-c", "remote.storage.enable=false").returncode == 0
        assert cairn(node, "produce", "archive", stdin=b"record\n").returncode == 0
    segment = next((node.directory / "data/__cluster_metadata-0").glob("*.log"))
    data = bytearray(segment.read_bytes())
    at = data.index(b"false", data.index(b"remote.storage.enable"))
    data[at:at + 5] = b"true "
    begin = 0
    while (end := begin + 12 + int.from_bytes(data[begin + 8:begin + 12], "big")) <= at:
        begin = end
    data[begin + 17:begin + 21] = crc32c(bytes(data[begin + 21:end])).to_bytes(4, "big")
    segment.write_bytes(data)
    (node.directory / "data/remote-log-index-cache").mkdir()

    def files():
        return {path: path.read_bytes() for path in (node.directory / "data").rglob("*") if path.is_file()}
    before = files()
    errors = start_error(node)
    assert "archive" in errors and "Start Kafka" in errors and files() == before, errors
