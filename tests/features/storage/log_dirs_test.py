# SPDX-License-Identifier: Apache-2.0
"""Several log.dirs under Kafka's own tools: where partitions are placed, moves between directories
while a producer goes on, and a restart. The cases share one node and depend on their order."""
import contextlib
import json
import subprocess
import time

import pytest

import kafka_process
from cairn_process import ROOT, run
from clusters import temporary_node
from log_files import check_with_kafka
from needs import need_clients, need_jars
from waiting import WAIT_SECONDS, wait_for_records, wait_until
from wire import Client

SOURCE = ROOT / "tests/clients/kafka/MoveReplica.java"
RECORDS, SIZE = 60_000, 500

pytestmark = [pytest.mark.staged, pytest.mark.with_clients, pytest.mark.seconds(30)]


@pytest.fixture(scope="module")
def shared_node():
    need_jars()
    need_clients("javac")
    with temporary_node(start=False) as node:
        run("javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", f"{kafka_process.JARS}/*", "-d", node.directory, SOURCE)
        a, b = directories_of(node)
        node.settings |= {"log.dirs": f"{a},{b}", "metadata.log.dir": a}
        node.start()
        yield node


@pytest.fixture
def node(shared_node):
    yield shared_node
    print(shared_node.log_tail())


@pytest.fixture(scope="module")
def tool(shared_node):
    with contextlib.closing(kafka_process.Toolbox(shared_node.directory / "tools.log")) as toolbox:
        yield toolbox


def directories_of(node):
    return node.directory / "a", node.directory / "b"


def move(node, topic, path, *partitions):
    """What Kafka's Admin client says of each partition."""
    command = kafka_process.java("MoveReplica", node.bootstrap, topic, path, *partitions)
    command[command.index("-cp") + 1] += f":{node.directory}"
    return sorted(line for line in run(*command).splitlines() if topic in line)


def described(tool, node, topic):
    """{directory: {partition: (size, is a copy)}} by kafka-log-dirs."""
    text = tool("log-dirs", "--bootstrap-server", node.bootstrap, "--describe", "--topic-list", topic)
    answer = json.loads(next(line for line in text.splitlines() if line.startswith("{")))
    places = {}
    for directory in answer["brokers"][0]["logDirs"]:
        if directory["error"] is not None:
            places[directory["logDir"]] = directory["error"]
            continue
        places[directory["logDir"]] = {int(p["partition"].rsplit("-", 1)[1]): (p["size"], p["isFuture"])
                                      for p in directory["partitions"]}
    return places


def newest_offsets(tool, node, topic):
    text = tool("get-offsets", "--bootstrap-server", node.bootstrap, "--topic", topic)
    return {line.split(":")[1]: int(line.split(":")[2]) for line in text.splitlines() if line.count(":") == 2}


def assigned_directories(tool, node, topic):
    """The last directory that the metadata log names for each partition."""
    log = sorted((node.directory / "a/__cluster_metadata-0").glob("*.log"))
    text = tool("dump-log", "--cluster-metadata-decoder", "--files", ",".join(map(str, log)))
    last, topic_id = {}, None
    for line in text.splitlines():
        if "payload: " not in line:
            continue
        record = json.loads(line[line.index("payload: ") + len("payload: "):])
        data = record["data"]
        if record["type"] == "TOPIC_RECORD" and data["name"] == topic:
            topic_id = data["topicId"]
        if record["type"] in ("PARTITION_RECORD", "PARTITION_CHANGE_RECORD") and data["topicId"] == topic_id:
            if data.get("directories"):
                last[data["partitionId"]] = data["directories"][0]
    return last


def directory_id(path):
    return next(line.split("=")[1] for line in (path / "meta.properties").read_text().splitlines()
                if line.startswith("directory.id="))


def test_moves_while_a_producer_goes_on(tool, node):
    a, b = directories_of(node)
    tool("topics", "--bootstrap-server", node.bootstrap, "--create", "--topic", "moves", "--partitions", 4, "--config",
         "segment.bytes=1048576")
    command = kafka_process.java(
        kafka_process.TOOLS["producer-perf-test"], "--topic", "moves", "--num-records", RECORDS, "--record-size", SIZE,
        "--throughput", 10_000, "--producer-props", f"bootstrap.servers={node.bootstrap}", "acks=all", "enable.idempotence=true")
    producer = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    try:
        client = Client(node.bootstrap)
        wait_for_records(lambda: sum(client.latest_offset("moves", index) or 0 for index in range(4)) > 5_000, "records")
        places = described(tool, node, "moves")
        assert sorted(len(p) for p in places.values()) == [2, 2], f"not placed by number of partitions: {places}"
        in_a = sorted(places[str(a)])
        assert move(node, "moves", b, *in_a) == [f"moves-{index} moved" for index in in_a]
        assert move(node, "moves", a, 0) == ["moves-0 moved"]
        output, _ = producer.communicate(timeout=WAIT_SECONDS)
    finally:
        producer.kill()
    assert producer.returncode == 0 and "Exception" not in output, output[-2000:]
    assert sum(newest_offsets(tool, node, "moves").values()) == RECORDS, newest_offsets(tool, node, "moves")
    places = described(tool, node, "moves")
    assert sorted(places[str(a)]) == [0] and sorted(places[str(b)]) == [1, 2, 3], places
    text = kafka_process.tool("console-consumer", "--bootstrap-server", node.bootstrap, "--topic", "moves", "--from-beginning",
                              "--max-messages", RECORDS, "--timeout-ms", WAIT_SECONDS * 1000)
    assert len(text.splitlines()) >= RECORDS
    wait_until(lambda: assigned_directories(tool, node, "moves") ==
               {0: directory_id(a), 1: directory_id(b), 2: directory_id(b), 3: directory_id(b)},
               "the report of the directories to the controller")


def test_a_move_holds_to_its_rate(tool, node):
    """As kafka-reassign-partitions --replica-alter-log-dirs-throttle sets it."""
    a, b = directories_of(node)
    rate = ("--alter", "--entity-type", "brokers", "--entity-name", 1, "--bootstrap-server", node.bootstrap)
    key, allowed = "replica.alter.log.dirs.io.max.bytes.per.second", 1_500_000
    tool("configs", *rate, "--add-config", f"{key}={allowed}")
    size, _ = described(tool, node, "moves")[str(b)][1]
    began = time.monotonic()
    assert move(node, "moves", a, 1) == ["moves-1 moved"]
    elapsed = time.monotonic() - began
    tool("configs", *rate, "--delete-config", key)
    assert elapsed > (size - (2 << 20)) / allowed, f"{size} bytes in {elapsed:.1f} s"
    assert move(node, "moves", b, 1) == ["moves-1 moved"]


def test_refusals(node):
    a, _ = directories_of(node)
    assert move(node, "moves", "/nowhere", 0) == ["moves-0 refused: LogDirNotFoundException"]
    assert "refused" in move(node, "missing", a, 0)[0]


def test_places_survive_a_restart(tool, node):
    a, b = directories_of(node)
    node.stop()
    left = [path for directory in (a, b) for path in directory.glob("*-future")]
    assert not left, left
    check_with_kafka(a, b)
    node.start()
    places = described(tool, node, "moves")
    assert sorted(places[str(a)]) == [0] and sorted(places[str(b)]) == [1, 2, 3], places
    assert sum(newest_offsets(tool, node, "moves").values()) == RECORDS
