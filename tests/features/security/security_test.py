# SPDX-License-Identifier: Apache-2.0
"""TLS and SASL at the listeners of real nodes, between nodes, and with `cairn` as the client: which clients are accepted, which
errors the others receive, and that new certificates need no restart."""
import os
import pathlib
import socket
import ssl
import subprocess

import pytest

from background_consumer import consuming
from cairn_process import CAIRN, CAIRND, run
from protection import add_all_kinds, cairn_as, carries_records_over_a_kill, client_settings, issue, secure_cluster, write_properties
from waiting import WAIT_SECONDS, wait_for_records, wait_until

pytestmark = [pytest.mark.cluster(start=False), pytest.mark.seconds(30)]


def start_with_all_listeners(node, **more):
    node.ports, node.trust = add_all_kinds(node, node.directory)
    node.settings.update(more)
    node.start()


@pytest.mark.promise
def test_each_protocol_and_mechanism_authenticates_its_users(node, folder):
    start_with_all_listeners(node)
    kinds = [("SSL", None)] + [(protocol, mechanism) for protocol in ("SASL_PLAINTEXT", "SASL_SSL")
                               for mechanism in ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")]
    for number, (protocol, mechanism) in enumerate(kinds):
        properties = write_properties(folder / "client.properties",
                                      client_settings(protocol, mechanism, node.trust))
        topic, at = f"t{number}", node.ports[protocol]
        for words, given, wanted in ((("topic", "create", topic), None, "created"), (("produce", topic), "one\ntwo\n", ""),
                                     (("consume", topic, "--from-beginning", "--exit"), None, "one\ntwo\n")):
            code, out, err = cairn_as(properties, at, *words, stdin=given)
            assert code == 0 and wanted in out, (protocol, mechanism, words, out, err)
    node.stop()


def test_a_rejected_client_reports_the_cause(node, folder):
    start_with_all_listeners(node)

    def error_of(protocol, **settings):
        wanted = client_settings(protocol, settings.pop("mechanism", None), settings.pop("ssl", node.trust), **settings)
        properties = write_properties(folder / "client.properties", wanted)
        code, out, err = cairn_as(properties, node.ports[protocol], "topic", "list")
        assert code != 0 and out == "", (wanted, out, err)
        return err
    assert "Invalid username or password" in error_of("SASL_SSL", mechanism="PLAIN", password="guess")
    assert "invalid credentials" in error_of("SASL_SSL", mechanism="SCRAM-SHA-256", password="guess")
    assert "invalid credentials" in error_of("SASL_SSL", mechanism="SCRAM-SHA-256", user="nobody")
    other = issue(folder / "another", "x", "localhost")
    assert "certificate" in error_of("SSL", ssl=other), "a different CA"
    node.stop()


def test_a_client_reports_a_protocol_mismatch(node, folder):
    start_with_all_listeners(node)
    plain = write_properties(folder / "plain.properties", {"security.protocol": "PLAINTEXT"})
    tls = write_properties(folder / "tls.properties", client_settings("SSL", None, node.trust))
    login = write_properties(folder / "login.properties", client_settings("SASL_PLAINTEXT", "PLAIN"))
    for properties, at in ((plain, node.ports["SSL"]), (tls, node.bootstrap), (login, node.bootstrap)):
        code, _, err = cairn_as(properties, at, "topic", "list")
        assert code != 0 and err, (properties, at)
        print("  ", err.strip().splitlines()[0])
    assert "the listener uses TLS" in cairn_as(plain, node.ports["SSL"], "topic", "list")[2]
    code, _, err = cairn_as(login, node.bootstrap, "topic", "list")
    assert "does not use SASL" in err, err
    node.stop()


def test_nothing_is_served_before_the_login(node):
    start_with_all_listeners(node)
    host, port = node.ports["SASL_PLAINTEXT"].split(":")
    metadata = bytes.fromhex("0000000f" "0003" "0001" "00000001" "0001" "74" "ffffffff")
    with socket.create_connection((host, int(port)), WAIT_SECONDS) as connection:
        connection.sendall(metadata)
        assert connection.recv(100) == b"", "a response before authentication"
    with socket.create_connection((host, int(port)), WAIT_SECONDS) as connection:
        connection.sendall((600_000).to_bytes(4, "big"))
        assert connection.recv(100) == b"", "a frame above sasl.server.max.receive.size"
    assert "authentication timed out" not in node.log.read_text(), "only the timeout of the login closed a connection"
    node.stop()


def test_clients_are_identified_by_their_certificates(node, folder):
    more = {"ssl.client.auth": "required", "ssl.principal.mapping.rules": r"RULE:^CN=(\\w+)$/$1/U"}
    start_with_all_listeners(node, **more)
    own = issue(node.directory, "alice")
    known = write_properties(folder / "known.properties", client_settings("SSL", None, own))
    unknown = write_properties(folder / "unknown.properties", client_settings("SSL", None, node.trust))
    assert cairn_as(known, node.ports["SSL"], "topic", "list")[0] == 0
    code, _, err = cairn_as(unknown, node.ports["SSL"], "topic", "list")
    assert code != 0 and "certificate" in err, err
    stray = issue(node.directory, "no-word")  # no rule matches
    properties = write_properties(folder / "stray.properties", client_settings("SSL", None, stray))
    assert cairn_as(properties, node.ports["SSL"], "topic", "list")[0] != 0
    assert "no rule" in node.log_tail(), node.log_tail()
    node.stop()


def shown_certificate(address, ca):
    host, port = address.split(":")
    context = ssl.create_default_context(cafile=ca)
    with socket.create_connection((host, int(port)), WAIT_SECONDS) as plain, context.wrap_socket(plain, server_hostname=host) as secure:
        return secure.getpeercert()["serialNumber"], secure.version()


def test_a_new_certificate_needs_no_restart(node, folder):
    start_with_all_listeners(node)
    ca = node.trust["ssl.truststore.location"]
    properties = write_properties(folder / "reader.properties", client_settings("SSL", None, node.trust))
    at = node.ports["SSL"]
    assert cairn_as(properties, at, "topic", "create", "t")[0] == 0
    output = folder / "consumed"
    with consuming(properties, at, "t", output):
        assert cairn_as(properties, at, "produce", "t", stdin="before\n")[0] == 0
        wait_for_records(lambda: output.read_text() == "before\n", "the delivery of the first record")
        before = shown_certificate(at, ca)
        assert before[1] == "TLSv1.3"
        issue(node.directory, "broker", "localhost", "127.0.0.1")
        wait_until(lambda: shown_certificate(at, ca) != before, "the new certificate")
        assert cairn_as(properties, at, "produce", "t", stdin="after\n")[0] == 0
        wait_for_records(lambda: output.read_text() == "before\nafter\n", "the delivery over the open connection")
    pathlib.Path(node.settings["ssl.keystore.location"]).write_text("no certificate")
    wait_until(lambda: "keeping the current certificates" in node.log_tail(), "the warning")
    assert cairn_as(properties, at, "topic", "list")[0] == 0
    node.stop()


@pytest.mark.parametrize("mechanism", ["SCRAM-SHA-512", "PLAIN"])
def test_a_cluster_with_logins_between_its_nodes_survives_a_kill(folder, mechanism):
    with secure_cluster(folder / f"cluster-{mechanism}", mechanism) as cluster:
        settings = client_settings("SASL_SSL", mechanism, cluster.trust)
        carries_records_over_a_kill(cluster, write_properties(folder / "client.properties", settings))
        for node in cluster.nodes:
            node.stop()
            assert "wrong version number" not in node.log.read_text(), "a liveness probe was logged as a TLS error"


def test_properties_may_be_options(node, folder):
    start_with_all_listeners(node)
    words = [word for key, value in client_settings("SASL_SSL", "PLAIN", node.trust).items() for word in ("-X", f"{key}={value}")]
    run(CAIRN, "-b", node.ports["SASL_SSL"], "topic", "create", *words, "t")
    wrong = write_properties(folder / "wrong.properties", client_settings("SASL_SSL", "PLAIN", node.trust, password="guess"))
    assert cairn_as(wrong, node.ports["SASL_SSL"], "--command-property", words[5], "topic", "list")[0] == 0


def test_one_option_secures_a_local_cluster(folder):
    place = folder / "local"

    def local(*words):
        return subprocess.run([CAIRN, "local", *words, "--directory", place], capture_output=True, text=True, timeout=WAIT_SECONDS,
                              env={**os.environ, "CAIRN_COMMAND_CONFIG": "", "CAIRN_BOOTSTRAP": ""})
    started = local("start", "--secure", "--brokers", "1", "--port", "0")
    assert started.returncode == 0, started.stdout + started.stderr
    try:
        exports = dict(line.removeprefix("export ").split("=", 1) for line in started.stdout.splitlines()
                       if line.startswith("export "))
        bootstrap = exports["CAIRN_BOOTSTRAP"]
        assert cairn_as(exports["CAIRN_COMMAND_CONFIG"], bootstrap, "topic", "create", "t")[0] == 0
        anonymous = subprocess.run([CAIRN, "-b", bootstrap, "--timeout", "3", "topic", "list"], capture_output=True, text=True,
                                   timeout=WAIT_SECONDS)
        assert anonymous.returncode != 0, anonymous.stdout
        explained = cairn_as(exports["CAIRN_COMMAND_CONFIG"], bootstrap, "acl", "explain", "--principal", "alice", "--operation", "Read",
                             "--topic", "t")
        assert "User:alice may not Read Topic:t" in explained[1], explained
        assert "no effect" not in (place / "node-1/cairnd.log").read_text()
        for secret in ("client.properties", "node-1/cairn.yaml", "certificates/node.pem", "certificates/authority-key.pem"):
            assert (place / secret).stat().st_mode & 0o77 == 0, f"others can read {secret}"
        assert local("status").returncode == 0
    finally:
        stopped = local("stop")
    assert stopped.returncode == 0 and "stopped node 1" in stopped.stdout, stopped


@pytest.mark.parametrize("mechanism", ["PLAIN", "GSSAPI", "OAUTHBEARER"])
def test_formatting_rejects_a_first_user_of_another_mechanism_than_scram(node, mechanism):
    done = subprocess.run([CAIRN, "kafka-storage", "format", "-t", "Y2Fpcm4tdGVzdC1rYWZrYQ", "-c", node.command()[-1], "--add-scram",
                           f"{mechanism}=[name=first,password=wonder]"], capture_output=True, text=True, timeout=WAIT_SECONDS)
    assert done.returncode > 0 and "write SCRAM-SHA-512=" in done.stdout + done.stderr, done
    assert not (node.directory / "data/meta.properties").exists()


def test_formatting_a_directory_creates_the_first_user(node, folder):
    address, _ = add_all_kinds(node, folder)
    properties = node.command()[-1]
    done = subprocess.run([CAIRN, "kafka-storage", "format", "-t", "Y2Fpcm4tdGVzdC1rYWZrYQ", "-c", properties, "--add-scram",
                           "SCRAM-SHA-256=[name=first,password=wonder]"], capture_output=True, text=True, timeout=WAIT_SECONDS)
    assert done.returncode == 0, done.stderr
    node.start()
    for password, wanted in (("wonder", 0), ("guess", 1)):
        login = client_settings("SASL_PLAINTEXT", "SCRAM-SHA-256", user="first", password=password)
        client = write_properties(folder / "client.properties", login)
        code, _, errors = cairn_as(client, address["SASL_PLAINTEXT"], "topic", "list")
        assert code == wanted, (password, code, errors)


def test_settings_that_cannot_protect_are_rejected(folder):
    def error_of(**settings):
        settings = {"listeners": "SSL://127.0.0.1:0,CONTROLLER://127.0.0.1:0", "log.dirs": folder / "rejected",
                    "security.inter.broker.protocol": "SSL", "cairn.http.listener": "",
                    **{key.replace("__", "-").replace("_", "."): value for key, value in settings.items()}}
        words = [word for key, value in settings.items() for word in ("--override", f"{key}={value}")]
        done = subprocess.run([CAIRND, *words], capture_output=True, text=True, timeout=WAIT_SECONDS)
        lines = done.stderr.splitlines()
        assert done.returncode == 1 and len(lines) == 1, done.stderr
        assert "secret" not in lines[0], lines[0]
        print("  ", lines[0])
        return lines[0]
    assert "ssl.keystore.location is not set" in error_of()
    assert "cannot be read" in error_of(ssl_keystore_location="/nowhere")
    tls = issue(folder / "rejected-tls", "x", "127.0.0.1")
    good = {"ssl.keystore.location": tls["ssl.keystore.location"]}
    assert "ssl.client.auth" in error_of(**good, ssl_client_auth="required")
    assert "RULE:" in error_of(**good, ssl_principal_mapping_rules="RULE:x")
    sasl = {"listeners": "SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
            "security.inter.broker.protocol": "SASL_PLAINTEXT"}
    assert "needs a Krb5LoginModule" in error_of(**sasl)
    assert "defines no users" in error_of(**sasl, sasl_enabled_mechanisms="PLAIN")
    bad = {"listener.name.sasl_plaintext.plain.sasl.jaas.config": 'a.PlainLoginModule required password="secret"'}
    words = {key: value for key, value in (sasl | {"sasl.enabled.mechanisms": "PLAIN"} | bad).items()}
    done = subprocess.run([CAIRND, *[word for key, value in words.items() for word in ("--override", f"{key}={value}")],
                           "--override", f"log.dirs={folder / 'rejected'}", "--override", "cairn.http.listener="],
                          capture_output=True, text=True, timeout=WAIT_SECONDS)
    assert done.returncode == 1 and "semicolon" in done.stderr and "secret" not in done.stderr, done.stderr
