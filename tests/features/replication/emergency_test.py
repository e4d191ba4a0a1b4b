# SPDX-License-Identifier: Apache-2.0
"""Emergencies. The `cairn` command explains a lost quorum, and a controller's address in place of a broker's.
`cairn log rescue` restores records and committed offsets after a single node's metadata is corrupted, and after two of three
disks are lost. Kafka reads the metadata that it writes. Two quorums of one cluster do not run at the same time."""
import concurrent.futures
import json
import re
import shlex
import shutil
import signal
import subprocess

import pytest

import kafka_process
from cairn_process import CAIRN
from needs import go_without, has_jars, lacks_client
from waiting import WAIT_SECONDS, eventually, wait_until

SIZE, RECORDS = 3, 40

pytestmark = [pytest.mark.cluster(cairn_http_listener=""), pytest.mark.seconds(55)]


def command(bootstrap, *arguments, stdin=None):
    """The exit code, and both output streams."""
    done = subprocess.run([CAIRN, *(["-b", bootstrap] if bootstrap else []), *map(str, arguments)], input=stdin,
                          capture_output=True, text=True, timeout=WAIT_SECONDS)
    return done.returncode, done.stdout + done.stderr


def succeed(bootstrap, *arguments, **more):
    code, output = command(bootstrap, *(["--timeout", WAIT_SECONDS] if bootstrap else []), *arguments, **more)
    assert code == 0, (arguments, output)
    return output


def write_and_commit(bootstrap, replicas):
    succeed(bootstrap, "topic", "create", "orders", "--partitions", 3, "--replicas", replicas)
    succeed(bootstrap, "produce", "orders", stdin="".join(f"order {i}\n" for i in range(RECORDS)))
    succeed(bootstrap, "consume", "orders", "--group", "readers", "--exit")
    offsets = committed(bootstrap)
    assert offsets, "the group has no committed offsets"
    return offsets


def committed(bootstrap):
    """The group's committed offsets, by partition."""
    return re.findall(r"orders +(\d+) +(\d+)", succeed(bootstrap, "group", "describe", "readers"))


def check_records_and_offsets(bootstrap, offsets):
    values = sorted(succeed(bootstrap, "consume", "orders", "--exit").split("\n"))
    assert len(values) == RECORDS + 1 and values[1:] == sorted(f"order {i}" for i in range(RECORDS)), values
    assert committed(bootstrap) == offsets, (committed(bootstrap), offsets)
    succeed(bootstrap, "produce", "orders", stdin="one more\n")
    assert succeed(bootstrap, "consume", "orders", "--group", "readers", "--exit").strip() == "one more"


def run_remedy(line):
    """Runs the exact command that a startup error names."""
    succeed(None, *shlex.split(re.search(r"cairn (log rescue [^.]*)", line)[1]))


def read_with_kafka(directory):
    if not has_jars():
        return go_without("Kafka's dump-log", lacks_client("Java or Kafka"))
    for file in sorted(directory.glob("*.checkpoint")):
        text = kafka_process.tool("dump-log", "--cluster-metadata-decoder", "--files", str(file))
        assert "TOPIC_RECORD" in text and "KRaftVoters" in text, text[-2000:]


def overwrite_a_part(log):
    whole = log.read_bytes()
    log.write_bytes(whole[:400] + b"\xff" * 200 + whole[600:])


def overwrite_all(log):
    log.write_bytes(b"\1" * 5000)


def delete_the_directory(log):
    shutil.rmtree(log.parent)


@pytest.mark.parametrize("corrupt", [overwrite_a_part, overwrite_all, delete_the_directory])
def test_a_single_node_is_rescued_from_corrupt_metadata(node, corrupt):
    offsets = write_and_commit(node.bootstrap, 1)
    node.stop()
    log = node.directory / "data/__cluster_metadata-0/00000000000000000000.log"
    corrupt(log)
    node.spawn()
    wait_until(lambda: node.process.poll() is not None, "the node's exit")
    assert node.process.wait() == 1, node.log_tail()
    run_remedy(node.log_tail(1))
    node.start()
    check_records_and_offsets(node.bootstrap, offsets)
    node.stop()
    read_with_kafka(log.parent)


def start_with_records(cluster):
    """Starts the nodes with the default replication settings, and returns the group's committed offsets."""
    for node in cluster.nodes:
        del node.settings["default.replication.factor"], node.settings["min.insync.replicas"]
    cluster.start()
    return write_and_commit(cluster.nodes[0].bootstrap, SIZE)


@pytest.mark.cluster(size=SIZE, start=False)
def test_a_controller_address_is_rejected_with_the_addresses_of_the_brokers(cluster):
    start_with_records(cluster)
    code, output = command(f"127.0.0.1:{cluster.nodes[1].controller_port}", "topic", "list")
    assert code == 2 and "is a controller; brokers are at" in output and cluster.nodes[0].bootstrap in output, output


def check_commands_report_the_lost_quorum(nodes):
    """Runs each command that needs the quorum or shows it, while two of three nodes are down."""
    alive = nodes[0].bootstrap
    code, output = command(alive, "cluster", "health")
    assert code == 1 and "controllers 2 and 3" in output, output  # a surviving leader has not detected the failure yet
    wait_until(lambda: command(alive, "cluster", "quorum")[0] == 1, "the loss of the quorum")
    eventually(lambda: check_reports_without_a_leader(alive))


def check_reports_without_a_leader(alive):
    """The short timeouts must expire. On a slow machine they can expire before the command has found the cause."""
    changes = (["topic", "create", "new"], ["cluster", "reassign", "--list"], ["config", "set", "topic", "orders", "retention.ms=5"])
    commands = [["cluster", "quorum"], ["cluster", "health"], ["cluster", "health", "--json"], ["cluster", "info"],
                *(["--timeout", 6, *words] for words in changes)]
    with concurrent.futures.ThreadPoolExecutor(len(commands)) as pool:  # each waits several seconds for the unavailable nodes
        quorum, health, health_json, info, *rejections = pool.map(lambda words: command(alive, *words), commands)
    code, output = quorum
    assert code == 1 and "no leader: controllers 2 and 3 cannot be reached" in output, output
    assert "2 of 3" in output, output
    code, output = health
    assert code == 1 and "controllers 2 and 3 cannot be reached" in output and "broker 2 cannot be reached" in output, output
    assert "last known state" in output, output
    seen = json.loads(health_json[1])
    assert seen["as_last_known"] and seen["problems"][0]["kind"] == "no_quorum_leader", seen
    code, output = info
    assert code == 0 and "controller unknown" in output and output.count("silent") == 3 and "last known state" in output, output
    for words, (code, output) in zip(changes, rejections):
        assert code == 1 and "controllers 2 and 3 cannot be reached" in output, (words, output)


def check_produce_reports_too_few_replicas(nodes):
    """The command explains why records are not acknowledged, and exits when --timeout expires."""
    first = nodes[0].bootstrap
    succeed(first, "config", "set", "topic", "orders", "min.insync.replicas=3")
    nodes[2].kill()
    assert "readers" in succeed(first, "group", "list"), "no other broker took over the group"
    wait_until(lambda: "rejects acks=all" in command(first, "cluster", "health")[1], "the rejection of acks=all")

    def is_explained():
        code, output = command(first, "--timeout", 6, "produce", "orders", stdin="rejected\n")
        assert code == 1 and "still waiting: NOT_ENOUGH_REPLICAS: orders-" in output, output
        assert ": ISR " in output and "min.insync.replicas 3" in output and "1 of 1 records" in output, output
    eventually(is_explained)  # on a slow machine, the timeout can expire before the first response
    succeed(first, "config", "set", "topic", "orders", "--unset", "min.insync.replicas")
    nodes[2].start()
    wait_until(lambda: command(first, "cluster", "health")[0] == 0, "a healthy cluster")


def check_two_quorums_do_not_both_run(nodes):
    """An operator runs the rescue on two nodes by mistake."""
    for node in nodes:
        node.stop()
    for node in nodes[:2]:
        succeed(None, "log", "rescue", node.directory / "data")
    for node in nodes[:2]:
        node.spawn()
        node.process.expect_exit()
    wait_until(lambda: any(node.process.poll() is not None for node in nodes[:2]), "the exit of one of two quorums")
    assert {node.process.poll() for node in nodes[:2]} <= {None, 1}
    assert any("Only one can continue" in node.log_tail(3) for node in nodes[:2]), nodes[0].log_tail()


@pytest.mark.cluster(size=SIZE, start=False)
def test_two_of_three_disks_are_lost(cluster):
    offsets, nodes = start_with_records(cluster), cluster.nodes
    check_produce_reports_too_few_replicas(nodes)
    for node in nodes[1:]:  # both at once, or the third would help to fence the second
        node.process.send_signal(signal.SIGSTOP)
    for node in nodes[1:]:
        node.kill()
    check_commands_report_the_lost_quorum(nodes)
    nodes[0].stop()
    code, output = command(None, "log", "rescue", "--dry-run", nodes[0].directory / "data")
    assert code == 0 and "nothing was changed" in output, output
    succeed(None, "log", "rescue", nodes[0].directory / "data")
    for node in nodes[1:]:
        shutil.rmtree(node.directory / "data")
    cluster.start()
    wait_until(lambda: command(nodes[0].bootstrap, "cluster", "health")[0] == 0, "a healthy cluster")
    check_records_and_offsets(nodes[2].bootstrap, offsets)
    check_two_quorums_do_not_both_run(nodes)
