# SPDX-License-Identifier: Apache-2.0
"""Two Kafka brokers under a Cairn controller. Kafka acknowledges records before it flushes them, so a broker that
returns from an unclean stop with a shorter log must not be elected while the other replica has every record."""
import re
import socket
import struct
import time
import uuid

import pytest

from cairn_process import Cairn, free_port
from command_line import Cli
from fault_shim import SHIM, FaultyDisk, preloaded
from kafka_process import Kafka
from needs import need_jars
from node_metrics import metric, metrics
from protection import running
from share_streams_wire import decode, encode
from waiting import WAIT_SECONDS, wait_until
from wire import BROKER_HEARTBEAT, BROKER_REGISTRATION, CREATE_TOPICS, Client, array, record_batch, string

DUPLICATE_BROKER_REGISTRATION = 101
KAFKAS_FEATURES = [("metadata.version", 7, 99), ("kraft.version", 0, 1), ("eligible.leader.replicas.version", 0, 1),
                   ("transaction.version", 0, 2), ("group.version", 0, 1), ("share.version", 0, 2), ("streams.version", 0, 1)]
VALUES = [b"%04d" % number for number in range(1000)]
NO_LEADER = -1


def cluster_id(node):
    return re.search(r"^cluster.id=(.*)", (node.directory / "data/meta.properties").read_text(), re.M)[1]


class SimulatedKafka:
    """Registers and sends heartbeats as a Kafka broker does. It has no log, and serves no requests."""

    def __init__(self, node_id, controller):
        self.id, self.controller, self.port, self.directory_id, self.epoch = node_id, controller, free_port(), uuid.uuid4().bytes, -1
        self.client = self.listener = None

    def call(self, key, version, request, values, response):
        return decode(("i", *response), self.client.call(key, version, encode(request, values)))[1:]

    def start(self, after_clean_stop=False):
        self.listener = socket.create_server(("127.0.0.1", self.port))  # the controller fences a broker whose port is closed
        self.client = Client(f"127.0.0.1:{self.controller.controller_port}")
        layout = ("i", "s", "u", [("s", "s", "H", "h")], [("s", "h", "h")], "s", "b", ["u"], "q")
        values = (self.id, cluster_id(self.controller), uuid.uuid4().bytes, [("PLAINTEXT", "127.0.0.1", self.port, 0)], KAFKAS_FEATURES,
                  None, 0, [self.directory_id], self.epoch if after_clean_stop else -1)

        def register():
            error, self.epoch = self.call(BROKER_REGISTRATION, 4, layout, values, ("h", "q"))
            assert error in (0, DUPLICATE_BROKER_REGISTRATION), error
            return error == 0
        wait_until(register, f"the registration of broker {self.id}")
        assert not self.heartbeat()

    def heartbeat(self, want_fence=False):
        """Whether the broker is fenced."""
        values = (self.id, self.epoch, self.epoch, want_fence, 0)
        error, _, is_fenced, _ = self.call(BROKER_HEARTBEAT, 1, ("i", "q", "q", "b", "b"), values, ("h", "b", "b", "b"))
        assert error == 0, error
        return is_fenced

    def stop(self):
        assert self.heartbeat(want_fence=True)
        self.client.close()
        self.listener.close()


def kafka_broker(folder, node_id, controller):
    directory = folder / f"kafka-{node_id}"
    (directory / "data").mkdir(parents=True)
    broker = Kafka(directory, node_id=node_id, process_roles="broker")
    broker.settings |= {"listeners": f"PLAINTEXT://{broker.bootstrap}",
                        "controller.quorum.voters": controller.settings["controller.quorum.voters"]}
    (directory / "data/meta.properties").write_text(f"version=1\nnode.id={node_id}\ncluster.id={cluster_id(controller)}\n")
    return broker


def state(broker):
    """(leader, ISR) as this broker knows them."""
    leader, isr = Client(broker.bootstrap).partitions("pair")[0]
    return leader, sorted(isr)


def create_pair(node, configs):
    """With a raw request, because `cairn` may send its requests to any broker."""
    replicas = array([struct.pack(">i", 0) + array([struct.pack(">i", 2), struct.pack(">i", 3)])])
    pairs = array([string(key) + string(value) for key, value in {"min.insync.replicas": "2", **configs}.items()])
    topic = string("pair") + struct.pack(">ih", -1, -1) + replicas + pairs
    response = Client(node.bootstrap).call(CREATE_TOPICS, 2, array([topic]) + struct.pack(">ib", WAIT_SECONDS * 1000, 0))
    response.take(8), response.string()
    assert response.number("h") == 0, response.string()


def lose_the_leaders_tail(leader, follower):
    for broker in (leader, follower):
        broker.start()
    Cli(leader.bootstrap)("topic", "create", "pair", "--assign", "2,3", "--config", "min.insync.replicas=2")
    client = Client(leader.bootstrap)
    wait_until(lambda: client.latest_offset("pair") == 0, "the first election")
    for first in range(0, len(VALUES), 10):
        assert client.produce("pair", 0, record_batch(VALUES[first:first + 10])) == (0, first)
    follower.stop()
    wait_until(lambda: state(leader) == (2, [2]), "the follower's removal from the ISR")
    leader.kill()
    with open(next((leader.directory / "data/pair-0").glob("*.log")), "r+b") as segment:
        segment.truncate(segment.seek(0, 2) // 2)

    leader.start()
    time.sleep(3)  # time for an election that must not happen
    alone = state(leader)
    follower.start()
    wait_until(lambda: state(follower)[1] == [2, 3], "a full ISR")
    elected = leader if state(follower)[0] == 2 else follower
    values = [value for _, value in Client(elected.bootstrap).read_all("pair")]
    print(f"leader and ISR with the truncated replica alone: {alone}; {len(values)} of {len(VALUES)} records remain")
    assert values == VALUES and alone[0] == NO_LEADER


@pytest.mark.cluster(broker_session_timeout_ms=600_000)
@pytest.mark.parametrize("configs", [{}, {"flush.messages": "1"}], ids=["default", "flush.messages=1"])
@pytest.mark.parametrize(("is_clean", "elected"), [(False, 3), (True, 2)], ids=["unclean", "clean"])
def test_the_last_kafka_replica_is_elected_only_after_a_clean_stop(node, configs, is_clean, elected):
    """The controller relies on flush.messages=1 only for Cairn's brokers."""
    leader, follower = SimulatedKafka(2, node), SimulatedKafka(3, node)
    leader.start(), follower.start()
    create_pair(node, configs)
    wait_until(lambda: state(node) == (2, [2, 3]), "the first election")
    follower.stop()
    wait_until(lambda: state(node) == (2, [2]), "the follower's removal from the ISR")
    leader.stop()
    wait_until(lambda: state(node)[0] == NO_LEADER, "the loss of the leader")

    leader.start(after_clean_stop=is_clean)
    follower.start(after_clean_stop=True)
    wait_until(lambda: state(node)[0] != NO_LEADER, "an election")
    assert state(node) == (elected, [elected])


@pytest.mark.long
@pytest.mark.seconds(60)
def test_a_kafka_broker_that_lost_its_tail_is_not_elected(folder):
    need_jars()
    controller = Cairn(folder / "controller", process_roles="controller")
    controller.settings["listeners"] = f"CONTROLLER://127.0.0.1:{controller.controller_port}"
    with running(controller):
        brokers = [kafka_broker(folder, node_id, controller) for node_id in (2, 3)]
        try:
            lose_the_leaders_tail(*brokers)
        finally:
            for broker in brokers:
                broker.kill()


@pytest.mark.with_clients
@pytest.mark.staged
@pytest.mark.cluster(start=False)
def test_cairn_on_a_slow_volume_follows_and_leads_kafka(node, folder):
    """Kafka would take the fetch offset of an early fetch for durable, so it must get none."""
    need_jars()
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    disk = FaultyDisk(SHIM, node.directory)
    node.start(environment=preloaded(disk))
    kafka = kafka_broker(folder, 2, node)
    try:
        kafka.start()
        disk.set(sync_delay_us=20_000)
        for topic, leader, replicas in (("led", node, "1,2"), ("followed", kafka, "2,1")):
            Cli(node.bootstrap, "--timeout", WAIT_SECONDS)("topic", "create", topic, "--assign", replicas, "-c", "min.insync.replicas=2")
            client = Client(leader.bootstrap)
            wait_until(lambda: client.latest_offset(topic) == 0, "the first election")
            for offset, value in enumerate(VALUES[:150]):
                began = time.monotonic()
                assert client.produce(topic, 0, record_batch([value])) == (0, offset)
                assert time.monotonic() - began >= 0.02, "the acknowledgement did not wait for Cairn's flush"
        assert max(metrics(node)["cairn_journal_write_depth"].values()) > 1
        assert metric(node, "cairn_follower_flush_reports_total") == 0
    finally:
        kafka.kill()
