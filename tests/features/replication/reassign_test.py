# SPDX-License-Identifier: Apache-2.0
"""Replicas move between three real nodes by Kafka's own reassign-partitions and leader-election,
while an idempotent producer writes: execute, verify, list, throttle, cancel, preferred and unclean
elections; a group's consumer reads on, also when its coordinator moves. What the tools print is what they print
against Kafka; every acknowledged record is there at the end, once and in order.

The cases are the steps of one scenario, and run in the order of this file. A long case repeats them against Kafka.
"""
import contextlib
import json
import os
import time
import types

import confluent_kafka
import pytest

from clusters import temporary_cluster
from kafka_process import Toolbox
from needs import need_jars
from node_metrics import metric
from numbered_clients import GROUP_PARTITIONS, Consumer, Producer, check_records, client_settings, partition_for
from replica_placement import STABLE_LEADERS, create, partition, partitions
from waiting import WAIT_SECONDS, wait_for_records, wait_until

pytestmark = [pytest.mark.with_clients, pytest.mark.staged, pytest.mark.seconds(30)]

SETTINGS = {"size": 3, "min_insync_replicas": 1, "offsets_topic_num_partitions": GROUP_PARTITIONS}
TOPIC = "moves"
PLACES = [[1, 2], [2, 3]]  # of its two partitions, at first
BULK, RECORD = 8 << 20, 4096  # bytes in partition 1
OFFSETS, GROUP = "__consumer_offsets", "group-0"
MOVING = "Reassignment of partition {} is still in progress."
MOVED = "Reassignment of partition {} is completed."
THROTTLE_NOTE = ("Warning: You must run --verify periodically, until the reassignment completes, to ensure the "
                 "throttle is removed.")
CLEARED = ["Clearing broker-level throttles on brokers 1,2,3", f"Clearing topic-level throttles on topic {TOPIC}"]
# The tool ends its line too late.
CANCEL_CLEARED = ["None of the specified partition moves are active." + CLEARED[0], CLEARED[1]]


def lines(text):
    return [line for line in text.splitlines() if line.strip()]


def assignment(places, topic=TOPIC):
    return {"version": 1, "partitions": [{"topic": topic, "partition": index, "replicas": replicas,
                                          "log_dirs": ["any"] * len(replicas)} for index, replicas in places.items()]}


def placed(text):
    """What such a file says of replicas, without the names of directories."""
    return {p["partition"]: p["replicas"] for p in json.loads(text)["partitions"] if p["topic"] == TOPIC}


class Tools:
    def __init__(self, cluster, toolbox):
        self.cluster, self.toolbox, self.servers = cluster, toolbox, cluster.bootstrap
        self.file = cluster.directory / "reassignment.json"

    def reassign(self, *arguments, places=None, check=True):
        given = []
        if places is not None:
            self.file.write_text(json.dumps(assignment(places)))
            given = ["--reassignment-json-file", self.file]
        words = ("reassign-partitions", "--bootstrap-server", self.servers, *given, *arguments)
        return lines(self.toolbox(*words) if check else self.toolbox.run(*words)[1])

    def execute(self, before, places, *arguments):
        """Moves `places`, whose replicas are `before` now. What the tool must print."""
        printed = self.reassign("--execute", *arguments, places=places)
        names = ",".join(f"{TOPIC}-{index}" for index in places)
        limits = [line for line in printed if "throttle limit" in line]
        assert placed(printed.pop(1)) == {index: before[index] for index in places}, printed
        expected = ["Current partition replica assignment", "Save this to use as the --reassignment-json-file option during rollback",
                    *([THROTTLE_NOTE] if limits else []), *limits,
                    f"Successfully started partition reassignment{'s' if len(places) > 1 else ''} for {names}"]
        assert printed == expected, f"{printed}\nis not\n{expected}"
        return limits

    def verify(self, places, *arguments):
        return self.reassign("--verify", *arguments, places=places)

    def wait_for_end(self, places):
        wait_until(lambda: all(partition(self.cluster, TOPIC, index).replicas == replicas for index, replicas in places.items()),
                   f"the end of the reassignment to {places}")
        printed = self.verify(places)
        expected = ["Status of partition reassignment:",
                    *(MOVED.format(f"{TOPIC}-{index}") for index in places), *CLEARED]
        assert printed == expected, printed

    def elect(self, kind, topic=None, index=0):
        which = ("--topic", topic, "--partition", index) if topic else ("--all-topic-partitions",)
        return lines(self.toolbox("leader-election", "--bootstrap-server", self.servers, "--election-type", kind, *which))


def fill_bulk(cluster):
    producer = confluent_kafka.Producer({**client_settings(cluster.nodes), "acks": "all", "linger.ms": 5,
                                         "queue.buffering.max.messages": 1_000_000})
    for _ in range(BULK // RECORD):
        producer.produce(TOPIC, b"0" * RECORD, partition=1)
    assert producer.flush(WAIT_SECONDS) == 0


def copied(cluster, id_, index):
    """Bytes of the partition's log on a node; nothing if it has none."""
    return sum(f.stat().st_size for f in (cluster.nodes[id_ - 1].directory / "data").glob(f"{TOPIC}-{index}/*.log"))


def is_in_sync(cluster, topic):
    found = partitions(cluster, topic)
    return found and all(len(one.isr) == len(one.replicas) for one in found.values())


@contextlib.contextmanager
def scenario(cluster):
    """The topic, Kafka's tools, and the clients that work until the last step."""
    create(cluster, TOPIC, PLACES)
    fill_bulk(cluster)
    with (contextlib.closing(Toolbox(cluster.directory / "tools.log")) as toolbox, Producer(cluster.nodes, TOPIC) as producer,
          Consumer(cluster.nodes, TOPIC, GROUP) as consumer):
        wait_for_records(lambda: len(producer.acknowledged) > 50 and consumer.read, "the first records")
        yield types.SimpleNamespace(cluster=cluster, tools=Tools(cluster, toolbox), producer=producer, consumer=consumer)


@pytest.fixture(scope="module")
def shared_scene():
    need_jars()
    with temporary_cluster(**SETTINGS, **STABLE_LEADERS) as cluster, scenario(cluster) as started:
        yield started


@pytest.fixture
def scene(shared_scene):
    yield shared_scene
    shared_scene.cluster.print_logs()  # pytest shows them only after a failure


def test_proposals(scene):
    cluster, tools = scene.cluster, scene.tools
    cluster.directory.joinpath("topics.json").write_text(json.dumps({"version": 1, "topics": [{"topic": TOPIC}]}))
    printed = tools.reassign("--generate", "--topics-to-move-json-file", cluster.directory / "topics.json",
                             "--broker-list", "1,2,3")
    assert printed[0] == "Current partition replica assignment" and \
        printed[2] == "Proposed partition reassignment configuration", printed
    assert placed(printed[1]) == dict(enumerate(PLACES)), printed
    proposed = placed(printed[3])
    assert sorted(proposed) == [0, 1] and all(len(set(replicas)) == 2 for replicas in proposed.values()), printed


def test_leader_moves_off(scene):
    """Both replicas are replaced by others, the leader's too."""
    cluster, tools = scene.cluster, scene.tools
    goal = {0: [3, 2]}
    tools.execute(dict(enumerate(PLACES)), goal)
    tools.wait_for_end(goal)
    wait_until(lambda: partition(cluster, TOPIC)[:2] == (3, [3, 2]), "leader 3 of 3, 2")
    left = cluster.nodes[0].directory / "data" / f"{TOPIC}-0"
    wait_until(lambda: not left.exists(), f"{left} is gone")
    assert tools.reassign("--list") == ["No partition reassignments found."]


def test_coordinator_moves(scene):
    """The broker that coordinates the group leaves its partition's replicas: there is one less."""
    cluster, tools = scene.cluster, scene.tools
    index = partition_for(GROUP)
    before = wait_until(lambda: partitions(cluster, OFFSETS), f"the same {OFFSETS} on all nodes")[index]
    goal = [id_ for id_ in before.replicas if id_ != before.leader]
    tools.file.write_text(json.dumps(assignment({index: goal}, OFFSETS)))
    printed = tools.reassign("--execute", "--reassignment-json-file", tools.file)
    assert printed[-1] == f"Successfully started partition reassignment for {OFFSETS}-{index}", printed
    wait_until(lambda: partition(cluster, OFFSETS, index)[:2] == (goal[0], goal), f"{OFFSETS}-{index} on {goal}")
    read = scene.consumer.newest()
    wait_for_records(lambda: scene.consumer.newest() > read + 500, "the consumer goes on")


def test_throttled(scene):
    """A copy under way at a rate that hardly moves it; a second one is refused; then a higher rate."""
    cluster, tools = scene.cluster, scene.tools
    before, goal, rate = {1: PLACES[1]}, {1: [1, 2]}, 10_000
    began = time.monotonic()
    limits = tools.execute(before, goal, "--throttle", rate)
    assert limits == [f"The inter-broker throttle limit was set to {rate} B/s"], limits
    wait_until(lambda: partition(cluster, TOPIC, 1).replicas == [1, 2, 3], "the new replica")
    assert tools.reassign("--list") == ["Current partition reassignments:",
                                        f"{TOPIC}-1: replicas: 1,2,3. adding: 1. removing: 3."]
    assert tools.verify(goal) == ["Status of partition reassignment:", MOVING.format(f"{TOPIC}-1")]
    refused = tools.reassign("--execute", places={0: [1, 2]}, check=False)
    assert "Cannot execute because there is an existing partition assignment." in refused[0], refused
    wait_for_records(lambda: copied(cluster, 1, 1), "the first bytes of the new replica")
    time.sleep(10 if os.environ.get("CAIRN_LONG_TESTS") else 3)  # so that a rate that is too high shows
    got = copied(cluster, 1, 1)
    elapsed = time.monotonic() - began
    assert 0 < got < BULK, f"{got} bytes after {elapsed:.1f} s"
    assert got <= rate * elapsed + (2 << 20), f"{got} bytes in {elapsed:.1f} s at {rate} B/s"
    tools.execute({1: [1, 2, 3]}, goal, "--additional", "--throttle", 50_000_000)
    tools.wait_for_end(goal)
    assert copied(cluster, 1, 1) >= BULK


def test_cancelled(scene):
    cluster, tools = scene.cluster, scene.tools
    before, goal = {1: [1, 2]}, {1: [3, 2]}
    tools.execute(before, goal, "--throttle", 10_000)
    assert tools.reassign("--cancel", places=goal) == \
        [f"Successfully cancelled partition reassignment for: {TOPIC}-1", *CANCEL_CLEARED]
    # The order that they had before is not kept anywhere.
    wait_until(lambda: partition(cluster, TOPIC, 1).replicas == [2, 1], "the old replicas")
    printed = tools.verify(goal)
    assert printed == ["Status of partition reassignment:",
                       f"There is no active reassignment of partition {TOPIC}-1, but replica set is 2,1 rather than 3,2.",
                       *CLEARED], printed
    assert tools.reassign("--cancel", places=goal) == \
        ["None of the specified partition reassignments are active.", *CANCEL_CLEARED]


def test_preferred(scene):
    cluster, tools = scene.cluster, scene.tools
    assert tools.elect("preferred", TOPIC, 0) == [f"Valid replica already elected for partitions {TOPIC}-0"]
    cluster.nodes[2].stop()
    wait_until(lambda: partition(cluster, TOPIC).leader == 2, "another leader")
    cluster.nodes[2].start()
    wait_until(lambda: len(partition(cluster, TOPIC).isr) == 2, "node 3 in sync again")
    assert tools.elect("preferred", TOPIC, 0) == \
        [f"Successfully completed leader election (PREFERRED) for partitions {TOPIC}-0"]
    wait_until(lambda: partition(cluster, TOPIC).leader == 3, "leader 3")
    wait_until(lambda: is_in_sync(cluster, TOPIC) and is_in_sync(cluster, OFFSETS), "all preferred leaders in sync")
    printed = tools.elect("preferred")
    assert len(printed) <= 1 and all("Successfully completed" in line for line in printed), printed


def test_unclean(scene):
    """Only node 1 was in sync, and it is gone: node 2 leads when it is told to."""
    cluster, tools = scene.cluster, scene.tools
    scene.producer.end()
    create(cluster, "risky", [[1, 2]])
    one, two, _ = cluster.nodes
    two.kill()
    wait_until(lambda: partition(cluster, "risky").isr == [1], "an ISR of one")
    one.kill()
    two.start()
    wait_until(lambda: partition(cluster, "risky").leader == -1, "no leader")
    assert tools.elect("unclean", "risky", 0) == \
        ["Successfully completed leader election (UNCLEAN) for partitions risky-0"]
    wait_until(lambda: partition(cluster, "risky").leader == 2, "an unclean leader")
    counted = sum(metric(node, "kafka_controller_controllerstats_uncleanleaderelections_total") for node in cluster.nodes[1:])
    assert counted == 1, counted
    logged = [node for node in cluster.nodes[1:] if "unclean leader election" in node.log.read_text(errors="replace")]
    assert len(logged) == 1
    one.start()
    wait_until(lambda: len(partition(cluster, "risky").isr) == 2, "all in sync again")


def test_every_record_is_there_once_and_in_order(scene):
    scene.producer.end()
    wait_for_records(lambda: scene.consumer.newest() >= scene.producer.sent - 1, "the consumer comes to the end")
    scene.consumer.end()
    check_records(scene.cluster, scene.producer, scene.consumer)
    for node in scene.cluster.nodes:
        node.stop()


@pytest.mark.long
@pytest.mark.kafka(**SETTINGS)
def test_the_tools_print_the_same_against_kafka(kafka):
    with scenario(kafka) as scene:
        for step in (test_proposals, test_leader_moves_off, test_coordinator_moves, test_throttled, test_cancelled, test_preferred,
                     test_every_record_is_there_once_and_in_order):
            step(scene)
