# SPDX-License-Identifier: Apache-2.0
"""A check that failed, timed out or was not authorized is never reported as healthy, or as free of findings."""
import json

import pytest

from command_line import Cli
from findings import ALONE, LONG_TIMEOUT, Operator
from left_open import Producer
from protection import PASSWORD, add_authorizer, client_settings, write_properties
from resizing import new_node
from waiting import WAIT_SECONDS, wait_until
from wire import Client, record_batch

pytestmark = pytest.mark.cluster(start=False, **ALONE)


def unexamined(cli):
    done = cli.attempt("cluster", "health", "--json")
    problems = json.loads(done.stdout)["problems"] if done.stdout else []
    assert done.returncode == 1, done
    return [problem["what"] for problem in problems if problem["kind"] == "not_examined"]


@pytest.fixture
def limited(node):
    """The commands of a user without permissions."""
    address = add_authorizer(node, limited=PASSWORD)
    node.start()
    file = write_properties(node.directory / "client.properties", client_settings("SASL_PLAINTEXT", "PLAIN", user="limited"))
    return Operator(address, "--command-config", file, *LONG_TIMEOUT)


def allow(cli, operation, *resource):
    cli("acl", "allow", "--principal", "limited", "--operation", operation, *resource)


def await_gap(operator, subject, text):
    """Waits until that is all that the diagnosis lacks."""
    def gap():
        result = operator.diagnose(subject)
        return len(result.get("unavailable", ())) == 1 and text in result["unavailable"][0] and result
    assert not wait_until(gap, text)["complete"]


def await_complete(operator, subject):
    assert wait_until(lambda: (result := operator.diagnose(subject)).get("unavailable") == [] and result, "all facts")["complete"]


def test_a_diagnosis_that_reaches_its_limit_of_bytes_is_incomplete_until_the_limit_is_raised(node, cli):
    """No record is late. The first batches are together larger than what one survey reads by default."""
    node.start()
    cli("topic", "create", "t", "--partitions", 24)
    client = Client(node.bootstrap)
    for partition in range(24):
        wait_until(lambda partition=partition: client.produce("t", partition, record_batch([bytes(900_000)]))[0] == 0, "the write")
    client.close()
    cli("group", "reset", "g", "--topic", "t", "--to", 0)
    question = ("why", "group", "g", "--stalled-after", 3600, "--sample", 0)
    short = Cli(node.bootstrap)
    assert "--timeout" in wait_until(lambda: "reached its limit" in (text := short(*question, code=1)) and text, "the limit")
    wait_until(lambda: short.attempt(*LONG_TIMEOUT, *question).returncode == 0, "a complete diagnosis")


def test_health_fails_for_a_listed_broker_that_it_cannot_reach(cluster, node):
    """Only clients use the address at which nothing listens, so the cluster itself has no fault."""
    node.start()
    other = new_node(cluster)
    other.settings["advertised.listeners"] = f"PLAINTEXT://127.0.0.1:{other.controller_port}"
    other.start()
    cli = Cli(node.bootstrap)
    wait_until(lambda: "brokers 2" in cli.attempt("cluster", "health").stdout, "the second broker")
    assert "broker 2 could not be checked" in wait_until(lambda: unexamined(cli), "the failed check")[0]


@pytest.mark.cluster(transaction_partition_verification_enable="false")
def test_health_names_each_missing_permission(limited, cli):
    cli("topic", "create", "t")
    allow(cli, "Describe", "--cluster")
    wait_until(lambda: "DescribeConfigs permission" in str(unexamined(limited)), "the missing permission for the reports")
    allow(cli, "DescribeConfigs", "--cluster")
    wait_until(lambda: [what for what in unexamined(limited) if "Describe permission on 1 topic" not in what] == [], "the hidden topic")
    assert unexamined(limited)
    allow(cli, "Describe", "--topic", "*")
    limited("cluster", "health", "--wait", WAIT_SECONDS)
    Producer(cli.bootstrap).leave_hanging(4711, "t")
    wait_until(lambda: "hanging transactions" in limited.attempt("cluster", "health").stdout, "the missing permission for the producers")
    assert "TOPIC_AUTHORIZATION_FAILED" in unexamined(limited)[0]


def test_a_diagnosis_is_incomplete_without_a_permission_that_its_question_needs(limited, cli):
    for topic in ("read", "unread"):
        cli("topic", "create", topic)
        cli("produce", topic, stdin="a\nb\n")
    cli("group", "reset", "g", "--topic", "read", "--to", 1)
    done = limited.attempt("doctor")
    assert done.returncode == 1 and "no findings" not in done.stdout and "permission on the cluster" in done.stdout, done
    cli("topic", "create", "own")
    allow(cli, "All", "--topic", "own")
    wait_until(lambda: limited.attempt("why", "topic", "own").returncode == 0, "a diagnosis of the user's own topic")
    assert "as far as it was examined" in limited("why", "topic", "own")
    for operation in ("Describe", "DescribeConfigs"):
        allow(cli, operation, "--cluster")
    allow(cli, "Describe", "--topic", "read")
    await_gap(limited, "group g", "GROUP_AUTHORIZATION_FAILED")
    allow(cli, "Describe", "--group", "g")
    await_gap(limited, "group g", "Read permission")
    allow(cli, "Describe", "--topic", "unread")
    await_complete(limited, "topic unread")
    allow(cli, "Read", "--topic", "read")
    await_complete(limited, "group g")
    await_gap(limited, "", "Describe permission on 1 topic")
    allow(cli, "Describe", "--topic", "__consumer_offsets")
    await_complete(limited, "")
