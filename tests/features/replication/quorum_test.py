# SPDX-License-Identifier: Apache-2.0
"""Three real cairnd with empty directories and the same controller.quorum.voters become one cluster;
requests reach the active controller through any broker; kill -9 of the active controller leaves two
that go on, and it comes back; all end at once. A node that belongs elsewhere, or whose quorum has lost its
metadata, ends with one line. Kafka's metadata-quorum agrees.
"""
import re
import shutil
import signal

import pytest

import kafka_process
from clusters import temporary_node
from command_line import Cli
from needs import need_jars
from waiting import wait_for_records, wait_until
from wire import Client, record_batch

SIZE = 3

pytestmark = [pytest.mark.cluster(size=SIZE), pytest.mark.seconds(35)]


def exit_code(node):
    wait_until(lambda: node.process.poll() is not None, "the node's exit")
    return node.process.wait()


def ends_with(node, *words):
    """It refuses to run, in one line with these words."""
    code = exit_code(node)
    assert code not in (0, -6, -11), f"{code}: {node.log_tail()}"
    line = node.log_tail(1)
    assert line.startswith("cairnd: ") and all(str(word) in line for word in words), node.log_tail()


def cluster_id_of(node):
    return re.search(r"cluster\.id=(\S+)", (node.directory / "data/meta.properties").read_text())[1]


def create_through_each(nodes, prefix):
    for id_, node in enumerate(nodes):
        assert Client(node.bootstrap).create_topic(f"{prefix}-{id_}") == 0


def replace_the_active_controller(cluster):
    active = cluster.active()
    others = [node for node in cluster.nodes if node is not active]
    active.kill()
    cluster.active(others)
    create_through_each(others, "without")
    active.start()
    assert Client(active.bootstrap).create_topic("again") == 0


def test_three_nodes_become_one_cluster_and_forward_to_its_controller(cluster):
    assert len({cluster_id_of(node) for node in cluster.nodes}) == 1
    create_through_each(cluster.nodes, "through")


def test_one_that_wants_another_cluster_is_told(node):
    with temporary_node(start=False, node_id=9, process_roles="broker", cairn_cluster_id="MkU3OEVBNTcwNTJENDM2Qk", cairn_http_listener="",
                        controller_quorum_voters=node.settings["controller.quorum.voters"]) as stranger:
        stranger.settings["listeners"] = f"PLAINTEXT://127.0.0.1:{stranger.port}"
        stranger.spawn()
        assert exit_code(stranger) not in (0, -6, -11)
        assert not stranger.process.stdout.read().startswith(b"ready "), "a node joined a cluster that it does not want"
        assert "cairn.cluster.id" in stranger.log_tail()


def test_a_directory_of_another_cluster_is_refused(cluster, node):
    """At the place of a voter of three lies what was a single node."""
    node.stop()
    with temporary_node(cairn_http_listener="") as single:
        single.stop()
        (node.directory / "data").rename(node.directory / "aside")
        shutil.copytree(single.directory / "data", node.directory / "data")
        node.spawn()
        ends_with(node, cluster_id_of(single), node.directory / "data", "only voter")
    shutil.rmtree(node.directory / "data")
    (node.directory / "aside").rename(node.directory / "data")
    node.start()
    create_through_each(cluster.nodes, "through")


def test_two_go_on_without_the_active_controller_and_it_comes_back(cluster):
    create_through_each(cluster.nodes, "through")
    replace_the_active_controller(cluster)


@pytest.mark.with_clients
def test_metadata_quorum_of_kafka_agrees(cluster):
    need_jars()
    replace_the_active_controller(cluster)
    controller = f"127.0.0.1:{cluster.nodes[0].controller_port}"
    status = kafka_process.tool("metadata-quorum", "--bootstrap-controller", controller, "describe", "--status")
    assert len(re.findall(r'"id": ?\d', status)) >= SIZE, status
    replication = kafka_process.tool("metadata-quorum", "--bootstrap-server", cluster.nodes[1].bootstrap, "describe", "--replication")
    assert replication.count("Follower") == SIZE - 1 and "Leader" in replication, replication


def test_all_stop_at_once(cluster):
    """Before long there is no quorum to leave; nobody waits for it as long as for one that answers."""
    create_through_each(cluster.nodes, "through")
    for _ in range(3):
        for node in cluster.nodes:
            node.process.send_signal(signal.SIGTERM)
        for node in cluster.nodes:
            assert exit_code(node) == 0, node.log_tail()
            assert "timed out moving partition leadership" not in node.log_tail(1000), node.log_tail()
        cluster.start()
    for node in cluster.nodes:
        node.stop()


@pytest.mark.cluster(start=False)
def test_a_single_node_that_is_made_one_of_three_shares_its_vote(cluster):
    first, *others = cluster.nodes
    voters = first.settings["controller.quorum.voters"]
    first.settings["controller.quorum.voters"] = voters.split(",")[0]
    first.start()
    first.stop()
    first.settings["controller.quorum.voters"] = voters
    first.spawn()
    wait_until(lambda: "cannot reach controller 2, controller 3" in first.log_tail(), "word of whom it waits for")
    for node in others:
        node.spawn()
    for node in cluster.nodes:
        node.await_ready()
    assert len({cluster_id_of(node) for node in cluster.nodes}) == 1
    wait_until(lambda: "voters 3 " in Cli(others[1].bootstrap)("cluster", "quorum"), "three votes")


@pytest.mark.cluster(size=2, start=False, cairn_cluster_id="4L6g3nShT-eMCtK--X86sw", default_replication_factor=1, min_insync_replicas=1)
def test_brokers_do_not_follow_a_controller_that_began_anew(cluster):
    """It has lost its disk and comes back with the same cluster id; what the broker has is the last copy."""
    controller, broker = cluster.nodes
    address = f"127.0.0.1:{controller.controller_port}"
    controller.settings |= {"process.roles": "controller", "listeners": f"CONTROLLER://{address}"}
    broker.settings |= {"process.roles": "broker", "listeners": f"PLAINTEXT://{broker.bootstrap}"}
    for node in cluster.nodes:
        node.settings["controller.quorum.voters"] = f"1@{address}"
    lost, kept = controller.directory / "data", broker.directory / "data"
    cluster.start()
    assert Client(broker.bootstrap).create_topic("kept") == 0
    wait_for_records(lambda: Client(broker.bootstrap).produce("kept", 0, record_batch([b"value"]))[0] == 0,
                     "an acknowledgement for the new topic")
    identity = (lost / "meta.properties").read_text()
    controller.kill()
    shutil.rmtree(lost)
    controller.start()
    assert exit_code(broker) == 1 and "controller 1 has lost committed metadata" in broker.log_tail(), broker.log_tail()
    for _ in range(2):
        broker.spawn()
        ends_with(broker, "have lost their metadata", kept)
    assert not list(kept.glob("*-stray")), list(kept.iterdir())

    # As docs/RUNBOOK.md says: from the broker's copy.
    controller.stop()
    shutil.rmtree(lost / "__cluster_metadata-0")
    shutil.copytree(kept / "__cluster_metadata-0", lost / "__cluster_metadata-0")
    (lost / "meta.properties").write_text(identity)
    cluster.start()
    assert Client(broker.bootstrap).read_all("kept") == [(0, b"value")]
    assert Client(broker.bootstrap).create_topic("again") == 0
