# SPDX-License-Identifier: Apache-2.0
"""What a mixed cluster needs besides the replacement of nodes: new nodes, voter updates, Kafka's dynamic keys, and a failed
start that names its cause and leaves Kafka's directory unchanged."""
import json
import subprocess
import time

import pytest

from cairn_process import CAIRN, CAIRND, free_port, run
from command_line import Cli
from kafka_process import Kafka, tool
from mixed_cluster import BLOCKED, MixedCluster, MixedNode
from needs import need_jars
from protection import running
from waiting import WAIT_SECONDS, eventually, wait_until


@pytest.mark.with_clients
@pytest.mark.staged
@pytest.mark.seconds(15)
def test_a_node_that_cannot_join_is_found_by_the_check_and_changes_nothing(folder):
    need_jars()
    node = Kafka(folder)
    node.format()
    with running(node):
        tool("configs", "--bootstrap-server", node.bootstrap, "--alter", "--broker", 1, "--add-config",
             "listener.name.plaintext.ssl.provider=Other")

        def expect_blocker():
            report = Cli(node.bootstrap).json("migrate", "check", "--accept-downtime", code=BLOCKED)
            assert [one["code"] for one in report["findings"] if one["severity"] == "blocker"] == ["config-rejected"], report
        eventually(expect_blocker)  # the broker applies the change after the controller has responded
        node.stop()

    def files():
        return {file: (file.stat().st_mtime_ns, file.stat().st_size) for file in (folder / "data").rglob("*")}
    before = files()
    done = subprocess.run([CAIRND, "--config", node.properties()], capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
    last = done.stderr.splitlines()[-1]
    assert done.returncode == 1 and "ssl.provider" in last and "--delete-config" in last, done.stderr
    assert files() == before


def move_controller(cluster, node):
    """The new address must reach the voter record."""
    node.stop()
    node.controller_port = free_port()
    node.settings["listeners"] = f"PLAINTEXT://{node.bootstrap},CONTROLLER://127.0.0.1:{node.controller_port}"
    node.start(node.kind)
    words = ("kafka-metadata-quorum", "--bootstrap-server", cluster.bootstrap, "describe", "--status")
    wait_until(lambda: f":{node.controller_port}" in run(CAIRN, *words, check=False) or time.sleep(1), "the voter update")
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
               == ["departed-controller"] or time.sleep(1), "the finding")
    tool("cluster", "unregister-controller", "--bootstrap-server", cluster.brokers[0].bootstrap, "--id", node.id)


@pytest.mark.long
@pytest.mark.seconds(300)
def test_voters_of_both_kinds_report_to_a_leader_of_the_other_kind(folder):
    with MixedCluster(folder) as cluster:
        cluster.start()
        follower = next(node for node in cluster.nodes if node is not cluster.active())
        cluster.replace(follower, "cairn")
        cluster.make_active("kafka")
        upgrade = cluster.command("feature", "upgrade", "kraft.version=1")
        wait_until(lambda: subprocess.run(upgrade, capture_output=True, check=False).returncode == 0 or time.sleep(1),
                   "kraft.version 1")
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
