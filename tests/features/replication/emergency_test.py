#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The cluster is in trouble, and the command says what is wrong: a quorum that is lost, a controller's address where a
broker's is due. What the refusal of a start names leads back to a node with its records and its groups' offsets: after
damage to the metadata of a single node, and where two of three nodes' disks are gone. Two quorums of one cluster refuse
to run beside each other. Kafka reads the metadata that was written."""
import json
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

import kafka_process
from cairn_process import CAIRN, Cairn, start_all
from clusters import temporary_node
from needs import go_without
from waiting import wait_until

SIZE, RECORDS = 3, 40


def command(bootstrap, *arguments, given=None):
    """The exit code, and all that was said."""
    done = subprocess.run([CAIRN, *(["-b", bootstrap] if bootstrap else []), *map(str, arguments)], input=given,
                          capture_output=True, text=True, timeout=60)
    return done.returncode, done.stdout + done.stderr


def succeed(*arguments, **more):
    code, said = command(*arguments, **more)
    assert code == 0, (arguments, said)
    return said


def write_and_commit(bootstrap, replicas):
    succeed(bootstrap, "topic", "create", "orders", "--partitions", 3, "--replicas", replicas)
    succeed(bootstrap, "produce", "orders", given="".join(f"order {i}\n" for i in range(RECORDS)))
    succeed(bootstrap, "consume", "orders", "--group", "readers", "--exit")
    return committed(bootstrap)


def committed(bootstrap):
    """What the group has read, by partition."""
    text = wait_until(lambda: succeed(bootstrap, "group", "describe", "readers"), 20, "the group")
    return re.findall(r"orders +(\d+) +(\d+)", text)


def check_all_is_there(bootstrap, offsets):
    values = sorted(succeed(bootstrap, "consume", "orders", "--exit").split("\n"))
    assert len(values) == RECORDS + 1 and values[1:] == sorted(f"order {i}" for i in range(RECORDS)), values
    assert committed(bootstrap) == offsets, (committed(bootstrap), offsets)
    succeed(bootstrap, "produce", "orders", given="one more\n")
    assert succeed(bootstrap, "consume", "orders", "--group", "readers", "--exit").strip() == "one more"


def run_remedy(line):
    """The command that a refusal names, to the letter."""
    words = shlex.split(re.search(r"cairn (log rescue [^.]*)", line)[1])
    said = succeed(None, *words)
    print("   " + said.replace("\n", "\n   "))
    return said


def read_with_kafka(directory):
    if not (kafka_process.JARS.exists() and shutil.which("java")):
        return go_without("Kafka's dump-log", "no jars")
    for file in sorted(directory.glob("*.checkpoint")):
        text = kafka_process.tool("dump-log", "--cluster-metadata-decoder", "--files", str(file))
        assert "TOPIC_RECORD" in text and "KRaftVoters" in text, text[-2000:]


def a_single_node_comes_back_after_damage():
    with temporary_node() as node:
        offsets = write_and_commit(node.bootstrap, 1)
        node.stop()
        data = node.directory / "data"
        log = data / "__cluster_metadata-0/00000000000000000000.log"
        whole = log.read_bytes()
        for harm in (lambda: log.write_bytes(whole[:400] + b"\xff" * 200 + whole[600:]), lambda: log.write_bytes(b"\1" * 5000),
                     lambda: shutil.rmtree(log.parent)):
            harm()
            node.spawn()
            assert node.process.wait(30) == 1, node.log_tail()
            run_remedy(node.log_tail(1))
            node.start()
            check_all_is_there(node.bootstrap, offsets)
            node.stop()
            read_with_kafka(log.parent)
            shutil.rmtree(data)
            node.start()
            offsets = write_and_commit(node.bootstrap, 1)
            node.stop()
        node.start()


def trouble_is_named(nodes):
    """With two of three nodes dead, by each command that needs the quorum or shows it."""
    alive = nodes[0].bootstrap
    code, said = command(alive, "cluster", "health")
    assert code == 1 and "controllers 2 and 3" in said, said  # the leader, if it lives, has yet to notice
    wait_until(lambda: command(alive, "cluster", "quorum")[0] == 1, 20, "the end of the quorum")
    code, said = command(alive, "cluster", "quorum")
    assert code == 1 and "no leader: controllers 2 and 3 cannot be reached" in said, said
    assert "2 of 3" in said, said
    print(f"   {said}")
    code, said = command(alive, "cluster", "health")
    assert code == 1 and "controllers 2 and 3 cannot be reached" in said and "broker 2 cannot be reached" in said, said
    assert "last known state" in said, said
    code, said = command(alive, "cluster", "health", "--json")
    seen = json.loads(said)
    assert seen["as_last_known"] and seen["problems"][0]["kind"] == "no_quorum_leader", seen
    code, said = command(alive, "cluster", "info")
    assert code == 0 and "controller unknown" in said and said.count("silent") == 3 and "last known state" in said, said
    for words in (["topic", "create", "new"], ["cluster", "reassign", "--list"], ["config", "set", "topic", "orders", "retention.ms=5"]):
        code, said = command(alive, "--timeout", 6, *words)
        assert code == 1 and "controllers 2 and 3 cannot be reached" in said, (words, said)


def records_that_cannot_be_acknowledged(nodes):
    """The command says why they wait, and ends when --timeout says."""
    first = nodes[0].bootstrap
    succeed(first, "config", "set", "topic", "orders", "min.insync.replicas=3")
    nodes[2].kill()
    assert "readers" in succeed(first, "--timeout", 20, "group", "list"), "others coordinate what it did"
    wait_until(lambda: "rejects acks=all" in command(first, "cluster", "health")[1], 30, "the end of acks=all")
    code, said = command(first, "--timeout", 6, "produce", "orders", given="in vain\n")
    assert code == 1 and "still waiting: NOT_ENOUGH_REPLICAS: orders-" in said, said
    assert ": ISR " in said and "min.insync.replicas 3" in said and "1 of 1 records" in said, said
    succeed(first, "config", "set", "topic", "orders", "--unset", "min.insync.replicas")
    nodes[2].start()
    wait_until(lambda: command(first, "cluster", "health")[0] == 0, 60, "a healthy cluster")


def two_of_three_disks_are_lost():
    directory = pathlib.Path(tempfile.mkdtemp(prefix="cairn-test-"))
    nodes = [Cairn(directory / str(id_), node_id=id_, offsets_topic_replication_factor=3, cairn_http_listener="")
             for id_ in range(1, SIZE + 1)]
    voters = ",".join(f"{id_}@127.0.0.1:{node.controller_port}" for id_, node in enumerate(nodes, 1))
    for node in nodes:
        node.settings["controller.quorum.voters"] = voters
    try:
        start_all(nodes)
        offsets = write_and_commit(nodes[0].bootstrap, SIZE)
        code, said = command(f"127.0.0.1:{nodes[1].controller_port}", "topic", "list")
        assert code == 2 and "is a controller; brokers are at" in said and nodes[0].bootstrap in said, said

        records_that_cannot_be_acknowledged(nodes)
        for node in nodes[1:]:  # both at once: else the second fences the broker of the first
            node.process.kill()
        for node in nodes[1:]:
            node.kill()
        trouble_is_named(nodes)
        nodes[0].stop()
        code, said = command(None, "log", "rescue", "--dry-run", nodes[0].directory / "data")
        assert code == 0 and "nothing was changed" in said, said
        shutil.copytree(nodes[1].directory / "data", nodes[1].directory / "old")
        succeed(None, "log", "rescue", nodes[0].directory / "data")
        for node in nodes[1:]:
            shutil.rmtree(node.directory / "data")
        start_all(nodes)
        wait_until(lambda: command(nodes[0].bootstrap, "cluster", "health")[0] == 0, 90, "a healthy cluster")
        check_all_is_there(nodes[2].bootstrap, offsets)

        two_quorums_refuse(nodes)
    except BaseException:
        for node in nodes:
            sys.stderr.write(f"--- the end of the log of {node.directory.name}\n{node.log_tail()}\n")
        raise
    finally:
        for node in nodes:
            node.kill()
        shutil.rmtree(directory, ignore_errors=True)


def two_quorums_refuse(nodes):
    """Somebody does it on two nodes."""
    for node in nodes:
        node.stop()
    for node in nodes[:2]:
        succeed(None, "log", "rescue", node.directory / "data")
    for node in nodes[:2]:
        node.spawn()
    wait_until(lambda: any(node.process.poll() == 1 for node in nodes[:2]), 30, "the end of one of two quorums")
    assert any("Only one can continue" in node.log_tail(3) for node in nodes[:2]), nodes[0].log_tail()


def main():
    a_single_node_comes_back_after_damage()
    two_of_three_disks_are_lost()


if __name__ == "__main__":
    main()
