#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Consumer groups (KIP-848) as an operator meets them: the feature level, configuration, ACLs, metrics and `cairn`."""
import json
import pathlib
import subprocess
import sys
import urllib.request

from cairn_process import CAIRN, Cairn, run
from waiting import wait_until
from checks import run_checks
from group_wire import Group
from protection import add_authorizer, running
from wire import Client

TOPIC_DENIED, GROUP_DENIED, UNSUPPORTED_VERSION = 29, 30, 35


def cairn(node, *words, stdin=None):
    return run(CAIRN, "-b", node.bootstrap, *words, stdin=stdin)


def prepare(node):
    """Topic t with four partitions, and a loaded coordinator."""
    client = Client(node.bootstrap)
    assert client.create_topic("t", 4) == 0 and client.create_topic("__consumer_offsets") == 0
    wait_until(lambda: Group(client, "first").full("a", 0).get("assigned"), 30, "the coordinator")
    return client


def new_node(folder, **settings):
    return Cairn(folder, offsets_topic_num_partitions=1, **settings)


def a_disabled_feature_is_named_and_clients_fall_back(folder):
    node = new_node(folder / "feature")
    command = "`cairn feature upgrade group.version=1`"
    with running(node):
        prepare(node)
        cairn(node, "produce", "t", stdin="one\n")
        assert command not in cairn(node, "cluster", "health") and command not in node.log.read_text()
        cairn(node, "feature", "downgrade", "group.version=0")
        node.stop()
        node.start()
        assert command in cairn(node, "cluster", "health", "--wait", "30") and node.log.read_text().count(command) == 1
        assert Group(Client(node.bootstrap), "g").full("a", 0) == {"error": UNSUPPORTED_VERSION}
        consume = ("consume", "t", "--group-protocol", "consumer", "--exit", "--group")
        assert cairn(node, *consume, "before") == "one\n"
        cairn(node, "feature", "upgrade", "group.version=1")
        wait_until(lambda: command not in cairn(node, "cluster", "health"), 10, "the new level")
        assert cairn(node, *consume, "after") == "one\n" and cairn(node, *consume, "after") == ""
        types = {group["group"]: group["type"] for group in json.loads(cairn(node, "group", "list", "--json"))}
        assert types == {"first": "consumer", "before": "classic", "after": "consumer"}, types


def describe_shows_what_a_rebalance_waits_for(folder):
    node = new_node(folder / "describe", group_consumer_assignment_interval_ms=0, group_consumer_assignors="range")
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    with running(node):
        group = Group(prepare(node), "g")
        group.full("a", 0), group.full("b", 0)
        assert group.heartbeat("a", 2)["assigned"] == [0, 1]
        rows = [line.split() for line in cairn(node, "group", "describe", "g").splitlines()]
        assert "type consumer group epoch 3 assignment epoch 3".split() in rows, rows
        assert ["a", "2", "4", "2", "t-2,t-3", "-"] in rows and ["b", "3", "0", "2", "-", "t-2,t-3"] in rows, rows
        described = json.loads(cairn(node, "group", "describe", "g", "--json"))[0]
        assert (described["type"], described["state"]) == ("consumer", "Reconciling"), described
        assert described["members"][0]["to_release"] == [{"topic": "t", "partition": 2}, {"topic": "t", "partition": 3}], described
        assert "group g is rebalancing epoch=3 members=2 member=b reason=it joined" in node.log.read_text()
        with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/metrics", timeout=10) as response:
            metrics = response.read().decode()
        for line in ('group_count{protocol="consumer"} 2', 'consumer_group_count{state="reconciling"} 1',
                     "consumer_group_rebalance_count 3"):
            assert f"kafka_server_group_coordinator_metrics_{line}\n" in metrics, line


def a_group_has_its_own_timeouts(folder):
    node = new_node(folder / "configs", group_consumer_min_session_timeout_ms=1000, group_consumer_min_heartbeat_interval_ms=100)
    with running(node):
        client = prepare(node)
        cairn(node, "config", "set", "group", "slow", "consumer.heartbeat.interval.ms=9000")
        cairn(node, "config", "set", "group", "short", "consumer.session.timeout.ms=1000", "consumer.heartbeat.interval.ms=300")
        short = Group(client, "short")
        wait_until(lambda: short.full("a", 0)["interval"] == 300, 10, "the group's configuration")
        assert Group(client, "slow").full("a", 0)["interval"] == 9000 and Group(client, "other").full("a", 0)["interval"] == 1000
        wait_until(lambda: short.describe()[1] == "Empty", 10, "the session timeout")
        assert "member=a reason=its session timeout expired" in node.log.read_text()


def acls_apply_to_groups_topics_and_expressions(folder):
    node = new_node(folder / "acls")
    address = add_authorizer(node, dora="explorer")
    with running(node):
        admin = prepare(node)
        assert admin.create_topic("t-secret", 3) == 0
        dora = Client(address).log_in("dora", "explorer")
        assert Group(dora, "g").full("a", 0) == {"error": GROUP_DENIED} and Group(dora, "g").describe()[0] == GROUP_DENIED
        cairn(node, "acl", "allow", "--principal", "dora", "--operation", "describe", "--topic", "t")
        for name in ("g", "shared"):
            cairn(node, "acl", "allow", "--principal", "dora", "--operation", "read", "--group", name)
        wait_until(lambda: Group(dora, "shared").describe()[0] != GROUP_DENIED, 10, "the ACLs")
        assert Group(dora, "g").full("a", 0, topics=["t", "t-secret"]) == {"error": TOPIC_DENIED}
        assert Group(dora, "g").full("a", 0, topics=[], regex="t.*")["assigned"] == [0, 1, 2, 3]
        assert len(Group(admin, "shared").full("a", 0, topics=[], regex="t.*")["assigned"]) == 7
        described = Group(dora, "shared").describe()
        assert described[0] == TOPIC_DENIED and described[5] == [], described
        assert Group(admin, "part").full("a", 0, topics=[], regex="t-s")["assigned"] == []
        assert "regular expression t-s, which matches no topic" in node.log.read_text()


def an_assignor_must_suit_the_protocol(_):
    for words, expected in ((("--assignor", "uniform"), "requires --group-protocol consumer"),
                            (("--assignor", "sticky", "--group-protocol", "consumer"), "must be uniform or range")):
        done = subprocess.run([CAIRN, "consume", "t", "--group", "g", *words], capture_output=True, text=True, timeout=30, check=False)
        assert done.returncode == 2 and expected in done.stderr, done


if __name__ == "__main__":
    run_checks(a_disabled_feature_is_named_and_clients_fall_back, describe_shows_what_a_rebalance_waits_for,
               a_group_has_its_own_timeouts, acls_apply_to_groups_topics_and_expressions, an_assignor_must_suit_the_protocol)
