# SPDX-License-Identifier: Apache-2.0
"""Three real cairnd with empty directories become a cluster with replicated topics. While an idempotent
producer writes with acks=all and a consumer of a group reads, one node after another is killed, stopped
or paused: the leader, the active controller, one that is both, all three; one comes back to much that it
has missed, and all are restarted in turn. Every record that was acknowledged must be read back once and in
order, consumers go on, and the longest pause between two acknowledgements is printed for each fault: of
librdkafka, which looks for new leaders once a second, and of a client by hand that tries all brokers over
and over. tests/simulation/silence_test.cpp checks how soon a broker is fenced.

The faults share a cluster. Each can run alone; the case after them checks the records of those that ran before it, and
stops the nodes.
"""
import contextlib
import os
import re
import signal
import time

import pytest

from cairn_process import start_all
from log_files import check_with_kafka
from node_metrics import metric
from numbered_clients import GROUP_PARTITIONS, ClientThread, Consumer, Producer, check_records, partition_for, read_all
from replica_placement import STABLE_LEADERS, UNKNOWN, create, partition, partitions, partitions_at
from waiting import eventually, wait_for_records, wait_until
from wire import FIND_COORDINATOR, NOT_LEADER_OR_FOLLOWER, Client, record_batch, string

SIZE = 3
OFFSETS = "__consumer_offsets"
LONG_OUTAGE = 10  # seconds, more than a broker's session: with CAIRN_LONG_TESTS a node stays away that long
ALWAYS_LONG = "pause-leader"  # so that every run has a broker that resumes after its session has expired
MISSED_MB = 200
REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS, NOT_ENOUGH_REPLICAS_AFTER_APPEND = 7, 19, 20
RETRIABLE = (NOT_LEADER_OR_FOLLOWER, REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS, NOT_ENOUGH_REPLICAS_AFTER_APPEND)

pytestmark = [pytest.mark.cluster(size=SIZE, shared=True, offsets_topic_num_partitions=GROUP_PARTITIONS), pytest.mark.seconds(50)]


class Probe(ClientThread):
    """One record after another with acks=all, to whichever broker takes it."""

    def __init__(self, nodes, topic):
        super().__init__()
        self.nodes, self.topic = nodes, topic
        self.acknowledged = {}  # value -> offset
        self.instants = []

    def run(self):
        client, at, number, seconds = None, 0, 0, 0.5
        while not self.ending:
            value = b"%d" % number
            try:
                client = client or Client(self.nodes[at].bootstrap, seconds)
                code, offset = client.produce(self.topic, 0, record_batch([value]))
            except TimeoutError:  # the broker is paused, or the machine needs more time
                code, seconds = -1, seconds + 0.25
            except OSError:
                code = -1
            if code == 0:
                self.acknowledged[value] = offset
                self.instants.append(time.monotonic())
                number += 1
            else:
                if client:
                    client.close()
                client, at = None, (at + 1) % SIZE
            time.sleep(0.005)


def longest_pause(instants, since, until):
    marks = [since] + sorted(at for at in instants if since <= at <= until) + [until]
    return max(after - before for before, after in zip(marks, marks[1:]))


def create_led_by(cluster, topic, leader):
    """One partition, led by `leader` at first."""
    first = cluster.id_of(leader)
    create(cluster, topic, [[first] + [id_ for id_ in range(1, SIZE + 1) if id_ != first]])


def wait_for_full_isr(cluster, topic):
    began = time.monotonic()
    wait_until(lambda: len(partition(cluster, topic).isr) == SIZE, f"a full ISR of {topic}")
    return time.monotonic() - began


def group_of(cluster, victim, name):
    """A group that the victim coordinates, if it leads any partition of the offsets topic."""
    with contextlib.closing(Client(victim.bootstrap)) as client:
        client.call(FIND_COORDINATOR, 0, string(name))  # creates the topic

    def in_sync():
        found = partitions(cluster, OFFSETS)
        return len(found) == GROUP_PARTITIONS and all(len(one.isr) == SIZE and one.leader >= 0 for one in found.values()) and found
    found = wait_until(in_sync, f"all replicas of {OFFSETS} in sync")
    groups = (f"{name}-{number}" for number in range(100))
    return next((group for group in groups if found[partition_for(group)].leader == cluster.id_of(victim)), name)


# ---- faults: each strikes and returns what brings the victims back ----

def kill(*victims):
    for victim in victims:
        victim.kill()
    return lambda: start_all(list(victims))


def terminate(victim):
    victim.stop()
    return lambda: start_all([victim])


def pause(victim):
    """All its connections stay open."""
    victim.process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, victim.process.pid, os.WSTOPPED)
    return lambda: victim.process.send_signal(signal.SIGCONT)


def of_replicas(nodes, name):
    return [metric(node, f"kafka_server_replicamanager_{name}") for node in nodes]


def roll(cluster):
    """A restart of all, as for a new version: each is in sync again before the next one stops."""
    for node in cluster.nodes:
        terminate(node)()
        wait_until(lambda: of_replicas(cluster.nodes, "underreplicatedpartitions") == [0] * SIZE, "all in sync")
    return lambda: None


def produce_at_leader(cluster, topic, batch):
    """Whether the current leader acknowledged the batch. A stall of one second fences a broker and moves its leadership."""
    leader = partition(cluster, topic).leader
    if leader in (None, -1):
        return False
    with contextlib.closing(Client(cluster.nodes[leader - 1].bootstrap)) as client:
        code, _ = client.produce(topic, 0, batch)
    assert code == 0 or code in RETRIABLE, code
    return code == 0


def fall_behind(cluster, victim, leader):
    """What it has missed it fetches while all others go on, and none of them leaves an ISR for it."""
    def shrinks():
        return of_replicas([node for node in cluster.nodes if node is not victim], "isrshrinks_total")
    before = shrinks()
    create_led_by(cluster, "missed", leader)
    victim.kill()
    batch = record_batch([b"x" * 1000000])
    for _ in range(MISSED_MB):
        wait_for_records(lambda: produce_at_leader(cluster, "missed", batch), "an acknowledgement without the victim")
    start_all([victim])
    print(f"{MISSED_MB} MB fetched in {wait_for_full_isr(cluster, 'missed'):.1f} s", flush=True)
    assert shrinks() == before, "a replica that was in sync fell out while another one caught up"
    return lambda: None


def other_than(cluster, *nodes):
    return next(node for node in cluster.nodes if node not in nodes)


# name -> which node leads, the fault, which node is struck
def choose(cluster, name):
    active = cluster.active()
    other = other_than(cluster, active)
    third = other_than(cluster, active, other)
    return {
        "kill-leader": (other, lambda: kill(other), other),
        "kill-controller": (other, lambda: kill(active), active),
        "kill-both": (active, lambda: kill(active), active),
        "term-leader": (other, lambda: terminate(other), other),
        "term-both": (active, lambda: terminate(active), active),
        "pause-leader": (other, lambda: pause(other), other),
        "pause-both": (active, lambda: pause(active), active),
        "fall-behind": (other, lambda: fall_behind(cluster, third, other), third),
        "roll": (other, lambda: roll(cluster), other),
        "kill-all": (other, lambda: kill(*cluster.nodes), other),
    }[name]


FAULTS = ["kill-leader", "kill-controller", "kill-both", "term-leader", "term-both", "pause-leader", "pause-both",
          "fall-behind", "roll", "kill-all"]


def wait_for_acknowledgements(probe, producer=None):
    """Of records that are sent from now on."""
    probed = len(probe.instants)
    wait_for_records(lambda: len(probe.instants) > probed + 20, "acknowledgements for the client by hand")
    if producer:
        sent = producer.sent
        wait_for_records(lambda: producer.newest() > sent + 20, "acknowledgements for librdkafka")


def fencings(cluster, victim):
    """The reasons that the other nodes have logged for fencing it."""
    return [reason for node in cluster.nodes if node is not victim
            for reason in re.findall(rf"fencing broker\.id={cluster.id_of(victim)}: (.*)", node.log.read_text(errors="replace"))]


def wait_for_failover(cluster, victim, topic):
    """Sends no request to the victim, which may be paused."""
    def is_excluded(node):
        found = partitions_at(node, topic).get(0, UNKNOWN)
        return found.isr and found.leader > 0 and cluster.id_of(victim) not in (found.leader, *found.isr)
    wait_until(lambda: all(is_excluded(node) for node in cluster.nodes if node is not victim), f"a failover of {topic}")


def strike(cluster, name):
    """Returns the clients, which have ended."""
    leader, fault, victim = choose(cluster, name)
    topic = f"fault-{name}"
    create_led_by(cluster, topic, leader)
    group = group_of(cluster, victim, name)
    create_led_by(cluster, f"probe-{name}", leader)
    with (Producer(cluster.nodes, topic) as producer, Consumer(cluster.nodes, topic, group) as consumer,
          Probe(cluster.nodes, f"probe-{name}") as probe):
        wait_for_records(lambda: consumer.newest() > 100 and probe.instants, "the first records")
        began = time.monotonic()
        bring_back = fault()
        struck = time.monotonic()
        try:
            if name.startswith("pause"):
                wait_for_failover(cluster, victim, topic)
                wait_for_acknowledgements(probe)  # librdkafka waits for the paused leader until its request times out
            elif name != "kill-all":
                wait_for_acknowledgements(probe, producer)
            if name == ALWAYS_LONG or os.environ.get("CAIRN_LONG_TESTS"):
                time.sleep(max(0, struck + LONG_OUTAGE - time.monotonic()))
        finally:
            bring_back()
        wait_for_acknowledgements(probe, producer)
        settled = time.monotonic()
        back = wait_for_full_isr(cluster, topic)
        after = producer.sent
        wait_for_records(lambda: consumer.newest() >= after, f"the consumer goes on after {name}")
        probe.end()
        producer.end()
        wait_for_records(lambda: consumer.newest() >= producer.sent - 1, "the consumer comes to the end")
        consumer.end()
    acks = longest_pause([at for _, _, at in producer.acknowledged], began, settled)
    reads = longest_pause([at for _, at in consumer.read], began, settled)
    quick = longest_pause(probe.instants, began, settled)
    print(f"{name}: longest pause of acknowledgements {quick * 1000:.0f} ms by hand, {acks * 1000:.0f} ms with librdkafka, "
          f"of a group's consumer {reads * 1000:.0f} ms; all in sync {back:.1f} s after the start; "
          f"{len(producer.acknowledged) + len(probe.acknowledged)} records", flush=True)
    return producer, consumer, probe


def compare_replicas(cluster, topic):
    """As Kafka's replica-verification asks: any replica answers it, where a consumer is sent to the leader."""
    answers = []
    for node in cluster.nodes:
        client = Client(node.bootstrap)
        answers.append(client.fetch(topic, 0, 0, replica=-2))
        code = client.fetch(topic, 0, 0)[0]
        assert code == (0 if partition(cluster, topic).leader == cluster.id_of(node) else NOT_LEADER_OR_FOLLOWER), (topic, code)
        client.close()
    assert {code for code, _, _ in answers} == {0} and len({records for _, _, records in answers}) == 1, \
        f"{topic}: {[(code, end, len(records)) for code, end, records in answers]}"


def judge(cluster, producer, consumer, probe):
    kept = dict(read_all(cluster, probe.topic, probe.acknowledged.values()))
    lost = [(value, offset) for value, offset in probe.acknowledged.items() if kept.get(offset, -1) != int(value)]
    assert not lost, f"{probe.topic}: acknowledged, and lost or elsewhere: {lost[:5]}"
    check_records(cluster, producer, consumer)
    eventually(lambda: compare_replicas(cluster, producer.topic))  # followers learn the high watermark later


@pytest.fixture(scope="module")
def runs():
    """The clients of each fault so far."""
    return []


@pytest.mark.parametrize("name", FAULTS)
def test_fault(cluster, runs, name):
    clients = strike(cluster, name)
    judge(cluster, *clients)
    runs.append(clients)


def test_records_survive_later_faults_and_the_files_are_sound(cluster, runs):
    for clients in runs:
        judge(cluster, *clients)
    for node in cluster.nodes:
        node.stop()
    check_with_kafka(*(node.directory / "data" for node in cluster.nodes))


@pytest.mark.promise
@pytest.mark.cluster(shared=False, **STABLE_LEADERS)
@pytest.mark.parametrize("name", ["kill-leader", "kill-both", "pause-leader", "pause-both"])
def test_a_failover_does_not_wait_for_the_session_timeout(cluster, name):
    """The session is long, so that it does not expire first on a slow machine."""
    leader, fault, victim = choose(cluster, name)
    create_led_by(cluster, "t", leader)
    wait_for_full_isr(cluster, "t")
    fault()
    wait_for_failover(cluster, victim, "t")
    reasons = wait_until(lambda: fencings(cluster, victim), "a log line about the fencing")
    assert not any("broker.session.timeout.ms" in reason for reason in reasons), reasons
