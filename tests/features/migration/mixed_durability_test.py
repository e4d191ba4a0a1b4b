#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Two Kafka brokers under a Cairn controller. Kafka acknowledges records before it flushes them, so a broker that
returns from an unclean stop with a shorter log must not be elected while the other replica has every record."""
import pathlib
import sys
import time

from cairn_process import CAIRN, Cairn, run
from waiting import wait_until
from checks import run_checks
from kafka_process import Kafka
from needs import need_jars
from protection import running
from wire import Client, record_batch

VALUES = [b"%04d" % number for number in range(1000)]
NO_LEADER = -1


def kafka_broker(folder, node_id, controller):
    directory = folder / f"kafka-{node_id}"
    (directory / "data").mkdir(parents=True)
    broker = Kafka(directory, node_id=node_id, process_roles="broker")
    broker.settings |= {"listeners": f"PLAINTEXT://{broker.bootstrap}",
                        "controller.quorum.voters": controller.settings["controller.quorum.voters"]}
    meta = (controller.directory / "data/meta.properties").read_text().splitlines()
    cluster_id = next(line for line in meta if line.startswith("cluster.id="))
    (directory / "data/meta.properties").write_text(f"version=1\nnode.id={node_id}\n{cluster_id}\n")
    return broker


def state(broker):
    """(leader, ISR) as this broker knows them."""
    leader, isr = Client(broker.bootstrap, 60).partitions("pair")[0]
    return leader, sorted(isr)


def lose_the_leaders_tail(leader, follower):
    for broker in (leader, follower):
        broker.start()
    run(CAIRN, "-b", leader.bootstrap, "topic", "create", "pair", "--assign", "2,3", "--config", "min.insync.replicas=2")
    client = Client(leader.bootstrap, 60)
    wait_until(lambda: client.latest_offset("pair") == 0, 60, "the first election")
    for first in range(0, len(VALUES), 10):
        assert client.produce("pair", 0, record_batch(VALUES[first:first + 10])) == (0, first)
    follower.stop()
    wait_until(lambda: state(leader) == (2, [2]), 60, "the follower's removal from the ISR")
    leader.process.kill()
    leader.stop()
    with open(next((leader.directory / "data/pair-0").glob("*.log")), "r+b") as segment:
        segment.truncate(segment.seek(0, 2) // 2)

    leader.start()
    time.sleep(3)  # time for an election that must not happen
    alone = state(leader)
    follower.start()
    wait_until(lambda: state(follower)[1] == [2, 3], 60, "a full ISR")
    elected = leader if state(follower)[0] == 2 else follower
    values = [value for _, value in Client(elected.bootstrap, 60).read_all("pair")]
    print(f"leader and ISR with the truncated replica alone: {alone}; {len(values)} of {len(VALUES)} records remain")
    assert values == VALUES and alone[0] == NO_LEADER


def a_kafka_broker_that_lost_its_tail_is_not_elected(folder):
    controller = Cairn(folder / "controller", process_roles="controller")
    controller.settings["listeners"] = f"CONTROLLER://127.0.0.1:{controller.controller_port}"
    with running(controller):
        brokers = [kafka_broker(folder, node_id, controller) for node_id in (2, 3)]
        try:
            lose_the_leaders_tail(*brokers)
        finally:
            for broker in brokers:
                broker.stop()


if __name__ == "__main__":
    need_long_tests()
    need_jars()
    run_checks(a_kafka_broker_that_lost_its_tail_is_not_elected)
