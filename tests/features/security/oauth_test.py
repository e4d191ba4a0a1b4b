# SPDX-License-Identifier: Apache-2.0
"""OAUTHBEARER with tokens that PyJWT signs: foreign clients and `cairn` against Cairn, nodes among themselves, and `cairn`
against Kafka. Keys are rotated, tokens expire, and the provider becomes unavailable."""
import http.server
import itertools
import json
import os
import pathlib
import subprocess
import threading
import time

import pytest

from cairn_process import PYTHON, ROOT, Cairn, free_port, run
from command_line import Cli
from identity_provider import EXPECTED, MODULE, SECRET, Provider
from kafka_process import tool
from needs import need_jars
from protection import cairn_as, carries_records_over_a_kill, issue, running, secure_cluster, write_properties
from waiting import WAIT_SECONDS, wait_for_records, wait_until
from wire import API_VERSIONS, Client

ALGORITHMS = [f"{kind}{bits}" for kind in ("RS", "PS", "ES") for bits in (256, 384, 512)] + ["EdDSA"]
SECURE_CLIENTS = ROOT / "tests/clients/python/secure_clients.py"

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.cluster(start=False), pytest.mark.seconds(70)]


@pytest.fixture(scope="module")
def provider():
    with Provider() as started:
        yield started


def add_listener(node, keys_url, options=""):
    """The settings from Kafka's documentation, for a Cairn or Kafka node."""
    node.address = f"127.0.0.1:{free_port()}"
    prefix = "listener.name.sasl_plaintext.oauthbearer."
    node.settings.update(EXPECTED | {
        "listeners": f"{node.settings['listeners']},SASL_PLAINTEXT://{node.address}", "sasl.enabled.mechanisms": "OAUTHBEARER",
        "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
        prefix + "sasl.jaas.config": f"{MODULE} {options};", "sasl.oauthbearer.jwks.endpoint.url": keys_url,
        prefix + "sasl.server.callback.handler.class": "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler"})
    return node


def authenticate_with(node, token):
    """The client and its session lifetime in ms, or None if the node rejects the token in two round trips, as Kafka does."""
    client = Client(node.address)
    client.choose_mechanism("OAUTHBEARER")
    code, _, challenge, lasts = client.authenticate(f"n,,\1auth=Bearer {token}\1\1".encode())
    assert code == 0, code
    if not challenge:
        return client, lasts
    assert json.loads(challenge) == {"status": "invalid_token"} and client.authenticate(b"\1")[0] == 58
    return None


def test_foreign_clients_authenticate(provider, node, folder):
    need_jars()
    add_listener(node, f"{provider.url}/keys").start()
    run(PYTHON, SECURE_CLIENTS, node.address, "SASL_PLAINTEXT", "OAUTHBEARER", "", "alice", SECRET,
        f"{provider.url}/token")
    properties = write_properties(folder / "alice.properties", provider.login())
    allowed = {"JAVA_TOOL_OPTIONS": f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={provider.url}/token"}
    tool("topics", "--bootstrap-server", node.address, "--command-config", properties, "--create", "--topic", "of-java",
         env=os.environ | allowed)
    assert "of-java" in cairn_as(properties, node.address, "topic", "list")[1]
    code, _, errors = cairn_as(write_properties(folder / "wrong.properties", provider.login(secret="guess")), node.address,
                               "topic", "list")
    assert code != 0 and "HTTP 401, the provider returned the error invalid_client" in errors and "guess" not in errors, errors


def test_each_algorithm_is_verified_and_each_rejection_is_logged_with_its_cause(provider, node):
    add_listener(node, f"{provider.url}/keys").start()
    for algorithm in ALGORITHMS:
        before = int(time.time())
        token = provider.mint(algorithm)
        lasts = authenticate_with(node, token)[1] / 1000
        assert 599 - (time.time() - before) < lasts <= 600, algorithm
        header, _, signature = token.split(".")
        assert not authenticate_with(node, ".".join([header, provider.mint(sub="admin").split(".")[1], signature])), algorithm
    now = int(time.time())
    for claims, cause in (({"iss": "other"}, "its issuer is 'other'"), ({"aud": "mail"}, "its audience is not one of kafka"),
                          ({"exp": now - 60}, "it expired"), ({"nbf": now + 600}, "not valid yet")):
        token, logged = provider.mint(**claims), len(node.log.read_text())
        assert not authenticate_with(node, token) and cause in node.log.read_text()[logged:] and token not in node.log_tail(), claims
    lifetimes = itertools.count(2)  # on a slow machine a token can expire before its login
    client, lasts = wait_until(lambda: authenticate_with(node, provider.mint(exp=int(time.time()) + next(lifetimes))), "a short login")
    time.sleep(lasts / 1000 + 0.1)
    with pytest.raises(ConnectionError):
        client.call(API_VERSIONS, 0, b"")


def test_a_node_rejects_tokens_without_keys_and_fetches_new_keys(node, folder):
    provider = Provider(issue(folder / "https", "provider", "127.0.0.1"))
    trust = f'ssl.truststore.location="{provider.tls["ssl.truststore.location"]}"'
    add_listener(node, f"{provider.url}/keys", trust)
    node.settings["sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms"] = 500
    with provider:
        of_old_key = provider.mint()
    with running(node):
        assert "all tokens are rejected" in node.log_tail() and not authenticate_with(node, of_old_key)
        with provider:
            first = provider.mint()
            wait_until(lambda: authenticate_with(node, first), "the keys")
            provider.get("/rotate")
            second, fetches = provider.mint(), provider.get("/counts")["/keys"]
            wait_until(lambda: authenticate_with(node, second), "the new keys")
            began = time.monotonic()
            assert not authenticate_with(node, first), "a token of a revoked key is accepted"
            for _ in range(20):
                assert not authenticate_with(node, of_old_key)
            fetches = provider.get("/counts")["/keys"] - fetches
            assert fetches <= 3 + (time.monotonic() - began) // 0.5, "unknown keys cause more than one fetch per backoff"
        assert authenticate_with(node, second), "the keys were dropped when the provider became unavailable"
    with provider, running(add_listener(Cairn(folder / "untrusted"), f"{provider.url}/keys")) as untrusting:
        assert "certificate problem" in untrusting.log_tail() and not authenticate_with(untrusting, provider.mint())


def test_keys_come_through_a_proxy_a_redirect_and_an_interim_response(provider, node):
    class Proxy(http.server.BaseHTTPRequestHandler):
        def do_GET(self):  # noqa: N802
            final = self.path == "http://provider.invalid/moved"
            body = json.dumps(provider.get("/keys")) if final else ""
            head = "200 OK" if final else "302 Found\r\nLocation: /moved"
            self.wfile.write(f"HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 {head}\r\nContent-Length: {len(body)}\r\n"
                             f"Connection: close\r\n\r\n{body}".encode())

    with http.server.HTTPServer(("127.0.0.1", free_port()), Proxy) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        add_listener(node, "http://provider.invalid/keys")
        variables = {"http_proxy": f"http://127.0.0.1:{proxy.server_port}", "no_proxy": ""}
        try:
            node.start(environment=variables)
            assert authenticate_with(node, provider.mint())
        finally:
            proxy.shutdown()


def test_keys_and_tokens_may_be_files(provider, node, folder):
    keys, token = folder / "keys.json", folder / "token"
    add_listener(node, f"file:{keys}")
    for text, cause in ((None, "no such file"), ("<html>", "not a JSON Web Key Set")):
        if text:
            keys.write_text(text)
        failed = subprocess.run(node.command(), capture_output=True, text=True, timeout=WAIT_SECONDS)
        assert failed.returncode == 1 and cause in failed.stderr, failed.stderr
    keys.write_text(json.dumps(provider.get("/keys"), indent=1).replace("\n", "\r\n"), encoding="utf-16")
    token.write_text(provider.mint() + "\r\n", encoding="utf-8-sig")
    properties = write_properties(folder / "file.properties", {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER",
                                                               "sasl.oauthbearer.token.endpoint.url": f"file://{token}"})
    with running(node):
        assert cairn_as(properties, node.address, "topic", "list")[0] == 0
        keys.write_text('{"keys": []}')
        wait_until(lambda: "rejected the token" in cairn_as(properties, node.address, "topic", "list")[2], "the revocation")


def test_a_revoked_key_is_noticed_after_a_dynamic_change_of_the_sasl_settings(provider, node, cli, folder):
    keys, token = folder / "keys.json", provider.mint()
    keys.write_text(json.dumps(provider.get("/keys")))
    add_listener(node, f"file:{keys}").start()
    cli("config", "set", "broker", 1, f'listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config={MODULE} changed="yes";')
    wait_until(lambda: "the dynamic SASL settings now apply" in node.log.read_text(), "the change")
    assert authenticate_with(node, token)
    keys.write_text('{"keys": []}')
    wait_until(lambda: not authenticate_with(node, token), "the revocation")
    node.stop()
    assert node.log.read_text().count("loaded 0 token signing keys") == 1, "the replaced keys are still refreshed"


def expired_sessions(node):
    return node.log.read_text().count("SASL session expired") if isinstance(node, Cairn) else 0


def produce_while_tokens_expire(node, provider, folder, lifetime):
    """Runs one producer for more than three token lifetimes. Returns whether it kept its connections."""
    topic, sent, expired = f"t{lifetime}", [], expired_sessions(node)
    usual = write_properties(folder / "usual.properties", provider.login())
    assert cairn_as(usual, node.address, "topic", "create", topic, "--partitions", 1)[0] == 0

    def send():
        sent.append(str(len(sent)))
        print(sent[-1], file=writer.stdin, flush=True)

    def await_records():
        wait_for_records(lambda: cairn_as(usual, node.address, "consume", topic, "--exit")[1].split() == sent, "the storage of all records")

    with provider.issuing(lifetime) as (login, tokens):
        began, properties = time.monotonic(), write_properties(folder / "short.properties", login)
        command = Cli(node.address, "--command-config", properties, "--timeout", WAIT_SECONDS).command("produce", topic)
        with subprocess.Popen(command, stdin=subprocess.PIPE, text=True) as writer:
            send()
            await_records()
            first, end = connections_of(writer, node.address), time.monotonic() + 3.25 * lifetime
            while time.monotonic() < end:
                time.sleep(lifetime / 40)
                send()
            await_records()
            last = connections_of(writer, node.address)  # a new connection would have a new inode
    assert writer.returncode == 0
    await_records()
    if not last or last != first or expired_sessions(node) > expired:
        return False
    assert 4 <= len(tokens) <= 2 + (time.monotonic() - began) / (lifetime / 2), len(tokens)
    return True


def keeps_its_connection_while_tokens_expire(node, provider, folder):
    """The client has 15% of a token's lifetime to reauthenticate, so a slow machine needs longer lifetimes."""
    assert any(produce_while_tokens_expire(node, provider, folder, lifetime) for lifetime in (4, 16, 64)), "no connection was kept"


def connections_of(process, address):
    """The inodes of the process's sockets that are connected to this address."""
    port = f":{int(address.split(':')[1]):04X}"
    rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    descriptors = {os.path.basename(os.path.realpath(one)) for one in pathlib.Path(f"/proc/{process.pid}/fd").iterdir()}
    return frozenset(row[9] for row in rows if row[2].endswith(port) and f"socket:[{row[9]}]" in descriptors)


def test_cairn_reauthenticates_to_cairn(provider, node, folder):
    add_listener(node, f"{provider.url}/keys").start()
    keeps_its_connection_while_tokens_expire(node, provider, folder)


@pytest.mark.kafka(start=False)
def test_cairn_reauthenticates_to_kafka(provider, kafka, folder, monkeypatch):
    node = add_listener(kafka.nodes[0], f"{provider.url}/keys", 'unsecuredLoginStringClaim_sub="unused"')
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={provider.url}/keys")
    kafka.start()
    keeps_its_connection_while_tokens_expire(node, provider, folder)


def test_nodes_authenticate_to_each_other_with_tokens_that_expire(provider, folder):
    settings = EXPECTED | {"sasl.oauthbearer.jwks.endpoint.url": f"{provider.url}/keys", "super.users": "User:short-node;User:alice",
                           "sasl.oauthbearer.token.endpoint.url": f"{provider.url}/token",
                           "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
    with secure_cluster(folder / "three", "OAUTHBEARER", provider.login("short-node")["sasl.jaas.config"], **settings) as cluster:
        time.sleep(5)  # the nodes' first tokens expire
        alice = write_properties(folder / "three.properties", provider.login(protocol="SASL_SSL") | cluster.trust)
        carries_records_over_a_kill(cluster, alice)
        run(PYTHON, SECURE_CLIENTS, cluster.bootstrap, "SASL_SSL", "OAUTHBEARER",
            cluster.trust["ssl.truststore.location"], "alice", SECRET, f"{provider.url}/token")
        bob = write_properties(folder / "bob.properties", provider.login("bob", protocol="SASL_SSL") | cluster.trust)
        assert cairn_as(bob, cluster.bootstrap, "topic", "create", "mine")[0] != 0
        assert any("User:bob may not Create" in node.log.read_text() for node in cluster.nodes)
