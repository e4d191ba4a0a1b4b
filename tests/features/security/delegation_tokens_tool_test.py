# SPDX-License-Identifier: Apache-2.0
"""Delegation tokens with Kafka's tools. kafka-delegation-tokens prints the same for Cairn as for Kafka, errors included, and
the console clients authenticate with a token until it expires."""
import contextlib
import re

import pytest

from cairn_process import Cairn
from clusters import temporary_cluster
from kafka_process import Kafka, Toolbox
from needs import need_jars
from plain_users import Users
from protection import ADMIN, add_authorizer, add_tokens, cairn_as, running, token_settings, write_properties
from transcripts import assert_same_as_kafka, kafka_transcript
from waiting import wait_until

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.cluster(start=False), pytest.mark.seconds(40)]

PASSWORDS = {"alice": "wonder", "bob": "builder", "carol": "singer"}
# {0} is the secret of alice's first token, which the user "token" authenticates with. {1} is the secret of her second.
STEPS = """
alice --create --max-life-time-period -1 --renewer-principal User:bob
alice --create --max-life-time-period 7200000
carol --create --max-life-time-period -1 --owner-principal User:alice
carol --create --max-life-time-period -1 --renewer-principal Group:x
admin --create --max-life-time-period -1 --owner-principal User:carol
alice --describe
alice --describe --owner-principal User:alice
bob --describe --owner-principal User:alice
carol --describe --owner-principal User:alice
carol --describe --owner-principal User:carol
admin --describe --owner-principal User:alice
bob --renew --renew-time-period -1 --hmac {0}
bob --renew --renew-time-period -1 --hmac AAAA
carol --renew --renew-time-period -1 --hmac {0}
carol --expire --expiry-time-period -1 --hmac {0}
bob --renew --renew-time-period -1 --hmac {1}
alice --expire --expiry-time-period 3600000 --hmac {1}
token --describe
token --create --max-life-time-period -1
token --renew --renew-time-period -1 --hmac {0}
token --expire --expiry-time-period -1 --hmac {0}
alice --expire --expiry-time-period -1 --hmac {0}
alice --expire --expiry-time-period 0 --hmac {1}
"""
NORMAL = [(re.compile(pattern), to) for pattern, to in (
    (r"[A-Za-z0-9+/]{86}==", "HMAC"), (r"(?<![\w-])[A-Za-z0-9_-]{22}(?![\w-])", "ID"), (r"20\d\d-\d\d-\d\dT\d\d:\d\d", "DATE"),
    (r"\t+at .*\n", ""), (r"(?m)^(WARN|ERROR|INFO) org.apache.kafka.clients.*\n", ""))]


@pytest.fixture(scope="module")
def tools(tmp_path_factory):
    need_jars()
    with contextlib.closing(Toolbox(tmp_path_factory.mktemp("tools") / "tools.log", "errors")) as toolbox:
        yield toolbox


def start_with_tokens(cluster):
    """Returns the address of each node's SASL listener, and the client.properties of each user."""
    addresses = [add_authorizer(node, **PASSWORDS) for node in cluster.nodes]
    for node in cluster.nodes:
        add_tokens(node)
    cluster.start()
    return addresses, Users(cluster.directory, addresses[0], **PASSWORDS).files


def created(text):
    """The ID and the secret of the token in the tool's output."""
    return re.search(r"(?m)^(\S{22}) +(\S{86}==) ", text).groups()


def outputs(tools, cluster):
    """Starts the cluster, and returns the exit status and the sorted lines of each step."""
    (address,), files = start_with_tokens(cluster)
    secrets, found = [], {}
    for step in STEPS.strip().splitlines():
        user, *words = step.format(*secrets, *["?"] * (2 - len(secrets))).split()
        if "--describe" in words:  # Kafka's brokers receive a new token asynchronously
            wait_until(lambda: count_tokens(tools, address, files) == 3, "the tokens' arrival at the broker")
        status, text = tools.run("delegation-tokens", "--bootstrap-server", address, "--command-config", files[user], *words)
        if "--create" in words and status == 0 and len(secrets) < 2:
            name, secret = created(text)
            if not secrets:
                files["token"] = write_properties(cluster.directory / "token", token_settings("SCRAM-SHA-256", name, secret))
            secrets.append(secret)
        for pattern, to in NORMAL:
            text = pattern.sub(to, text)
        found[step] = status, sorted(line.strip() for line in text.split("\n"))
    return found


def count_tokens(tools, address, files):
    owners = [word for name in (ADMIN, *PASSWORDS) for word in ("--owner-principal", f"User:{name}")]
    text = tools("delegation-tokens", "--bootstrap-server", address, "--command-config", files[ADMIN], "--describe", *owners)
    return int(re.search(r"Total number of tokens : (\d+)", text)[1])


def test_the_tool_prints_the_same_as_for_kafka(tools, cluster, node):
    def outputs_of_kafka():
        with temporary_cluster(1, start=False, implementation=Kafka) as kafka:
            return outputs(tools, kafka)
    assert_same_as_kafka(outputs(tools, cluster), kafka_transcript("delegation_tokens_tool", outputs_of_kafka))
    node.stop()


@pytest.mark.cluster(size=3)
def test_console_clients_use_a_token_until_it_expires(tools, cluster):
    """The token is created at one node and used at the others."""
    addresses, files = start_with_tokens(cluster)

    def run_tool(tool, user, *words, at=addresses[0], stdin=None):
        return tools(tool, "--bootstrap-server", at, "--command-config", files[user], *words, stdin=stdin)

    def rejects_the_token():
        status, text = tools.run("topics", "--bootstrap-server", addresses[0], "--command-config", files["token"], "--list")
        assert status == 0 or "invalid credentials" in text, text
        return status != 0
    run_tool("topics", ADMIN, "--create", "--topic", "t")
    run_tool("acls", ADMIN, "--add", "--allow-principal", "User:alice", "--operation", "All", "--topic", "t", "--group", "*")
    name, secret = created(run_tool("delegation-tokens", "alice", "--create", "--max-life-time-period", "-1"))
    files["token"] = write_properties(cluster.directory / "token", token_settings("SCRAM-SHA-512", name, secret))
    for at in addresses:
        wait_until(lambda at=at: cairn_as(files["token"], at, "topic", "list")[0] == 0, "the token at every node")
    for at in addresses[1:]:
        run_tool("console-producer", "token", "--topic", "t", at=at, stdin="by token\n")
    read = run_tool("console-consumer", "token", "--topic", "t", "--from-beginning", "--max-messages", 2)
    assert read.count("by token") == 2, read
    run_tool("delegation-tokens", "alice", "--expire", "--expiry-time-period", "-1", "--hmac", secret, at=addresses[2])
    wait_until(rejects_the_token, "the expiry of the token at another node")
    for node in cluster.nodes:
        assert secret not in node.log.read_text(), "a secret in the log"
        node.stop()


@pytest.mark.kafka(start=False)
def test_a_token_that_kafka_created_is_valid_in_cairn(tools, kafka):
    theirs, ours = kafka.nodes[0], Cairn(kafka.directory)
    theirs.tools = tools
    (at,), files = start_with_tokens(kafka)
    token = created(tools("delegation-tokens", "--bootstrap-server", at, "--command-config", files["alice"], "--create",
                          "--max-life-time-period", "-1"))
    theirs.stop()
    ours.settings = {**theirs.settings, "cairn.http.listener": ""}
    with running(ours):
        for mechanism in ("SCRAM-SHA-256", "SCRAM-SHA-512"):
            holder = write_properties(kafka.directory / "token", token_settings(mechanism, *token))
            code, _, errors = cairn_as(holder, at, "topic", "list")
            assert code == 0, errors
        ours.stop()
