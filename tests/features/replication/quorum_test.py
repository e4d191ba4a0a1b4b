#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Three real cairnd with empty directories and the same controller.quorum.voters become one cluster;
requests reach the active controller through any broker; kill -9 of the active controller leaves two
that go on, and it comes back; all end at once. A node that belongs elsewhere, or whose quorum has lost its
metadata, ends with one line. Kafka's metadata-quorum agrees, where its jars are there.
"""
import http.client
import pathlib
import re
import shutil
import signal
import sys
import tempfile
import time
import urllib.request

import kafka_process
from cairn_process import CAIRN, Cairn, run, start_all
from waiting import wait_until
from wire import Client, record_batch

SIZE = 3


def metric(node, name):
    """A metric without labels; None if the node does not answer or has it not."""
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/metrics", timeout=5) as answer:
            text = answer.read().decode()
    except (OSError, http.client.HTTPException):  # it may die in the middle of its answer
        return None
    found = re.search(rf"^{name} (\d+)", text, re.M)
    return int(found[1]) if found else None


def is_active(node):
    return metric(node, "kafka_controller_kafkacontroller_activecontrollercount") == 1


def active_of(nodes):
    active = [node for node in nodes if is_active(node)]
    return active[0] if len(active) == 1 else None


def one_that_wants_another_cluster_is_told(directory, voters):
    node = Cairn(directory / "9", node_id=9, process_roles="broker", cairn_cluster_id="MkU3OEVBNTcwNTJENDM2Qk",
                 cairn_http_listener="")
    node.settings.update({"controller.quorum.voters": voters, "listeners": f"PLAINTEXT://127.0.0.1:{node.port}"})
    try:
        node.start()
    except AssertionError as refusal:
        assert "cairn.cluster.id" in str(refusal), refusal
        assert node.process.wait(10) not in (0, -6, -11), node.log_tail()
    else:
        raise AssertionError("a node joined a cluster that it does not want")


def ends_with(node, *words):
    """It refuses to run, in one line with these words."""
    code = node.process.wait(30)
    assert code not in (0, -6, -11), f"{code}: {node.log_tail()}"
    line = node.log_tail(1)
    assert line.startswith("cairnd: ") and all(str(word) in line for word in words), node.log_tail()
    print(f"   {line}")


def cluster_id_of(node):
    return re.search(r"cluster\.id=(\S+)", (node.directory / "data/meta.properties").read_text())[1]


def a_directory_of_another_cluster_is_refused(directory, node):
    """At the place of a voter of three lies what was a single node."""
    node.stop()
    single = Cairn(directory / "single")
    single.start()
    single.stop()
    (node.directory / "data").rename(node.directory / "aside")
    shutil.copytree(single.directory / "data", node.directory / "data")
    node.spawn()
    ends_with(node, cluster_id_of(single), node.directory / "data", "only voter")
    shutil.rmtree(node.directory / "data")
    (node.directory / "aside").rename(node.directory / "data")
    node.start()


def a_single_node_that_is_made_one_of_three_shares_its_vote(directory):
    nodes = [Cairn(directory / f"grown-{id_}", node_id=id_, cairn_http_listener="") for id_ in range(1, SIZE + 1)]
    try:
        nodes[0].start()
        nodes[0].stop()
        voters = ",".join(f"{id_}@127.0.0.1:{node.controller_port}" for id_, node in enumerate(nodes, 1))
        for node in nodes:
            node.settings["controller.quorum.voters"] = voters
        nodes[0].spawn()
        wait_until(lambda: "cannot reach controller 2, controller 3" in nodes[0].log_tail(), 10, "word of whom it waits for")
        for node in nodes[1:]:
            node.spawn()
        for node in nodes:
            node.await_ready()
        assert len({cluster_id_of(node) for node in nodes}) == 1

        wait_until(lambda: "voters 3 " in run(CAIRN, "-b", nodes[2].bootstrap, "cluster", "quorum"), 60, "three votes")
    finally:
        for node in nodes:
            node.kill()


def brokers_do_not_follow_a_controller_that_began_anew(directory):
    """It has lost its disk and comes back with the same cluster id; what the broker has is the last copy."""
    known = {"cairn_cluster_id": "4L6g3nShT-eMCtK--X86sw", "cairn_http_listener": ""}
    controller = Cairn(directory / "controller", node_id=1, process_roles="controller", **known)
    broker = Cairn(directory / "broker", node_id=2, process_roles="broker", **known)
    controller.settings["listeners"] = f"CONTROLLER://127.0.0.1:{controller.controller_port}"
    broker.settings.update({"listeners": f"PLAINTEXT://127.0.0.1:{broker.port}",
                            "controller.quorum.voters": controller.settings["controller.quorum.voters"]})
    lost, kept = controller.directory / "data", broker.directory / "data"
    try:
        start_all([controller, broker])
        assert Client(broker.bootstrap).create_topic("kept") == 0
        wait_until(lambda: Client(broker.bootstrap).produce("kept", 0, record_batch([b"value"]))[0] == 0, 10,
                   "the broker's word of its new topic")
        identity = (lost / "meta.properties").read_text()
        controller.kill()
        shutil.rmtree(lost)
        controller.start()
        ends_with_why = "controller 1 has lost committed metadata"
        assert broker.process.wait(30) == 1 and ends_with_why in broker.log_tail(), broker.log_tail()
        for _ in range(2):
            broker.spawn()
            ends_with(broker, "have lost their metadata", kept)
        assert not list(kept.glob("*-stray")), list(kept.iterdir())

        # As docs/RUNBOOK.md says: from the broker's copy.
        controller.stop()
        shutil.rmtree(lost / "__cluster_metadata-0")
        shutil.copytree(kept / "__cluster_metadata-0", lost / "__cluster_metadata-0")
        (lost / "meta.properties").write_text(identity)
        start_all([controller, broker])
        assert Client(broker.bootstrap).read_all("kept") == [(0, b"value")]
        assert Client(broker.bootstrap).create_topic("again") == 0
    finally:
        controller.kill()
        broker.kill()


def all_stop_at_once(nodes):
    """Before long there is no quorum to leave; nobody waits for it as long as for one that answers."""
    for _ in range(3):
        began = time.monotonic()
        for node in nodes:
            node.process.send_signal(signal.SIGTERM)
        for node in nodes:
            assert node.process.wait(30) == 0, node.log_tail()
            assert "timed out moving partition leadership" not in node.log_tail(1000), node.log_tail()
        print(f"all stopped in {time.monotonic() - began:.2f} s")
        start_all(nodes)
    for node in nodes:
        node.stop()
    print("stopped in order")


def main():
    directory = pathlib.Path(tempfile.mkdtemp(prefix="cairn-test-"))
    nodes = [Cairn(directory / str(id_), node_id=id_) for id_ in range(1, SIZE + 1)]
    voters = ",".join(f"{id_}@127.0.0.1:{node.controller_port}" for id_, node in enumerate(nodes, 1))
    for node in nodes:
        node.settings["controller.quorum.voters"] = voters
        node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    try:
        began = time.monotonic()
        start_all(nodes)
        print(f"formed in {time.monotonic() - began:.2f} s")
        identities = {re.search(r"cluster\.id=(\S+)", (n.directory / "data/meta.properties").read_text())[1]
                      for n in nodes}
        assert len(identities) == 1, identities
        one_that_wants_another_cluster_is_told(directory, voters)
        a_directory_of_another_cluster_is_refused(directory, nodes[0])
        for id_, node in enumerate(nodes):
            assert Client(node.bootstrap).create_topic(f"through-{id_}") == 0

        active = wait_until(lambda: active_of(nodes), 10, "one active controller")
        others = [node for node in nodes if node is not active]
        active.kill()
        began = time.monotonic()
        wait_until(lambda: active_of(others), 20, "another active controller")
        print(f"another active controller after {time.monotonic() - began:.2f} s")
        for id_, node in enumerate(others):
            assert Client(node.bootstrap, 30).create_topic(f"without-{id_}") == 0
        print(f"back after {active.start(seconds=60):.2f} s")
        assert Client(active.bootstrap).create_topic("again") == 0

        if kafka_process.JARS.exists() and shutil.which("java"):
            bootstrap = f"127.0.0.1:{nodes[0].controller_port}"
            status = kafka_process.tool("metadata-quorum", "--bootstrap-controller", bootstrap,
                                        "describe", "--status")
            assert len(re.findall(r'"id": ?\d', status)) >= SIZE, status
            replication = kafka_process.tool("metadata-quorum", "--bootstrap-server",
                                             nodes[1].bootstrap, "describe", "--replication")
            assert replication.count("Follower") == SIZE - 1 and "Leader" in replication, replication

        all_stop_at_once(nodes)
        a_single_node_that_is_made_one_of_three_shares_its_vote(directory)
        brokers_do_not_follow_a_controller_that_began_anew(directory)
    except BaseException:
        for node in nodes:
            sys.stderr.write(f"--- the end of the log of {node.directory.name}\n{node.log_tail()}\n")
        raise
    finally:
        for node in nodes:
            node.kill()
        shutil.rmtree(directory, ignore_errors=True)


if __name__ == "__main__":
    main()
