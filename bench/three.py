# SPDX-License-Identifier: Apache-2.0
"""Runs three nodes of Cairn and of Kafka in turn (A B B A) and writes docs/BENCHMARKS_CLUSTER.md.

What three nodes do at replication factor 3 with acks=all: CPU of all three, end to end, the start from
nothing, and the longest pause between acknowledgements, and between commits of a group's member, when the
node that leads the partition and coordinates the group is killed or stopped."""

import signal
import statistics
import sys
import tempfile
import threading
import time

from clusters import (SIZE, CairnNodes, Client, KafkaNodes, commit, controller, coordinator, create_topic, elect_preferred,
                      join_group, partition, record_batch, until)
from rows import FLUSHED, IN_SYNC, LAZY, NEAR_THE_FLOOR, Row
from run import Bench, arguments, figure, head, table_line, work_table
from servers import remove


def bulk(durability, name, size):
    return Row(f"bulk produce, acks=all, CPU of all three; {name}",
               ["produce", "--bytes", size, "--warm-bytes", size, *IN_SYNC, *durability],
               "server_cpu_s_per_gb", "CPU-s/GB", 8, also=[("mb_per_s", "MB/s"), ("server_kib", "KiB of all three")])


def latency(durability, name):
    return Row(f"1,000 msg/s open loop, acks=all; {name}",
               ["latency", "--rate", "1000", "--partitions", "1", "--record-bytes", "100", "--seconds", "10",
                *IN_SYNC, *durability],
               "server_us_per_record", "µs CPU a message", 10, bound=NEAR_THE_FLOOR,
               also=[("p50_us", "µs p50"), ("p99_us", "p99"), ("p999_us", "p99.9 end to end")])


ROWS = [bulk(LAZY, "not flushed", "1000000000"), bulk(FLUSHED, "flushed", "300000000"),
        latency(LAZY, "not flushed"), latency(FLUSHED, "flushed")]

FAULTS = [("kill -9 of the leader", signal.SIGKILL, False), ("kill -9 of leader and active controller", signal.SIGKILL, True),
          ("SIGTERM of the leader", signal.SIGTERM, False), ("SIGTERM of leader and active controller", signal.SIGTERM, True)]


class Probe(threading.Thread):
    """One request after another, to whichever node takes it; `ask` returns its error code."""

    def __init__(self, nodes, ask):
        super().__init__(daemon=True)
        self.nodes, self.ask = nodes, ask
        self.acknowledged, self.ending = [], False

    def run(self):
        client, at = None, 1
        while not self.ending:
            try:
                client = client or Client(self.nodes.address(at), 0.5)
                code = self.ask(client)
            except (OSError, AssertionError):
                code = -1
            if code == 0:
                self.acknowledged.append(time.monotonic())
            else:
                if client:
                    client.close()
                client, at = None, at % SIZE + 1
            time.sleep(0.002)

    def end(self):
        self.ending = True
        self.join(30)

    def longest_gap(self, since):
        """Milliseconds."""
        marks = [at for at in self.acknowledged if at > since - 0.1]
        return 1000 * max(after - before for before, after in zip(marks, marks[1:]))


def acknowledged(nodes, topic, batch):
    leader, _ = partition(nodes.bootstrap, topic)
    return leader > 0 and Client(nodes.address(leader), 1).produce(topic, 0, batch)[0] == 0


def seconds_to_first_ack(nodes, batch):
    """From exec of three empty nodes to the first record acknowledged by all that must."""
    nodes.empty()
    began = time.monotonic()
    nodes.start()
    until(lambda: create_topic(nodes.bootstrap, "first", [1, 2, 3], min_insync_replicas=2) in (0, 36), "a topic")
    until(lambda: acknowledged(nodes, "first", batch), "an acknowledgement")
    return time.monotonic() - began


def group_of(nodes, id_, run):
    """A group that this node coordinates, which after a restart it does once it leads again."""
    def look():
        elect_preferred(nodes.address(id_))
        names = [f"group-{run}-{number}" for number in range(100)]
        return next((name for name in names if coordinator(nodes.address(id_), name) == id_), None)
    return until(look, "a group")


def longest_gaps(nodes, fault, batch, run):
    """Milliseconds between two acknowledgements, and between two commits of a group's only member."""
    _, how, both = fault
    active = until(lambda: controller(nodes.bootstrap), "an active controller")
    victim = active if both else active % SIZE + 1
    others = [id_ for id_ in range(1, SIZE + 1) if id_ != victim]
    topic, witness = f"gap-{run}", nodes.address(others[0])
    until(lambda: create_topic(witness, topic, [victim, *others], min_insync_replicas=2) in (0, 36), "a topic")
    until(lambda: partition(witness, topic) == (victim, SIZE), "all in sync")
    group = group_of(nodes, victim, run)
    member = until(lambda: join_group(nodes.address(victim), group), "a group")
    probes = [Probe(nodes, lambda client: client.produce(topic, 0, batch)[0]),
              Probe(nodes, lambda client: commit(client, group, member, topic))]
    for probe in probes:
        probe.start()
    until(lambda: all(len(probe.acknowledged) > 500 for probe in probes), "acknowledgements")
    began = time.monotonic()
    nodes.stop(victim, how=how)
    until(lambda: all(sum(at > began + 0.5 for at in list(probe.acknowledged)) > 100 for probe in probes),
          "acknowledgements after the fault")
    for probe in probes:
        probe.end()
    nodes.start(victim)
    until(lambda: partition(witness, topic)[1] == SIZE, "all in sync again")
    return [probe.longest_gap(began) for probe in probes]


def fault_table(title, goal_of, found, labels):
    text = [f"| {title} | " + " | ".join(labels) + " | goal |", "|---|" + "---|" * (len(labels) + 1)]
    for name, how, _ in FAULTS:
        cells = []
        for label in labels:
            gaps = found[name][label]
            cells.append(f"{figure(min(gaps))} / **{figure(statistics.median(gaps))}** / {figure(max(gaps))} ms")
        text.append(f"| {name}: min / median / max of {len(gaps)} | " + " | ".join(cells) + f" | {goal_of(how)} |")
    return text


def fault_tables(found, labels):
    def part(index):
        return {name: {label: [gaps[index] for gaps in of[label]] for label in labels} for name, of in found.items()}
    return [*fault_table("Longest pause between acknowledgements", lambda how: "1 s" if how == signal.SIGKILL else "100 ms",
                         part(0), labels), "",
            *fault_table("Longest pause between commits", lambda how: "1 s", part(1), labels)]


def measure_faults(options, servers, batch):
    found = {name: {server.label: [] for server in servers} for name, _, _ in FAULTS}
    run = 0
    for _ in range(1 if options.quick else options.pairs):
        for fault in FAULTS:
            for server in servers:
                run += 1
                found[fault[0]][server.label].append(longest_gaps(server, fault, batch, run))
                print(fault[0], server.label, *map(figure, found[fault[0]][server.label][-1]), "ms", file=sys.stderr)
    return found


def main():
    options = arguments("docs/BENCHMARKS_CLUSTER.md")
    root = tempfile.mkdtemp(prefix="cairn-bench-")
    batch = record_batch([b"x" * 100])
    servers = [CairnNodes(root)] + ([KafkaNodes(root, options.with_kafka)] if options.with_kafka else [])
    bench = Bench(options, root, servers)
    rows = [row for row in ROWS if not options.only or options.only in row.name]
    labels = [server.label for server in servers]
    try:
        starts = {server.label: seconds_to_first_ack(server, batch) for server in servers}
        print(starts, file=sys.stderr)
        for server in servers:
            server.wait()
            bench.delete_at_once(server)
            if server.label == "kafka" and not options.quick:
                bench.warm(server, 60)
        lines = []
        for row in rows:
            print(row.name, file=sys.stderr)
            lines.append(table_line(row, bench.measure(row)))
            print(lines[-1], file=sys.stderr)
        if options.only:
            print("\n".join(work_table("three nodes", lines)))
            return
        faults = measure_faults(options, servers, batch)
        with open(options.output, "w") as file:
            file.write("\n".join([
                "# Benchmarks of three nodes",
                "",
                *head(options),
                *work_table("three nodes on one machine, replication factor 3, min.insync.replicas 2", lines),
                "",
                "| | " + " | ".join(labels) + " | goal |",
                "|---|" + "---|" * (len(labels) + 1),
                "| exec of three empty nodes to the first acknowledged record | "
                + " | ".join(f"{figure(starts[label])} s" for label in labels) + " | 1 s |",
                "",
                "Default timeouts on both sides; one probe writes record after record with acks=all to whichever",
                "node takes it, one commits offset after offset as the only member of a group. The leader is the",
                "group's coordinator, too.",
                "",
                *fault_tables(faults, labels),
                ""]))
    finally:
        for server in servers:
            server.stop(how=signal.SIGKILL)
        remove(root)


if __name__ == "__main__":
    main()
