# SPDX-License-Identifier: Apache-2.0
"""The operation of consumer groups (KIP-848): the feature level, configuration, ACLs, metrics and `cairn`."""
import urllib.request

import pytest

from group_wire import Group
from protection import add_authorizer
from waiting import WAIT_SECONDS, wait_until
from wire import Client

# The members send no heartbeats.
pytestmark = pytest.mark.cluster(offsets_topic_num_partitions=1, group_consumer_session_timeout_ms=3_600_000,
                                 group_consumer_max_session_timeout_ms=3_600_000)
TOPIC_DENIED, GROUP_DENIED, UNSUPPORTED_VERSION = 29, 30, 35


def prepare(node):
    """Topic t with four partitions, and a loaded coordinator."""
    client = Client(node.bootstrap)
    assert client.create_topic("t", 4) == 0 and client.create_topic("__consumer_offsets") == 0
    wait_until(lambda: Group(client, "first").full("a", 0).get("assigned"), "the coordinator")
    return client


def test_a_disabled_feature_is_named_and_clients_fall_back(node, cli):
    command = "`cairn feature upgrade group.version=1`"
    prepare(node)
    cli("produce", "t", stdin="one\n")
    assert command not in cli("cluster", "health") and command not in node.log.read_text()
    cli("feature", "downgrade", "group.version=0")
    node.stop()
    node.start()
    assert command in cli("cluster", "health", "--wait", WAIT_SECONDS) and node.log.read_text().count(command) == 1
    assert Group(Client(node.bootstrap), "g").full("a", 0) == {"error": UNSUPPORTED_VERSION}
    consume = ("consume", "t", "--group-protocol", "consumer", "--exit", "--group")
    assert cli(*consume, "before") == "one\n"
    cli("feature", "upgrade", "group.version=1")
    wait_until(lambda: command not in cli("cluster", "health"), "the new level")
    assert cli(*consume, "after") == "one\n" and cli(*consume, "after") == ""
    types = {group["group"]: group["type"] for group in cli.json("group", "list")}
    assert types == {"first": "consumer", "before": "classic", "after": "consumer"}, types


@pytest.mark.cluster(start=False, group_consumer_assignment_interval_ms=0, group_consumer_assignors="range")
def test_describe_shows_what_a_rebalance_waits_for(node, cli):
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    node.start()
    group = Group(prepare(node), "g")
    group.full("a", 0), group.full("b", 0)
    assert group.heartbeat("a", 2)["assigned"] == [0, 1]
    rows = [line.split() for line in cli("group", "describe", "g").splitlines()]
    assert "type consumer group epoch 3 assignment epoch 3".split() in rows, rows
    assert ["a", "2", "4", "2", "t-2,t-3", "-"] in rows and ["b", "3", "0", "2", "-", "t-2,t-3"] in rows, rows
    described = cli.json("group", "describe", "g")[0]
    assert (described["type"], described["state"]) == ("consumer", "Reconciling"), described
    assert described["members"][0]["to_release"] == [{"topic": "t", "partition": 2}, {"topic": "t", "partition": 3}], described
    assert "group g is rebalancing epoch=3 members=2 member=b reason=it joined" in node.log.read_text()
    with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/metrics", timeout=WAIT_SECONDS) as response:
        metrics = response.read().decode()
    for line in ('group_count{protocol="consumer"} 2', 'consumer_group_count{state="reconciling"} 1',
                 "consumer_group_rebalance_count 3"):
        assert f"kafka_server_group_coordinator_metrics_{line}\n" in metrics, line


@pytest.mark.cluster(group_consumer_min_session_timeout_ms=1000, group_consumer_min_heartbeat_interval_ms=100)
def test_a_group_has_its_own_timeouts(node, cli):
    client = prepare(node)
    cli("config", "set", "group", "slow", "consumer.heartbeat.interval.ms=9000")
    cli("config", "set", "group", "short", "consumer.session.timeout.ms=1000", "consumer.heartbeat.interval.ms=300")
    short = Group(client, "short")
    wait_until(lambda: short.full("a", 0)["interval"] == 300, "the group's configuration")
    assert Group(client, "slow").full("a", 0)["interval"] == 9000 and Group(client, "other").full("a", 0)["interval"] == 1000
    wait_until(lambda: short.describe()[1] == "Empty", "the session timeout")
    assert "member=a reason=its session timeout expired" in node.log.read_text()


@pytest.mark.cluster(start=False)
def test_acls_apply_to_groups_topics_and_expressions(node, cli):
    address = add_authorizer(node, dora="explorer")
    node.start()
    admin = prepare(node)
    assert admin.create_topic("t-secret", 3) == 0
    dora = Client(address).log_in("dora", "explorer")
    assert Group(dora, "g").full("a", 0) == {"error": GROUP_DENIED} and Group(dora, "g").describe()[0] == GROUP_DENIED
    cli("acl", "allow", "--principal", "dora", "--operation", "describe", "--topic", "t")
    for name in ("g", "shared"):
        cli("acl", "allow", "--principal", "dora", "--operation", "read", "--group", name)
    wait_until(lambda: Group(dora, "shared").describe()[0] != GROUP_DENIED, "the ACLs")
    assert Group(dora, "g").full("a", 0, topics=["t", "t-secret"]) == {"error": TOPIC_DENIED}
    assert Group(dora, "g").full("a", 0, topics=[], regex="t.*")["assigned"] == [0, 1, 2, 3]
    assert len(Group(admin, "shared").full("a", 0, topics=[], regex="t.*")["assigned"]) == 7
    described = Group(dora, "shared").describe()
    assert described[0] == TOPIC_DENIED and described[5] == [], described
    assert Group(admin, "part").full("a", 0, topics=[], regex="t-s")["assigned"] == []
    assert "regular expression t-s, which matches no topic" in node.log.read_text()


def test_an_assignor_must_suit_the_protocol(cli):
    for words, expected in ((("--assignor", "uniform"), "requires --group-protocol consumer"),
                            (("--assignor", "sticky", "--group-protocol", "consumer"), "must be uniform or range")):
        done = cli.attempt("consume", "t", "--group", "g", *words)
        assert done.returncode == 2 and expected in done.stderr, done
