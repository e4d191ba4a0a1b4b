# SPDX-License-Identifier: Apache-2.0
"""Clients do not notice a move or a planned change of leader: no write is rejected or lost, and no deleted key returns."""
import contextlib
import time

import pytest

from audited_clients import audited_producer, await_writes
from resizing import CONTROLLED, await_copies, await_rest, loads, new_node, set_rate
from steady_clients import LIBRDKAFKA, SteadyConsumer
from waiting import WAIT_SECONDS, poll, wait_for_records, wait_until
from wire import Client

pytestmark = pytest.mark.seconds(60)
PARTITIONS = 6
# Followers stay up to 300 ms behind, as on a busy machine.
LAGGING = {"replica_fetch_min_bytes": 1_000_000, "replica_fetch_wait_max_ms": 300}
COMPACTED = ("cleanup.policy=compact", "segment.ms=100", "delete.retention.ms=100", "min.cleanable.dirty.ratio=0.01")


@pytest.mark.cluster(size=1, min_insync_replicas=2, **CONTROLLED)
def test_no_write_is_rejected_while_one_node_grows_to_three(cluster, cli, library):
    cli("topic", "create", "t", "--partitions", PARTITIONS)
    cli("perf", "produce", "t", "--records", 24_000, "--size", 1000, "--partitioner", "round-robin")
    set_rate(cli, 20_000)
    with audited_producer(library, cluster, PARTITIONS) as producer:
        for _ in range(2):
            new_node(cluster).start()
        await_copies(cli)
        await_writes(producer, 10)
        assert cli.json("cluster", "balance")["in_progress"]
        assert cli.json("cluster", "info")["under_replicated"] == 0
        cli("cluster", "health")
        set_rate(cli, 100_000_000)
        await_rest(cli, lambda report: all(loads(report).values()) and len(report["brokers"]) == 3)
    assert "NOT_ENOUGH_REPLICAS" not in cluster.nodes[0].log.read_text()


@pytest.mark.cluster(size=3, **LAGGING, **CONTROLLED)
def test_no_record_with_acks_1_is_lost_when_leaders_move(cluster, cli, library, monkeypatch):
    monkeypatch.setenv("STEADY_PROPERTIES", "acks=1\nenable.idempotence=false")
    cli("topic", "create", "t", "--partitions", PARTITIONS, "--replicas", 3)
    with audited_producer(library, cluster, PARTITIONS):
        new_node(cluster).start()
        await_rest(cli, lambda report: loads(report).get(4))
        client = Client(cluster.nodes[0].bootstrap)
        for replicas in ("1,2,3", "3,2,1", "2", "4"):
            cli("cluster", "reassign", "--topic", "t", "--partition", 0, "--replicas", replicas, "--wait")
            cli("cluster", "elect", "preferred", "--topic", "t")
            wait_until(lambda: client.partitions("t")[0][0] == int(replicas[0]), f"the first of {replicas} as the leader")


def with_each_mover(test):
    """A replica that the throttle holds back would stay in the ISR for longer than any wait."""
    cluster = pytest.mark.cluster(size=3, min_insync_replicas=2, replica_lag_time_max_ms=10 * WAIT_SECONDS * 1000, **CONTROLLED)
    return pytest.mark.parametrize("mover", ["balancer", "operator"])(cluster(test))


def fill_for_one_fetch(cli):
    """One fetch copies a whole partition, and exhausts the rate for 200 s. An operator's throttle also counts what the ISR
    fetches, so the rate must exceed the producer's 3 kB/s."""
    cli("topic", "create", "t", *(2 * ["--assign", "1,2"]))
    cli("perf", "produce", "t", "--records", 2 * 900, "--size", 1000, "--partitioner", "round-robin")
    set_rate(cli, 4500)


def move_to_broker_3(cli, mover):
    if mover == "balancer":
        cli("config", "set", "broker", "default", "cairn.balancer.drain=2")
    else:
        cli("cluster", "reassign", "--topic", "t", "--brokers", "1,3", "--throttle", 4500)


def has_a_synced_copy(cluster):
    with contextlib.closing(Client(cluster.nodes[0].bootstrap)) as client:
        return any(3 in isr for _, isr in client.partitions("t").values())


@with_each_mover
def test_a_throttled_replica_that_has_caught_up_delays_no_write(cluster, cli, mover):
    """While writes arrive, the replica joins the ISR only if its second fetch follows within a second. No write waits either way."""
    fill_for_one_fetch(cli)
    with audited_producer(LIBRDKAFKA, cluster, 2) as producer:
        move_to_broker_3(cli, mover)
        wait_until(lambda: any(log.stat().st_size > 900_000 for log in cluster.nodes[2].directory.glob("data/t-*/*.log")), "the first copy")
        poll(lambda: has_a_synced_copy(cluster), 5)
        await_writes(producer, 10)


@with_each_mover
def test_a_throttled_replica_joins_the_isr_of_an_idle_partition_and_delays_no_later_write(cluster, cli, mover):
    fill_for_one_fetch(cli)
    move_to_broker_3(cli, mover)
    wait_until(lambda: has_a_synced_copy(cluster), "the first copy")
    with audited_producer(LIBRDKAFKA, cluster, 2) as producer:
        await_writes(producer, 10)


def roll_and_compact(cli):
    """Gives the cleaners several rounds: one gives a tombstone its deadline, and a later one removes it."""
    for _ in range(6):
        cli("produce", "t", "--key", "other", stdin="value\n")
        time.sleep(0.3)


def values_of(cli, key):
    return [line for line in cli("consume", "t", "--exit", "-f", "%k %s\\n").splitlines() if line.startswith(key)]


@pytest.mark.cluster(size=3, log_cleaner_backoff_ms=100, log_initial_task_delay_ms=100, **CONTROLLED)
def test_a_deleted_key_does_not_return_with_a_replica_that_was_away(cluster, cli, library):
    cli("topic", "create", "t", "--assign", "1,2,3", *(word for one in COMPACTED for word in ("-c", one)))
    cli("produce", "t", "--key", "gone", stdin="old\n")
    cluster.nodes[2].stop()
    cli("produce", "t", "--key", "gone", "--null", stdin="\n")
    wait_for_records(lambda: roll_and_compact(cli) or "gone old" not in values_of(cli, "gone"), "the removal of the old value")
    roll_and_compact(cli)
    assert len(values_of(cli, "gone")) == 1 and "gone old" not in values_of(cli, "gone")
    cluster.nodes[2].start()
    cli("cluster", "health", "--wait", WAIT_SECONDS)
    cli("cluster", "reassign", "--topic", "t", "--partition", 0, "--replicas", "3,1,2", "--wait")
    cli("cluster", "elect", "preferred", "--topic", "t")
    wait_for_records(lambda: roll_and_compact(cli) or not values_of(cli, "gone"), "the removal of the key")
    cli("produce", "t", "--key", "other", stdin="last\n")
    with SteadyConsumer(library, cluster.bootstrap, "t", 1) as consumer:
        wait_for_records(lambda: "last" in consumer.values().values(), "the end of the log")
    assert set(consumer.values().values()) <= {"value", "last"}
