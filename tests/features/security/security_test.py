#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""TLS and SASL at the listeners of real nodes, between them, and with `cairn` as the client: who gets in,
who does not and is told why, and that new certificates need no restart."""
import contextlib
import os
import pathlib
import socket
import ssl
import subprocess
import sys

from cairn_process import CAIRN, CAIRND, Cairn, run
from waiting import wait_until
from checks import run_checks
from protection import (add_all_kinds, cairn_as, carries_records_over_a_kill, client_settings, issue,
                        secure_cluster, write_properties)


@contextlib.contextmanager
def node_of_all_kinds(folder, **more):
    """A listener of each protocol; those with SASL take PLAIN and SCRAM."""
    node = Cairn(folder)
    folder.mkdir(exist_ok=True)
    node.ports, node.trust = add_all_kinds(node, folder)
    node.settings.update(more)
    node.start()
    try:
        yield node
    except AssertionError:
        sys.stderr.write(node.log_tail())
        raise
    finally:
        node.kill()


def each_protocol_and_mechanism_lets_its_users_in(folder):
    with node_of_all_kinds(folder / "kinds") as node:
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


def those_who_do_not_belong_are_told_why(folder):
    with node_of_all_kinds(folder / "strangers") as node:
        def refusal(protocol, **settings):
            wanted = client_settings(protocol, settings.pop("mechanism", None), settings.pop("ssl", node.trust), **settings)
            properties = write_properties(folder / "stranger.properties", wanted)
            code, out, err = cairn_as(properties, node.ports[protocol], "topic", "list")
            assert code != 0 and out == "", (wanted, out, err)
            return err
        assert "Invalid username or password" in refusal("SASL_SSL", mechanism="PLAIN", password="guess")
        assert "invalid credentials" in refusal("SASL_SSL", mechanism="SCRAM-SHA-256", password="guess")
        assert "invalid credentials" in refusal("SASL_SSL", mechanism="SCRAM-SHA-256", user="nobody")
        other = issue(folder / "another", "x", "localhost")
        assert "certificate" in refusal("SSL", ssl=other), "another authority"
        node.stop()


def a_client_that_expects_another_protocol_learns_it(folder):
    with node_of_all_kinds(folder / "mixed") as node:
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


def nothing_is_served_before_the_login(folder):
    with node_of_all_kinds(folder / "before") as node:
        host, port = node.ports["SASL_PLAINTEXT"].split(":")
        metadata = bytes.fromhex("0000000f" "0003" "0001" "00000001" "0001" "74" "ffffffff")
        with socket.create_connection((host, int(port)), 10) as stranger:
            stranger.sendall(metadata)
            assert stranger.recv(100) == b"", "answered without a login"
        with socket.create_connection((host, int(port)), 10) as stranger:
            stranger.sendall((600_000).to_bytes(4, "big"))
            assert stranger.recv(100) == b"", "a frame above sasl.server.max.receive.size"
        node.stop()


def clients_are_known_by_their_certificates(folder):
    more = {"ssl.client.auth": "required", "ssl.principal.mapping.rules": r"RULE:^CN=(\\w+)$/$1/U"}
    with node_of_all_kinds(folder / "mutual", **more) as node:
        own = issue(folder / "mutual", "alice")
        known = write_properties(folder / "known.properties", client_settings("SSL", None, own))
        unknown = write_properties(folder / "unknown.properties", client_settings("SSL", None, node.trust))
        assert cairn_as(known, node.ports["SSL"], "topic", "list")[0] == 0
        code, _, err = cairn_as(unknown, node.ports["SSL"], "topic", "list")
        assert code != 0 and "certificate" in err, err
        stray = issue(folder / "mutual", "no-word")  # no rule fits
        properties = write_properties(folder / "stray.properties", client_settings("SSL", None, stray))
        assert cairn_as(properties, node.ports["SSL"], "topic", "list")[0] != 0
        assert "no rule" in node.log_tail(), node.log_tail()
        node.stop()


def shown_certificate(address, authority):
    host, port = address.split(":")
    context = ssl.create_default_context(cafile=authority)
    with socket.create_connection((host, int(port)), 10) as plain, context.wrap_socket(plain, server_hostname=host) as secure:
        return secure.getpeercert()["serialNumber"], secure.version()


def a_new_certificate_needs_no_restart(folder):
    with node_of_all_kinds(folder / "renewed") as node:
        authority = node.trust["ssl.truststore.location"]
        properties = write_properties(folder / "reader.properties", client_settings("SSL", None, node.trust))
        at = node.ports["SSL"]
        assert cairn_as(properties, at, "topic", "create", "t")[0] == 0
        reader = subprocess.Popen([CAIRN, "--command-config", properties, "-b", at, "consume", "t", "--from-beginning"],
                                  stdout=subprocess.PIPE, text=True)
        assert cairn_as(properties, at, "produce", "t", stdin="before\n")[0] == 0
        assert reader.stdout.readline() == "before\n"
        before = shown_certificate(at, authority)
        assert before[1] == "TLSv1.3"
        issue(folder / "renewed", "broker", "localhost", "127.0.0.1")
        wait_until(lambda: shown_certificate(at, authority) != before, 15, "the new certificate")
        assert cairn_as(properties, at, "produce", "t", stdin="after\n")[0] == 0
        assert reader.stdout.readline() == "after\n", "the open connection was cut"
        reader.terminate()
        reader.wait(10)
        pathlib.Path(node.settings["ssl.keystore.location"]).write_text("no certificate")
        wait_until(lambda: "keeping the current certificates" in node.log_tail(), 15, "the complaint")
        assert cairn_as(properties, at, "topic", "list")[0] == 0
        node.stop()


def a_cluster_with_logins_between_its_nodes_survives_a_kill(folder):
    for mechanism in ("SCRAM-SHA-512", "PLAIN"):
        with secure_cluster(folder / f"cluster-{mechanism}", mechanism) as cluster:
            settings = client_settings("SASL_SSL", mechanism, cluster.trust)
            carries_records_over_a_kill(cluster, write_properties(folder / "client.properties", settings))
            for node in cluster.nodes:
                node.stop()
                assert "wrong version number" not in node.log.read_text(), "nodes that ask for a sign of life are no strangers"


def properties_may_be_options(folder):
    with node_of_all_kinds(folder / "options") as node:
        words = [word for key, value in client_settings("SASL_SSL", "PLAIN", node.trust).items() for word in ("-X", f"{key}={value}")]
        run(CAIRN, "-b", node.ports["SASL_SSL"], "topic", "create", *words, "t")
        wrong = write_properties(folder / "wrong.properties", client_settings("SASL_SSL", "PLAIN", node.trust, password="guess"))
        assert cairn_as(wrong, node.ports["SASL_SSL"], "--command-property", words[5], "topic", "list")[0] == 0


def a_local_cluster_is_secure_with_one_word(folder):
    place = folder / "local"
    def local(*words):
        return subprocess.run([CAIRN, "local", *words, "--directory", place], capture_output=True, text=True, timeout=120,
                              env={**os.environ, "CAIRN_COMMAND_CONFIG": "", "CAIRN_BOOTSTRAP": ""})
    started = local("start", "--secure", "--brokers", "1", "--port", "0")
    assert started.returncode == 0, started.stdout + started.stderr
    try:
        exports = dict(line.removeprefix("export ").split("=", 1) for line in started.stdout.splitlines()
                       if line.startswith("export "))
        bootstrap = exports["CAIRN_BOOTSTRAP"]
        assert cairn_as(exports["CAIRN_COMMAND_CONFIG"], bootstrap, "topic", "create", "t")[0] == 0
        nobody = subprocess.run([CAIRN, "-b", bootstrap, "--timeout", "3", "topic", "list"], capture_output=True, text=True,
                                timeout=30)
        assert nobody.returncode != 0, nobody.stdout
        explained = cairn_as(exports["CAIRN_COMMAND_CONFIG"], bootstrap, "acl", "explain", "--principal", "alice", "--operation", "Read",
                             "--topic", "t")
        assert "User:alice may not Read Topic:t" in explained[1], explained
        assert "no effect" not in (place / "node-1/cairnd.log").read_text()
        for secret in ("client.properties", "node-1/cairn.yaml", "certificates/node.pem", "certificates/authority-key.pem"):
            assert (place / secret).stat().st_mode & 0o77 == 0, f"others can read {secret}"
        assert local("status").returncode == 0
    finally:
        stopped = local("stop")
    assert stopped.returncode == 0, stopped.stderr


def the_first_user_comes_with_the_formatted_directory(folder):
    folder /= "formatted"
    folder.mkdir()
    node = Cairn(folder)
    address, _ = add_all_kinds(node, folder)
    properties = node.command()[-1]
    done = subprocess.run([CAIRN, "kafka-storage", "format", "-t", "Y2Fpcm4tdGVzdC1rYWZrYQ", "-c", properties, "--add-scram",
                           "SCRAM-SHA-256=[name=first,password=wonder]"], capture_output=True, text=True, timeout=20)
    assert done.returncode == 0, done.stderr
    node.start()
    try:
        for password, wanted in (("wonder", 0), ("guess", 1)):
            login = client_settings("SASL_PLAINTEXT", "SCRAM-SHA-256", user="first", password=password)
            client = write_properties(folder / "client.properties", login)
            code, _, errors = cairn_as(client, address["SASL_PLAINTEXT"], "topic", "list")
            assert code == wanted, (password, code, errors)
    finally:
        node.kill()


def settings_that_cannot_protect_are_refused(folder):
    def refusal(**settings):
        settings = {"listeners": "SSL://127.0.0.1:0,CONTROLLER://127.0.0.1:0", "log.dirs": folder / "refused",
                    "security.inter.broker.protocol": "SSL", "cairn.http.listener": "",
                    **{key.replace("__", "-").replace("_", "."): value for key, value in settings.items()}}
        words = [word for key, value in settings.items() for word in ("--override", f"{key}={value}")]
        done = subprocess.run([CAIRND, *words], capture_output=True, text=True, timeout=20)
        lines = done.stderr.splitlines()
        assert done.returncode == 1 and len(lines) == 1, done.stderr
        assert "secret" not in lines[0], lines[0]
        print("  ", lines[0])
        return lines[0]
    assert "ssl.keystore.location is not set" in refusal()
    assert "cannot be read" in refusal(ssl_keystore_location="/nowhere")
    tls = issue(folder / "refused-tls", "x", "127.0.0.1")
    good = {"ssl.keystore.location": tls["ssl.keystore.location"]}
    assert "ssl.client.auth" in refusal(**good, ssl_client_auth="required")
    assert "RULE:" in refusal(**good, ssl_principal_mapping_rules="RULE:x")
    sasl = {"listeners": "SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
            "security.inter.broker.protocol": "SASL_PLAINTEXT"}
    assert "needs a Krb5LoginModule" in refusal(**sasl)
    assert "defines no users" in refusal(**sasl, sasl_enabled_mechanisms="PLAIN")
    bad = {"listener.name.sasl_plaintext.plain.sasl.jaas.config": 'a.PlainLoginModule required password="secret"'}
    words = {key: value for key, value in (sasl | {"sasl.enabled.mechanisms": "PLAIN"} | bad).items()}
    done = subprocess.run([CAIRND, *[word for key, value in words.items() for word in ("--override", f"{key}={value}")],
                           "--override", f"log.dirs={folder / 'refused'}", "--override", "cairn.http.listener="],
                          capture_output=True, text=True, timeout=20)
    assert done.returncode == 1 and "semicolon" in done.stderr and "secret" not in done.stderr, done.stderr


def main():
    run_checks(each_protocol_and_mechanism_lets_its_users_in,
               those_who_do_not_belong_are_told_why,
               a_client_that_expects_another_protocol_learns_it,
               nothing_is_served_before_the_login,
               clients_are_known_by_their_certificates,
               a_new_certificate_needs_no_restart,
               a_cluster_with_logins_between_its_nodes_survives_a_kill,
               properties_may_be_options,
               a_local_cluster_is_secure_with_one_word,
               the_first_user_comes_with_the_formatted_directory,
               settings_that_cannot_protect_are_refused)


if __name__ == "__main__":
    main()
