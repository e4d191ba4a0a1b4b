#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""OAUTHBEARER with the tokens of a provider that PyJWT signs for: other people's clients and `cairn` at real nodes, the
nodes among themselves, and `cairn` at a real Kafka. Keys change, tokens run out, the provider is away."""
import contextlib
import http.server
import json
import os
import pathlib
import ssl
import subprocess
import sys
import threading
import time
import urllib.parse
import urllib.request

HERE = pathlib.Path(__file__).resolve().parent
from cairn_process import CAIRN, PYTHON, Cairn, free_port, run
from needs import need_clients
from waiting import wait_until
from checks import run_checks
from kafka_process import Kafka, tool
from needs import need_jars
from protection import cairn_as, carries_records_over_a_kill, issue, running, secure_cluster, write_properties
from wire import API_VERSIONS, Client

MODULE = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"
SECRET = "provider-secret"
EXPECTED = {"sasl.oauthbearer.expected.issuer": "https://id.example", "sasl.oauthbearer.expected.audience": "kafka"}
ALGORITHMS = [f"{kind}{bits}" for kind in ("RS", "PS", "ES") for bits in (256, 384, 512)] + ["EdDSA"]


class Provider:
    def __init__(self, tls=None):
        self.port, self.tls, self.process = free_port(), tls, None
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.port}"

    def __enter__(self):
        certificate = [self.tls["ssl.keystore.location"]] if self.tls else []
        self.process = subprocess.Popen([PYTHON, HERE / "python/provider.py", str(self.port), *certificate], stdout=subprocess.PIPE)
        assert self.process.stdout.readline() == b"ready\n"
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def get(self, path):
        context = self.tls and ssl.create_default_context(cafile=self.tls["ssl.truststore.location"])
        return json.load(urllib.request.urlopen(self.url + path, context=context))

    def mint(self, algorithm="RS256", **claims):
        return self.get("/mint?" + urllib.parse.urlencode({"alg": algorithm, "claims": json.dumps(claims)}))

    def login(self, client="alice", secret=SECRET, protocol="SASL_PLAINTEXT"):
        return {"security.protocol": protocol, "sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.token.endpoint.url": f"{self.url}/token",
                "sasl.login.callback.handler.class": "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
                "sasl.jaas.config": f'{MODULE} clientId="{client}" clientSecret="{secret}" scope="all";'}


def add_listener(node, keys_url, options=""):
    """As Kafka's documentation has it, for Cairn and Kafka alike."""
    node.address = f"127.0.0.1:{free_port()}"
    prefix = "listener.name.sasl_plaintext.oauthbearer."
    node.settings.update(EXPECTED | {
        "listeners": f"{node.settings['listeners']},SASL_PLAINTEXT://{node.address}", "sasl.enabled.mechanisms": "OAUTHBEARER",
        "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
        prefix + "sasl.jaas.config": f"{MODULE} {options};", "sasl.oauthbearer.jwks.endpoint.url": keys_url,
        prefix + "sasl.server.callback.handler.class": "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler"})
    return node


def show(node, token):
    """The client, and its session's ms; None after a refusal in Kafka's two trips."""
    client = Client(node.address)
    client.choose_mechanism("OAUTHBEARER")
    code, _, challenge, lasts = client.authenticate(f"n,,\1auth=Bearer {token}\1\1".encode())
    assert code == 0, code
    if not challenge:
        return client, lasts
    assert json.loads(challenge) == {"status": "invalid_token"} and client.authenticate(b"\1")[0] == 58
    return None


def clients_that_others_wrote_get_in(folder):
    with Provider() as provider, running(add_listener(Cairn(folder / "clients"), f"{provider.url}/keys")) as node:
        run(PYTHON, HERE / "python/secure_clients.py", node.address, "SASL_PLAINTEXT", "OAUTHBEARER", "", "alice", SECRET,
            f"{provider.url}/token")
        properties = write_properties(folder / "alice.properties", provider.login())
        allowed = {"JAVA_TOOL_OPTIONS": f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={provider.url}/token"}
        tool("topics", "--bootstrap-server", node.address, "--command-config", properties, "--create", "--topic", "of-java",
             env=os.environ | allowed)
        assert "of-java" in cairn_as(properties, node.address, "topic", "list")[1]
        code, _, errors = cairn_as(write_properties(folder / "wrong.properties", provider.login(secret="guess")), node.address,
                                   "topic", "list")
        assert code != 0 and "HTTP 401, the provider returned the error invalid_client" in errors and "guess" not in errors, errors


def each_algorithm_counts_and_each_refusal_has_its_cause_in_the_log(folder):
    with Provider() as provider, running(add_listener(Cairn(folder / "tokens"), f"{provider.url}/keys")) as node:
        for algorithm in ALGORITHMS:
            token = provider.mint(algorithm)
            assert 590_000 < show(node, token)[1] <= 600_000, algorithm
            header, _, signature = token.split(".")
            assert not show(node, ".".join([header, provider.mint(sub="admin").split(".")[1], signature])), algorithm
        now = int(time.time())
        for claims, cause in (({"iss": "other"}, "its issuer is 'other'"), ({"aud": "mail"}, "its audience is not one of kafka"),
                              ({"exp": now - 60}, "it expired"), ({"nbf": now + 600}, "not valid yet")):
            token = provider.mint(**claims)
            assert not show(node, token) and cause in node.log_tail(1) and token not in node.log_tail(), claims
        client, lasts = show(node, provider.mint(exp=int(time.time()) + 2))
        time.sleep(lasts / 1000 + 0.1)
        with contextlib.suppress(ConnectionError):
            raise AssertionError(f"served after its token has ended: {client.call(API_VERSIONS, 0, b'')}")


def a_node_is_closed_without_keys_and_finds_new_ones(folder):
    provider = Provider(issue(folder / "https", "provider", "127.0.0.1"))
    trust = f'ssl.truststore.location="{provider.tls["ssl.truststore.location"]}"'
    node = add_listener(Cairn(folder / "rotation"), f"{provider.url}/keys", trust)
    node.settings["sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms"] = 500
    with provider:
        of_old_key = provider.mint()
    with running(node):
        assert "all tokens are rejected" in node.log_tail() and not show(node, of_old_key)
        with provider:
            first = provider.mint()
            wait_until(lambda: show(node, first), 10, "the keys")
            provider.get("/rotate")
            second, asked = provider.mint(), provider.get("/counts")["/keys"]
            wait_until(lambda: show(node, second), 10, "the new keys")
            assert not show(node, first), "its key was taken back"
            for _ in range(20):
                assert not show(node, of_old_key)
            assert provider.get("/counts")["/keys"] <= asked + 3, "unknown keys are not searched for each time"
        assert show(node, second), "the provider may be away for a while"
    with provider, running(add_listener(Cairn(folder / "untrusted"), f"{provider.url}/keys")) as node:
        assert "certificate problem" in node.log_tail() and not show(node, provider.mint())


def keys_come_through_a_proxy_a_redirect_and_an_interim_response(folder):
    class Proxy(http.server.BaseHTTPRequestHandler):
        def do_GET(self):  # noqa: N802
            final = self.path == "http://provider.invalid/moved"
            body = json.dumps(provider.get("/keys")) if final else ""
            head = "200 OK" if final else "302 Found\r\nLocation: /moved"
            self.wfile.write(f"HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 {head}\r\nContent-Length: {len(body)}\r\n"
                             f"Connection: close\r\n\r\n{body}".encode())

    with Provider() as provider, http.server.HTTPServer(("127.0.0.1", free_port()), Proxy) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        node = add_listener(Cairn(folder / "proxied"), "http://provider.invalid/keys")
        variables = {"http_proxy": f"http://127.0.0.1:{proxy.server_port}", "no_proxy": ""}
        with running(node, start=lambda: node.start(environment=variables)):
            assert show(node, provider.mint())
        proxy.shutdown()


def keys_and_tokens_may_be_files(folder):
    keys, token = folder / "keys.json", folder / "token"
    with Provider() as provider:
        node = add_listener(Cairn(folder / "files"), f"file:{keys}")
        node.directory.mkdir()
        for text, cause in ((None, "no such file"), ("<html>", "not a JSON Web Key Set")):
            if text:
                keys.write_text(text)
            refused = subprocess.run(node.command(), capture_output=True, text=True, timeout=20)
            assert refused.returncode == 1 and cause in refused.stderr, refused.stderr
        keys.write_text(json.dumps(provider.get("/keys"), indent=1).replace("\n", "\r\n"), encoding="utf-16")
        token.write_text(provider.mint() + "\r\n", encoding="utf-8-sig")
    properties = write_properties(folder / "file.properties", {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER",
                                                               "sasl.oauthbearer.token.endpoint.url": f"file://{token}"})
    with running(node):
        assert cairn_as(properties, node.address, "topic", "list")[0] == 0
        keys.write_text('{"keys": []}')
        wait_until(lambda: "rejected the token" in cairn_as(properties, node.address, "topic", "list")[2], 10, "the revocation")


def keeps_its_connection_while_tokens_run_out(node, provider, folder):
    """One producer, for longer than three tokens last."""
    properties = write_properties(folder / "short.properties", provider.login("short-lived"))
    assert cairn_as(properties, node.address, "topic", "create", "t", "--partitions", 1)[0] == 0
    asked, began = provider.get("/counts")["/token"], time.monotonic()
    writer = subprocess.Popen([CAIRN, "-v", "--command-config", properties, "-b", node.address, "produce", "t"], stdin=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True)
    connections = set()
    for number in range(130):
        print(number, file=writer.stdin, flush=True)
        time.sleep(0.1)
        if number >= 20:
            connections.add(frozenset(os.readlink(one) for one in pathlib.Path(f"/proc/{writer.pid}/fd").iterdir()
                                      if one.exists() and is_connected_to(os.readlink(one), node.address)))
    errors = writer.communicate(timeout=20)[1]
    assert writer.returncode == 0 and len(connections) == 1 and all(connections), (connections, errors)
    assert 4 <= (tokens := provider.get("/counts")["/token"] - asked) <= 2 + (time.monotonic() - began) / 2, tokens
    read = cairn_as(properties, node.address, "consume", "t", "--from-beginning", "--exit")[1]
    assert read.split() == [str(number) for number in range(130)], read


def is_connected_to(descriptor, address):
    port = f":{int(address.split(':')[1]):04X}"
    rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return any(row[2].endswith(port) and descriptor == f"socket:[{row[9]}]" for row in rows)


def cairn_logs_in_again_at_cairn(folder):
    with Provider() as provider, running(add_listener(Cairn(folder / "again"), f"{provider.url}/keys")) as node:
        keeps_its_connection_while_tokens_run_out(node, provider, folder)
        assert "SASL session expired" not in node.log.read_text()


def cairn_logs_in_again_at_kafka(folder):
    (folder / "kafka").mkdir()
    with Provider() as provider:
        theirs = add_listener(Kafka(folder / "kafka"), f"{provider.url}/keys", 'unsecuredLoginStringClaim_sub="unused"')
        os.environ["JAVA_TOOL_OPTIONS"] = f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={provider.url}/keys"
        try:
            theirs.format()
            theirs.start()
            keeps_its_connection_while_tokens_run_out(theirs, provider, folder)
        finally:
            del os.environ["JAVA_TOOL_OPTIONS"]
            theirs.stop()


def nodes_log_in_to_one_another_by_tokens_that_run_out(folder):
    with Provider() as provider:
        settings = EXPECTED | {"sasl.oauthbearer.jwks.endpoint.url": f"{provider.url}/keys", "super.users": "User:short-node;User:alice",
                               "sasl.oauthbearer.token.endpoint.url": f"{provider.url}/token",
                               "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
        with secure_cluster(folder / "three", "OAUTHBEARER", provider.login("short-node")["sasl.jaas.config"], **settings) as cluster:
            time.sleep(5)
            alice = write_properties(folder / "three.properties", provider.login(protocol="SASL_SSL") | cluster.trust)
            carries_records_over_a_kill(cluster, alice)
            run(PYTHON, HERE / "python/secure_clients.py", cluster.bootstrap, "SASL_SSL", "OAUTHBEARER",
                cluster.trust["ssl.truststore.location"], "alice", SECRET, f"{provider.url}/token")
            bob = write_properties(folder / "bob.properties", provider.login("bob", protocol="SASL_SSL") | cluster.trust)
            assert cairn_as(bob, cluster.bootstrap, "topic", "create", "mine")[0] != 0
            assert any("User:bob may not Create" in node.log.read_text() for node in cluster.nodes)


if __name__ == "__main__":
    need_clients(PYTHON)
    need_jars()
    run_checks(keys_come_through_a_proxy_a_redirect_and_an_interim_response,
               clients_that_others_wrote_get_in, each_algorithm_counts_and_each_refusal_has_its_cause_in_the_log,
               a_node_is_closed_without_keys_and_finds_new_ones, keys_and_tokens_may_be_files, cairn_logs_in_again_at_cairn,
               cairn_logs_in_again_at_kafka, nodes_log_in_to_one_another_by_tokens_that_run_out)
