#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What a mixed cluster needs beside the replacement of nodes: new nodes, voter updates, Kafka's dynamic keys, and a clear
refusal that leaves Kafka's directory as it was."""
import json
import os
import pathlib
import subprocess
import sys
import time

from cairn_process import CAIRN, CAIRND, free_port, run
from waiting import wait_until
from checks import run_checks
from kafka_process import Kafka, tool
from needs import need_jars
from mixed_cluster import BLOCKED, MixedCluster, MixedNode


def a_node_that_cannot_join_is_found_by_the_check_and_changes_nothing(folder):
    node = Kafka(folder)
    node.format()
    node.start()
    try:
        tool("configs", "--bootstrap-server", node.bootstrap, "--alter", "--broker", 1, "--add-config",
             "listener.name.plaintext.ssl.provider=Other")
        done = subprocess.run([CAIRN, "-b", node.bootstrap, "migrate", "check", "--json", "--accept-downtime"],
                              capture_output=True, check=False)
        blockers = [one for one in json.loads(done.stdout)["findings"] if one["severity"] == "blocker"]
        assert done.returncode == BLOCKED and [one["code"] for one in blockers] == ["config-rejected"], done.stdout
    finally:
        node.stop()

    def files():
        return {file: (file.stat().st_mtime_ns, file.stat().st_size) for file in (folder / "data").rglob("*")}
    before = files()
    done = subprocess.run([CAIRND, "--config", node.properties()], capture_output=True, text=True, timeout=60, check=False)
    last = done.stderr.splitlines()[-1]
    assert done.returncode == 1 and "ssl.provider" in last and "--delete-config" in last, done.stderr
    assert files() == before


def move_controller(cluster, node):
    """The new address must reach the voter record."""
    node.stop()
    node.controller_port = free_port()
    node.settings["listeners"] = f"PLAINTEXT://{node.bootstrap},CONTROLLER://127.0.0.1:{node.controller_port}"
    node.start(node.kind)
    words = ("kafka-metadata-quorum", "--bootstrap-server", cluster.client["bootstrap.servers"], "describe", "--status")
    wait_until(lambda: f":{node.controller_port}" in run(CAIRN, *words, check=False) or time.sleep(1), 90, "the voter update")
    cluster.await_health()


def add_empty_node(cluster, roles):
    node = MixedNode(cluster, len(cluster.nodes) + 1, roles)
    cluster.nodes.append(node)
    cluster.configure(node)
    cluster.set_quorum()
    node.start("cairn")
    cluster.await_health()
    return node


def add_and_remove_controller(cluster, active):
    node = add_empty_node(cluster, "controller")
    cluster.cairn("cluster", "add-controller", node.id, "--address", f"127.0.0.1:{node.controller_port}")
    assert len(json.loads(cluster.cairn("cluster", "quorum", "--json"))["voters"]) == 4
    cluster.cairn("cluster", "remove-controller", node.id)
    cluster.nodes.pop().stop()
    active.stop()  # a leader lists a stopped observer for five minutes
    active.start("kafka")
    wait_until(lambda: [one["code"] for one in cluster.check()[1].get("findings", []) if one["severity"] == "blocker"]
               == ["departed-controller"] or time.sleep(1), 120, "the finding")
    tool("cluster", "unregister-controller", "--bootstrap-server", cluster.brokers[0].bootstrap, "--id", node.id)


def voters_of_both_kinds_report_to_a_leader_of_the_other_kind(folder):
    cluster = MixedCluster(folder)
    try:
        cluster.start()
        follower = next(node for node in cluster.nodes if node is not cluster.active())
        cluster.replace(follower, "cairn")
        cluster.make_active("kafka")
        upgrade = cluster.command("feature", "upgrade", "kraft.version=1")
        wait_until(lambda: subprocess.run(upgrade, capture_output=True, check=False).returncode == 0 or time.sleep(1),
                   30, "kraft.version 1")
        cluster.dynamic = True
        for node in cluster.nodes:
            del node.settings["controller.quorum.voters"]
        cluster.set_quorum()
        for node in cluster.nodes:
            cluster.replace(node, node.kind)
        active = cluster.make_active("kafka")
        move_controller(cluster, follower)
        add_empty_node(cluster, "broker")
        add_and_remove_controller(cluster, active)
        cluster.cairn("topic", "create", "t", "--assign", "4,1,2")

        cluster.replace(next(node for node in cluster.voters if node not in (active, follower)), "cairn")
        cluster.make_active("cairn")
        move_controller(cluster, active)
        tool("configs", "--bootstrap-server", follower.bootstrap, "--alter", "--broker-defaults", "--add-config", "plugin.key=1")
        tool("configs", "--bootstrap-server", active.bootstrap, "--alter", "--broker", active.id, "--add-config", "plugin.key=2")
        assert "plugin.key" in tool("configs", "--bootstrap-server", active.bootstrap, "--describe", "--broker", active.id)
        cluster.await_health()
    finally:
        cluster.kill()


if __name__ == "__main__":
    need_jars()
    checks = [a_node_that_cannot_join_is_found_by_the_check_and_changes_nothing]
    run_checks(*checks, *([voters_of_both_kinds_report_to_a_leader_of_the_other_kind] if os.environ.get("CAIRN_LONG_TESTS") else []))
