# SPDX-License-Identifier: Apache-2.0
"""Measures Cairn beside programs that make a broker's system calls and nothing else, and writes docs/BENCHMARKS_FLOORS.md.

Cairn and a floor take short turns (A B B A), for a shared machine changes its speed within seconds. Before each turn
a file is written and removed, so that both get memory that was just in use. A turn is too short to roll a segment:
what that costs is in BENCHMARKS.md."""

import pathlib
import signal
import statistics
import subprocess
import sys
import tempfile
from dataclasses import dataclass

from clusters import CairnNodes
from rows import FLUSHED, IN_SYNC, LAZY
from run import COMMAND, DRIVER, Bench, arguments, call, call_once_served, figure, run_line
from servers import Cairn, end, remove

FLOOR = "build/release/bin/cairn_floor"
OF_A_TURN = "200000000"  # bytes: less than the file before it
ON_TOP = """\
## What Cairn does on top

- **Bulk produce**: it decodes the request, checks each batch and keeps indexes. The rest is the kernel's: one copy from
  the socket, one into the page cache, and the pages for that. Like the floor it reads several requests at once and answers
  them in one write; a request at a time costs 15 to 30 % more.
- **One record a request**: it decodes, finds the partition and the producer, and counts. The floor has one connection.
- **Cached fetch**: it finds and checks the batches between the floor's two copies. The floor's file was written in
  batches of the same size, for that decides how large the pages of the cache are. `sendfile` saves both copies, and Kafka
  uses it. Cairn does not: what is sent unread cannot be checked. To read, check and then `sendfile` saves one copy, but
  the socket then holds the file's own pages, and a truncation changes bytes that were checked and are not yet sent.
- **1,000 messages a second**: nothing in the kernel: no timer, no flush, no other thread, and the floor's system calls
  one for one. The difference is Cairn's own code, 33,000 instructions in 300 functions, which run with cold caches after
  each pause. Link-time optimisation, hot functions side by side and huge pages gain nothing beyond the noise. A build
  guided by a profile of these benchmarks costs a tenth less; it is not used, for it needs either two builds or a
  profile that ages with each change of the code. Lists of free blocks in front of `malloc` gain 4 % at most.
- **The same on three nodes**: the leader reads a batch once for each follower and consumer, as the floor does. Each flush
  goes to a thread of the pool and back, so that a slow disk holds up no other partition. `io_uring` does the same
  with a thread of the kernel's and costs about as much, so Cairn does not use it.
"""


@dataclass
class Floor:
    name: str
    words: list[str]  # of cairn_floor
    what: str         # the line of its output


@dataclass
class Cost:
    of_cairn: str  # key in the output of cairn_bench
    of_floor: str
    unit: str


@dataclass
class Work:
    name: str
    arguments: list[str]  # of cairn_bench
    cost: Cost
    floors: list[Floor]  # the goal is a share of the first
    goal: str = "90 %"
    three_nodes: bool = False


WARM = ["--warm-up", "0.05", "--warm-in", "{data}/.."]
PER_GB = Cost("server_cpu_s_per_gb", "server_cpu_s_per_gb", "CPU-s/GB")
PER_REQUEST = Cost("server_us_per_request", "server_us_per_request", "µs a request")
PER_MESSAGE = Cost("server_us_per_record", "server_us_per_request", "µs a message")


def ideal_produce(size: int, *more: str) -> Floor:
    return Floor("receive, CRC, append, reply", ["produce", "--size", str(size), "--warm-bytes", "0", *more], "ideal_produce_server")


def bulk(name: str, batch_bytes: int, request_bytes: int, connections: int) -> Work:
    words = ["produce", "--bytes", OF_A_TURN, *WARM, "--batch-bytes", str(batch_bytes), "--connections", str(connections), *LAZY]
    return Work(name, words, PER_GB, [ideal_produce(request_bytes, "--bytes", OF_A_TURN)])


def file_out(name: str, what: str) -> Floor:
    return Floor(name, ["fetch", "--size", "1048576", "--bytes", OF_A_TURN], what)


def paced(name: str, word: str, what: str) -> Floor:
    return Floor(name, [word, "--seconds", "1"], what)


PACED = ["latency", "--rate", "1000", "--partitions", "1", "--record-bytes", "100", "--seconds", "1", "--warm-up", "0.2"]
WORKS = [
    bulk("bulk produce, 128 KiB batches, 12 partitions", 131072, 130_300, 1),
    bulk("the same, four connections", 131072, 130_300, 4),
    bulk("the same in 1 MiB batches, one connection", 1048576, 1_047_700, 1),
    Work("one idempotent record a request, 10 connections × 100 partitions",
         ["produce", "--bytes", "50000000", *WARM, "--batch-bytes", "1", "--record-bytes", "1000", "--partitions", "100",
          "--connections", "10", "--in-flight", "5", "--idempotent", *LAZY], PER_REQUEST,
         [ideal_produce(1120, "--bytes", "50000000", "--files", "100", "--in-flight", "5")], goal="—"),
    Work("cached catch-up fetch, 1 MiB", ["fetch", "--topic", "filled", "--bytes", "1000000000"], PER_GB,
         [file_out("read, send", "file_out"), file_out("read, `sendfile`", "file_out_read_sendfile"),
          file_out("`sendfile`", "file_out_sendfile")]),
    Work("1,000 msg/s and a consumer, acks=1", [*PACED, *LAZY], PER_MESSAGE,
         [paced("receive, append, reply, read, send", "paced", "paced_server")]),
    Work("the same on three nodes, acks=all", [*PACED, *IN_SYNC, *LAZY], PER_MESSAGE,
         [paced("the same, and two followers", "cluster", "paced_cluster")], three_nodes=True),
    Work("the same, flushed", [*PACED, *IN_SYNC, *FLUSHED], PER_MESSAGE,
         [paced("flushes in place", "flushed", "paced_cluster_flushed"),
          paced("flushes by a thread", "flushed-by-thread", "paced_cluster_flushed_by_thread"),
          paced("flushes by `io_uring`", "flushed-by-io-uring", "paced_cluster_flushed_by_io_uring")], three_nodes=True),
]


class Floors(Bench):
    def turn_of_cairn(self, work: Work) -> float | None:
        result = self.half(work, self.servers[0])
        return result[work.cost.of_cairn] if result else None

    def turn_of_floor(self, work: Work, floor: Floor) -> float | None:
        """None where the machine has no such way."""
        self.is_cold()  # writes and removes the file, as before Cairn's turn
        lines = call([FLOOR, "--directory", self.root, *floor.words])
        return next((line[work.cost.of_floor] for line in lines if line["what"] == floor.what), None)

    def compare(self, work: Work) -> list[str]:
        """A line for each floor."""
        turns: list[dict[int, float | None]] = []
        order = list(range(-1, len(work.floors)))  # -1 is Cairn
        for turn in range(self.options.pairs):
            turns.append({who: self.turn_of_cairn(work) if who < 0 else self.turn_of_floor(work, work.floors[who])
                          for who in (order if turn % 2 == 0 else order[::-1])})
        lines = []
        for who, floor in enumerate(work.floors):
            pairs = [(ours, least) for turn in turns if (ours := turn[-1]) and (least := turn[who])]
            cells = [work.name if who == 0 else "", floor.name, *pair_cells(pairs, work.cost.unit), work.goal if who == 0 else ""]
            lines.append("| " + " | ".join(cells) + " |")
        return lines


def pair_cells(pairs: list[tuple[float, float]], unit: str) -> list[str]:
    if len(pairs) < 2:
        return ["not measured", "", ""]
    ours, least = (statistics.median(side) for side in zip(*pairs))
    low, median, high = statistics.quantiles([100 * floor / cairn for cairn, floor in pairs], method="inclusive")
    return [f"{figure(least)} {unit}", figure(ours), f"{low:.0f} / **{median:.0f}** / {high:.0f} %"]


def measure(bench: Floors, works: list[Work]) -> list[str]:
    lines = []
    for work in works:
        if not bench.options.only or bench.options.only in work.name:
            found = bench.compare(work)
            print(*found, sep="\n", file=sys.stderr)
            lines += found
    return lines


def fill(bench: Floors) -> None:
    """Returns when the server serves, with a topic to fetch from."""
    server = bench.servers[0]
    call_once_served([DRIVER, "produce", "--topic", "filled", "--bytes", OF_A_TURN, "--warm-up", "0", "--partitions", "1", *LAZY,
                      "--bootstrap", server.bootstrap])
    bench.delete_at_once(server)


def machine_table(floors: list[dict]) -> list[str]:
    text = ["| Floor | bytes | in flight | figures |", "|---|---|---|---|"]
    for row in floors:
        rest = [f"{key} {figure(value)}" for key, value in row.items() if key not in ("what", "bytes", "in_flight")]
        text.append(f"| {row['what']} | {row['bytes']} | {row.get('in_flight', '')} | {', '.join(rest)} |")
    return text


def main() -> None:
    options = arguments("docs/BENCHMARKS_FLOORS.md", pairs=11)
    options.rough = True  # the quartiles show what disturbed a turn
    root = tempfile.mkdtemp(prefix="cairn-bench-")
    one, three = Cairn(root, 1), CairnNodes(root)
    try:
        one.start()
        alone = Floors(options, root, [one])
        fill(alone)
        lines = measure(alone, [work for work in WORKS if not work.three_nodes])
        one.stop()
        three.start()
        three.wait()
        subprocess.run([COMMAND, "-b", three.bootstrap, "cluster", "health", "--wait", "30"], check=True, stdout=subprocess.DEVNULL)
        lines += measure(Floors(options, root, [three]), [work for work in WORKS if work.three_nodes])
        three.stop()
        machine = [] if options.only else call([FLOOR, "--directory", root, "memory", "network", "disk"])
    finally:
        end(one)
        three.stop(how=signal.SIGKILL)
        remove(root)
    table = ["| Work | its floor | processor time of the floor | of Cairn | floor ÷ Cairn: quartiles | goal |",
             "|---|" + "---|" * 5, *lines]
    if options.only:
        print(*table, sep="\n")
        return
    text = ["# Cairn beside the floors of the machine", "", *run_line(options), *str(__doc__).splitlines()[1:], "", *table, "", ON_TOP,
            "## What the machine can do (`cairn_floor`)", "", *machine_table(machine), ""]
    pathlib.Path(options.output).write_text("\n".join(text))


if __name__ == "__main__":
    main()
