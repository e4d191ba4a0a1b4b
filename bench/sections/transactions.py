# SPDX-License-Identifier: Apache-2.0
"""Transactions, written to both servers by the producer of Cairn's client library."""

import contextlib
import itertools
import signal
import time

import driver
import protocol
from protocol import Client, until
from rows import Context, Metric, Row, Run, Sample, Section, Setup, Workload
from sections.failover import await_in_sync, name_coordinated_by
from servers import Kafka, Server

LATENCY = [Metric("p50_us", "p50 of a transaction, ms", 0.001), Metric("commit_p50_us", "p50 of its commit, ms", 0.001),
           Metric("plain_p50_us", "p50 without a transaction, ms", 0.001)]


def transactions(arguments: str) -> Workload:
    def workload(context: Context, server: Server) -> contextlib.AbstractContextManager[Run]:
        if isinstance(server, Kafka) and not context.quick:  # one producer commits too rarely to warm the JVM up
            with driver.temporary_topic(server) as topic:
                driver.drive(server, f"transactions --topic {topic} --record-bytes 100 --connections 50 --seconds 0.5 --warm-up 3")
        return driver.on_new_topic(f"transactions --record-bytes 100 {arguments}", 1.5)(context, server)
    return workload


def is_transactional(server: Server, node: int, topic: str) -> bool:
    """Whether the partition's last batch belongs to a transaction. cairn_bench writes without transactions first."""
    client = Client(server.address(node))
    _, _, batch = client.fetch(topic, 0, max(0, (client.latest_offset(topic) or 0) - 1))
    attributes, transactional = 22, 0x10  # position of the low byte, and the flag
    return len(batch) > attributes and bool(batch[attributes] & transactional)


def kill_coordinator(_: Context, server: Server) -> contextlib.nullcontext[Run]:
    victims = itertools.cycle(server.nodes)

    def run() -> Sample:
        victim = next(victims)
        leader, follower = (node for node in server.nodes if node != victim)
        topic = name_coordinated_by(server, victim, protocol.TRANSACTIONAL_ID, "-0")  # cairn_bench uses the id TOPIC-0
        process = driver.start(server, f"transactions --topic {topic} --partitions 1 --record-bytes 100 --seconds 3 --warm-up 0 "
                                       f"--bootstrap {server.address(leader)} --replicas {leader} {victim} {follower}")
        try:
            until(lambda: is_transactional(server, leader, topic), "the first transaction")
            time.sleep(0.5)
            if process.poll() is not None:
                raise RuntimeError("cairn_bench ended before the coordinator was killed")
            server.stop(victim, how=signal.SIGKILL)
        finally:
            sample = driver.finish(process)
        server.start(victim)
        await_in_sync(server, leader, topic)
        return {"longest_pause_ms": sample["longest_pause_ms"]}
    return contextlib.nullcontext(run)


SECTION = Section("transactions", tables={
    "Workload": [
        Row("transaction-one", "One record per transaction, one node", "defaults", Setup.ONE_NODE, transactions("--partitions 1"), LATENCY,
            warm_up_runs=0),
        Row("transaction-three", "One record per transaction, three nodes", "defaults, 3 replicas", Setup.THREE_NODES,
            transactions("--partitions 1"), LATENCY, warm_up_runs=0),
        Row("transaction-100ms", "One producer, a commit every 100 ms, 6 partitions, one node", "defaults", Setup.ONE_NODE,
            transactions("--partitions 6 --transaction-ms 100"),
            [Metric("records_per_s", "records/s"), Metric("plain_records_per_s", "records/s without transactions")], warm_up_runs=0),
        Row("transaction-failover", "kill -9 of the transaction coordinator, three nodes", "defaults, 3 replicas", Setup.THREE_NODES,
            kill_coordinator, [Metric("longest_pause_ms", "longest pause between commits, ms")], warm_up_runs=0, restarts=True)],
})
