# SPDX-License-Identifier: Apache-2.0
"""Runs transactions on Cairn and on Kafka in turn (A B B A) and writes docs/BENCHMARKS_TRANSACTIONS.md.

The producers are those of Cairn's client library, on both servers. What a transaction costs is compared with
the same records without one, written just before."""

import argparse
import signal
import statistics
import subprocess
import sys
import tempfile
import time

from clusters import CairnNodes, Client, KafkaNodes, Nodes, elect_preferred, string, until
from rows import LAZY, Row
from run import DRIVER, Bench, arguments, figure, head, table_line, work_table
from servers import Cairn, Kafka, end, remove
from wire import FIND_COORDINATOR

SECONDS = 6  # without transactions, and again with them
REPLICAS = ["--replicas", "1", "--replicas", "2", "--replicas", "3", "--config", "min.insync.replicas=2"]
TRANSACTIONAL_ID = 1  # of FindCoordinator


NOTE = ["Kafka refuses a producer's next transaction while the markers of the one before are being written. Clients,",
        "Kafka's own and this one, then wait 20 ms before they ask again.", ""]


def small(what: str, *more: str) -> Row:
    return Row(what, ["transactions", "--seconds", str(SECONDS), "--record-bytes", "100", *LAZY, *more],
               "p50_us", "µs", 5, bound="5x; 2x a plain write",
               also=[("commit_p50_us", "of them to commit"), ("plain_p50_us", "for a plain write"), ("p999_us", "p99.9")])


ONE, TEN = ["--partitions", "1"], ["--partitions", "10", "--records", "10"]
ROWS = [small("one record", *ONE), small("ten records in ten partitions", *TEN),
        Row("one producer, transactions of 100 ms",
            ["transactions", "--seconds", str(SECONDS), "--record-bytes", "100", "--partitions", "6", "--transaction-ms", "100",
             *LAZY],
            "of_plain_rate", "of the records a second without", 1, more_is_better=True, bound="0.9 of without",
            also=[("records_per_s", "records/s")]),
        Row("200 producers, transactions of 10 records in 10 partitions",
            ["transactions", "--seconds", str(SECONDS), "--record-bytes", "100", "--connections", "200", *TEN, *LAZY],
            "transactions_per_s", "a second", 5, more_is_better=True, also=[("server_us_per_transaction", "µs CPU each")])]
OF_THREE = [small("one record", *ONE, *REPLICAS), small("ten records in ten partitions", *TEN, *REPLICAS)]


def tables(bench: Bench, rows: list[Row], what: str) -> list[str]:
    """Kafka runs the last row for a while first: a JVM compiles what it has run often."""
    for server in bench.servers:
        if server.label == "kafka":
            for _ in range(1 if bench.options.quick else 4):
                bench.half(rows[-1], server)
    lines = []
    for row in rows:
        lines.append(table_line(row, bench.measure(row)))
        print(lines[-1], file=sys.stderr)
    return work_table(what, lines)


def coordinated_by(nodes: Nodes, witness: str, victim: int, run: int) -> str:
    """A topic whose first producer, by the name that cairn_bench gives it, this node coordinates."""
    def look() -> str | None:
        elect_preferred(witness)
        for number in range(100):
            topic = f"pause-{run}-{number}"
            answer = Client(witness).call(FIND_COORDINATOR, 1, string(f"{topic}-0") + bytes([TRANSACTIONAL_ID]))
            answer.take(4)
            code = answer.number("h")
            answer.string()
            if not code and answer.number("i") == victim:
                return topic
        return None
    return until(look, "a coordinator")


def longest_pause(nodes: Nodes, run: int) -> float:
    """Milliseconds between two transactions of a producer, when its coordinator is killed in the middle."""
    victim = 1 + run % 3
    witness = 1 + victim % 3
    replicas = [word for id_ in (witness, victim, 6 - witness - victim) for word in ("--replicas", str(id_))]
    topic = coordinated_by(nodes, nodes.address(witness), victim, run)
    driver = subprocess.Popen([DRIVER, "transactions", "--seconds", str(SECONDS), *ONE, *replicas, "--topic", topic,
                               "--config", "min.insync.replicas=2", "--bootstrap", nodes.address(witness)],
                              stdout=subprocess.PIPE, text=True)
    time.sleep(1.5 * SECONDS + 2)  # both halves are a second longer
    nodes.stop(victim, how=signal.SIGKILL)
    said, _ = driver.communicate(timeout=120)
    nodes.start(victim)
    nodes.wait()
    return float(said.split('"longest_pause_ms":')[1].split(",")[0])


def pauses(options: argparse.Namespace, servers: list[Nodes]) -> list[str]:
    found: dict[str, list[float]] = {server.label: [] for server in servers}
    for run in range(options.pairs):
        for server in servers:
            found[server.label].append(longest_pause(server, run))
            print("longest pause", server.label, figure(found[server.label][-1]), "ms", file=sys.stderr)
    cells = [f"{figure(min(of))} / **{figure(statistics.median(of))}** / {figure(max(of))} ms" for of in found.values()]
    return ["| Longest pause between two transactions | " + " | ".join(found) + " | goal |", "|---|" + "---|" * (len(found) + 1),
            f"| kill -9 of the producer's coordinator: min / median / max of {options.pairs} | " + " | ".join(cells) + " | 1 s |"]


def of_one_node(options: argparse.Namespace, root: str) -> list[str]:
    servers = [Cairn(root)] + ([Kafka(root, options.with_kafka)] if options.with_kafka else [])
    try:
        bench = Bench(options, root, servers)
        bench.start()
        return tables(bench, ROWS, "one node, replication factor 1")
    finally:
        for server in servers:
            end(server)


def of_three_nodes(options: argparse.Namespace, root: str) -> list[str]:
    servers: list[Nodes] = [CairnNodes(root)] + ([KafkaNodes(root, options.with_kafka)] if options.with_kafka else [])
    try:
        for server in servers:
            server.start()
            server.wait()
        text = tables(Bench(options, root, servers), OF_THREE, "three nodes, replication factor 3, min.insync.replicas 2")
        return [*text, "", *pauses(options, servers)]
    finally:
        for server in servers:
            server.stop(how=signal.SIGKILL)


def main() -> None:
    options = arguments("docs/BENCHMARKS_TRANSACTIONS.md")
    root = tempfile.mkdtemp(prefix="cairn-bench-")
    try:
        text = ["# Benchmarks of transactions", "", *head(options), *NOTE, *of_one_node(options, root), "",
                *of_three_nodes(options, root), ""]
    finally:
        remove(root)
    with open(options.output, "w") as file:
        file.write("\n".join(text))


if __name__ == "__main__":
    main()
