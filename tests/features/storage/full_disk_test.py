# SPDX-License-Identifier: Apache-2.0
"""A real cairnd on a small disk that another program fills: records and new topics are refused, with the
reason; all else goes on, and so does everything once there is room. The cases with the fixture `full`
share one node and depend on their order."""
import contextlib
import struct
import subprocess

import pytest

from chaos_cluster import SmallDisk, private_mounts
from clusters import temporary_node
from command_line import Cli
from join_and_sync import join, sync
from left_open import repeat
from log_files import check_with_kafka
from needs import skip
from node_metrics import metrics
from waiting import WAIT_SECONDS, poll, wait_for_records, wait_until
from wire import DELETE_TOPICS, FIND_COORDINATOR, REQUEST_TIMEOUT_MS, STORAGE_ERROR, Client, array, in_time, record_batch, string

COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR, REBALANCE_IN_PROGRESS = 15, 16, 27
NEVER_MS = 600_000

pytestmark = pytest.mark.seconds(20)


@contextlib.contextmanager
def node_on_disk(size, **settings):
    if not private_mounts():
        skip("needs root")
    with temporary_node(start=False, **settings) as node, contextlib.closing(SmallDisk(node, size)) as disk:
        node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
        node.start()
        yield node, disk


@pytest.fixture(scope="module")
def full():
    with node_on_disk(100 << 20, offsets_topic_num_partitions=4, log_initial_task_delay_ms=200,
                      offsets_commit_timeout_ms=NEVER_MS) as (node, disk):
        client = Client(node.bootstrap)
        assert client.create_topic("old") == 0 and client.create_topic("fresh") == 0
        assert client.produce("old", 0, record_batch([b"value"]))[0] == 0
        wait_until(lambda: find_coordinator(client, "group") == 0, "__consumer_offsets")
        disk.fill()
        yield node, disk


@pytest.fixture
def node(full):
    yield full[0]
    print(full[0].log_tail())


@pytest.fixture
def disk(full):
    return full[1]


@pytest.fixture
def client(node):
    return Client(node.bootstrap)


def delete_topic(client, name):
    answer = client.call(DELETE_TOPICS, 1, array([string(name)]) + struct.pack(">i", REQUEST_TIMEOUT_MS))
    answer.take(8), answer.string()
    return answer.number("h")


def find_coordinator(client, group):
    answer = client.call(FIND_COORDINATOR, 0, string(group))
    return answer.number("h")


def test_records_are_refused_and_the_log_says_so_once(node, client):
    for _ in range(20):
        assert client.produce("fresh", 0, record_batch([b"x"]))[0] == STORAGE_ERROR
    wait_until(lambda: "is out of space" in node.log.read_text(), "the line about the full disk")
    assert node.log.read_text().count("is out of space") == 1
    assert client.read_all("old") == [(0, b"value")]


def rejected_produces(node):
    errors = metrics(node).get("kafka_network_requestmetrics_errors_total", {})
    return sum(count for labels, count in errors.items() if '"Produce"' in labels and "KAFKA_STORAGE_ERROR" in labels)


def test_a_producer_is_told_why(node):
    command = Cli(node.bootstrap, "--timeout", NEVER_MS // 1000).command("produce", "fresh")
    producer = subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    producer.stdin.write("x\n")
    producer.stdin.flush()
    wait_until(lambda before=rejected_produces(node): rejected_produces(node) >= before + 2, "a retry of the producer")
    # The first signal lets it deliver what it has. A later one ends it within a second, unless it follows the first at once.
    wait_until(lambda: producer.terminate() or poll(lambda: producer.poll() is not None, 2), "the exit of the producer")
    _, said = producer.communicate(timeout=WAIT_SECONDS)
    assert producer.returncode == 1 and "disk is full" in said, said


def test_topics_are_refused_before_the_headroom_is_gone(node, client):
    created = 0
    while (code := client.create_topic(f"t{created}", 500)) == 0:
        created += 1
        assert created < 200, "a full disk takes topic after topic"
    assert code == STORAGE_ERROR, code
    assert node.log.read_text().count("the metadata log disk is full") == 1
    assert delete_topic(client, "t0") == 0
    Cli(node.bootstrap)("config", "set", "topic", "old", "retention.ms=1000000")


def test_a_group_gets_an_answer(client):
    """Its partition has no directory, and there is no room for one. No timeout of the group or its coordinator expires."""
    with in_time("the response to a member"):
        code, generation, _, _, me, _ = join(client, 1, "group", timeout_ms=NEVER_MS)
        if code == 0:
            code, _ = sync(client, "group", generation, me, [(me, b"mine")])
    assert code in (COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR, REBALANCE_IN_PROGRESS), code


def test_all_goes_on_once_there_is_room(node, disk, client):
    disk.free()
    wait_for_records(lambda: client.produce("fresh", 0, record_batch([b"x"]))[0] == 0, "a record taken")
    assert client.create_topic("new") == 0
    wait_until(lambda: "is healthy again (it was full)" in node.log.read_text(), "the line about the room")
    code, generation, _, _, me, _ = repeat(lambda: join(client, 1, "later", timeout_ms=NEVER_MS))
    assert code == 0 and sync(client, "later", generation, me, [(me, b"mine")]) == (0, b"mine"), code


def test_a_node_restarts_on_a_full_disk(node, disk):
    node.kill()
    disk.fill()
    node.start()
    assert Client(node.bootstrap).read_all("old") == [(0, b"value")]
    node.stop()
    check_with_kafka(disk.root)


def test_a_small_disk_takes_records():
    with node_on_disk(24 << 20) as (node, disk):
        client = Client(node.bootstrap)
        assert client.create_topic("first") == 0
        assert client.produce("first", 0, record_batch([b"x"]))[0] == 0
        node.stop()
        check_with_kafka(disk.root)
