# SPDX-License-Identifier: Apache-2.0
"""Measures Cairn with 1, 2, 4, ... data shards, up to the processors there are, and writes docs/BENCHMARKS_CORES.md.

The servers take short turns; the others idle meanwhile. Half of the processors are for clients, a process each."""

import itertools
import json
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass

from rows import LAZY
from run import COMMAND, DRIVER, Bench, arguments, call, figure, good, head, shortened
from servers import Cairn, end, remove
from watch import MOST_OTHERS, TICKS

PROCESSORS = len(os.sched_getaffinity(0))
CLIENTS = max(1, PROCESSORS // 2)
NOT_MEASURED = "Scaling beyond {} cores is unmeasured; `scripts/bench --cores` measures it on a machine with more."
SMALL = ["--batch-bytes", "1", "--record-bytes", "100", "--in-flight", "5", "--idempotent", *LAZY]
WARM_UP = ["--warm-up", "0.3"]


@dataclass
class Work:
    name: str
    arguments: list[str]
    cost: str = "server_us_per_request"  # processor time
    cost_unit: str = "µs"
    rate: str = "requests_per_s"
    rate_unit: str = "/s"
    apart: bool = False  # also on two nodes of one shard, which share nothing: the floor of a second shard


WORKS = [
    Work("small requests, 16 connections with a partition each",
         ["produce", "--bytes", "10000000", "--partitions", "16", "--connections", "16", "--own-partition", *SMALL],
         apart=True),
    Work("the same, one request at a time",
         ["acks", "--seconds", "1", "--partitions", "16", "--connections", "16", "--own-partition", "--batch-bytes", "1",
          "--record-bytes", "100", *LAZY], apart=True),
    Work("small requests, 10 connections with 100 partitions each",
         ["produce", "--bytes", "10000000", "--partitions", "100", "--connections", "10", *SMALL], apart=True),
    Work("1,000 connections with 100 partitions each, one small request at a time",
         ["acks", "--seconds", "1", "--partitions", "100", "--connections", "1000", "--batch-bytes", "1",
          "--record-bytes", "100", *LAZY], apart=True),
    Work("8 KiB batches, 6 partitions",
         ["produce", "--bytes", "200000000", "--warm-bytes", "400000000", "--batch-bytes", "8192", "--record-bytes", "100",
          "--partitions", "6", "--in-flight", "5", *LAZY]),
    Work("bulk, 12 partitions", ["produce", "--bytes", "500000000", "--warm-bytes", "800000000", *LAZY],
         "server_cpu_s_per_gb", "CPU-s/GB", "mb_per_s", "MB/s"),
    Work("cached fetch, 4 connections with a partition each",
         ["fetch", "--topic", "shared", "--partitions", "4", "--connections", "4", "--bytes", "2000000000"],
         "server_cpu_s_per_gb", "CPU-s/GB", "mb_per_s", "MB/s"),
]


def thread_seconds(nodes: list[Cairn]) -> dict[str, float]:
    """Processor time of each thread that serves data, by its id."""
    seconds = {}
    for task in (task for node in nodes for task in pathlib.Path(f"/proc/{node.pid}/task").iterdir()):
        name = (task / "comm").read_text().strip()
        if name.startswith(("data-", "cairnd")):
            fields = (task / "stat").read_text().rsplit(")", 1)[1].split()
            seconds[task.name] = (int(fields[11]) + int(fields[12])) / TICKS
    return seconds


def cell(work: Work, found: list[dict[str, float]], of_one_shard: list[dict[str, float]]) -> str:
    cost, rate, busiest = (statistics.median(good(found, key)) for key in (work.cost, work.rate, "busiest"))
    more = statistics.median(each[work.cost] / one[work.cost] - 1 for each, one in zip(found, of_one_shard))
    noisy = CLIENTS == 1 and any(one["others"] > MOST_OTHERS * one["seconds"] for one in found)
    return (f"{figure(cost)} {work.cost_unit}{'' if found is of_one_shard else f' (**{100 * more:+.0f} %**)'}; "
            f"{figure(rate)}{'' if work.rate_unit == '/s' else ' '}{work.rate_unit}; {100 * busiest:.0f} %{' (~)' if noisy else ''}")


class Cores(Bench):
    def run_clients(self, work: Work, nodes: list[Cairn]) -> dict[str, float]:
        """What all clients saw together, of one node or of two that take the connections in turn."""
        before = thread_seconds(nodes)
        second = ["--second", nodes[1].bootstrap] if len(nodes) > 1 else []
        clients, topics = [], []
        for _ in range(CLIENTS):
            self.runs += 1
            topic = [] if "--topic" in work.arguments else ["--topic", f"bench-{self.runs}"]
            topics += topic[1:]
            command = [DRIVER, *shortened(work.arguments, self.options), *WARM_UP, *topic, "--bootstrap", nodes[0].bootstrap,
                       *second, "--pid", *(str(node.pid) for node in nodes)]
            clients.append(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        said = [json.loads(client.communicate(timeout=300)[0]) for client in clients]
        spent = [seconds - before.get(thread, 0) for thread, seconds in thread_seconds(nodes).items()]
        for node, name in itertools.product(nodes, topics):
            call([COMMAND, "-b", node.bootstrap, "topic", "delete", name])
        time.sleep(0.3)  # for its files to go
        # Each client divides all that the server spent by its own requests.
        return {work.cost: 1 / sum(1 / one[work.cost] for one in said), work.rate: sum(one[work.rate] for one in said),
                "busiest": max(spent) / sum(spent), "others": min(one["others_cpu_s"] for one in said),
                "seconds": sum(spent)}

    def compare(self, work: Work, columns: list[list[Cairn]]) -> list[str]:
        results: list[list[dict[str, float]]] = [[] for _ in columns]
        order = list(zip(columns, results))
        for turn in range(self.options.pairs):
            for nodes, found in order if turn % 2 == 0 else order[::-1]:
                found.append(self.run_clients(work, nodes))
        return [cell(work, found, results[0]) for found in results]


def main() -> None:
    options = arguments("docs/BENCHMARKS_CORES.md", pairs=9)
    root = tempfile.mkdtemp(prefix="cairn-bench-")
    counts = [1 << power for power in range(7) if 1 << power <= max(2, PROCESSORS)]
    sharded = [Cairn(root, shards) for shards in counts]
    two_nodes = [sharded[0], Cairn(os.path.join(root, "second"), 1)]
    servers = [*sharded, two_nodes[1]]
    bench = Cores(options, root, servers)
    try:
        bench.start()
        for server in sharded:
            words = ["produce", "--topic", "shared", "--bytes", "400000000", "--warm-up", "0", "--partitions", "4", *LAZY]
            subprocess.run([DRIVER, *shortened(words, options), "--bootstrap", server.bootstrap], check=True,
                           stdout=subprocess.DEVNULL)
        lines = []
        for work in WORKS:
            if not options.only or options.only in work.name:
                cells = bench.compare(work, [[server] for server in sharded] + ([two_nodes] if work.apart else []))
                lines.append("| " + " | ".join([work.name, *cells, *([] if work.apart else ["—"])]) + " |")
                print(lines[-1], file=sys.stderr)
    finally:
        for server in servers:
            end(server)
        remove(root)
    text = ["# Benchmarks of data shards", "", *head(options),
            "Each cell: processor time of the server (more than one shard's in the same turn), throughput, and the busiest",
            f"shard's part of the time of all. Clients: {CLIENTS}.",
            "Two nodes take half of the connections each and share nothing: what they cost more than one, this machine charges",
            "for a second busy thread. What two shards cost beyond that is the crossing. Up to two processors the default is one",
            "shard.",
            NOT_MEASURED.format(PROCESSORS), "",
            "| Work (one node) | " + " | ".join(f"{count} shard{'s' if count > 1 else ''}" for count in counts)
            + " | two nodes of 1 shard |", "|---|" + "---|" * (len(counts) + 1), *lines, ""]
    if options.only:
        print(*text[-len(lines) - 3:], sep="\n")
        return
    with open(options.output, "w") as file:
        file.write("\n".join(text))


if __name__ == "__main__":
    main()
