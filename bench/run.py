# SPDX-License-Identifier: Apache-2.0
"""Measures Cairn beside Apache Kafka. It writes the published rows to docs/BENCHMARKS.md, and all rows to build/bench/DETAILS.md.
Without a selection it measures every row except those of `endurance`."""

import argparse
import contextlib
import dataclasses
import importlib.util
import os
import pathlib
import resource
import shutil
import signal
import sys

import machine
import page
from measure import measure_rows
from results import Results
from rows import Context, Row, Section
from sections import (
    backup,
    balancer,
    compression,
    console,
    defaults,
    disks,
    durability,
    endurance,
    failover,
    groups,
    shards,
    slow_volume,
    startup,
    sustained,
    tiering,
    tls,
    transactions,
)

ROOT = pathlib.Path(__file__).resolve().parents[1]
PAGE = ROOT / "docs/BENCHMARKS.md"
DETAILS = ROOT / "bench/DETAILS.md"  # has the method of each section, and no figures
SECTIONS = [module.SECTION for module in
            (sustained, slow_volume, endurance, defaults, durability, compression, failover, disks, balancer, tiering, backup, startup,
             transactions, groups, tls, shards, console)]
ALIASES = {"--scale": "startup", "--transactions": "transactions", "--groups": "groups", "--security": "tls", "--cores": "shards"}
KAFKA_HELP = """COMMAND (default: $CAIRN_BENCH_KAFKA) runs Kafka. `COMMAND start DIR N` formats and starts N nodes, keeps the logs of node i
in DIR/i and writes the process ids to DIR/pids. Node i listens on KAFKA_PORT + 2(i-1) and its controller on the next port.
KAFKA_EXTRA_PROPERTIES holds further settings. `COMMAND java CLASS...` runs a class with Kafka's class path."""


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scripts/bench", description=__doc__, epilog=KAFKA_HELP, allow_abbrev=False)
    add, names = parser.add_argument, [section.name for section in SECTIONS]
    add("--with-kafka", default=os.environ.get("CAIRN_BENCH_KAFKA"), metavar="COMMAND", help="measure Kafka too; see below")
    add("--section", action="append", choices=names, metavar="NAME", help=f"{', '.join(names)}; may be repeated")
    for flag, name in ALIASES.items():
        add(flag, dest="section", action="append_const", const=name, help=f"the same as --section {name}")
    add("--published", action="store_true", help="only the rows of docs/BENCHMARKS.md")
    add("--seconds", type=float, default=60, metavar="N", help="of each run of a lasting load (default: 60; at most 150)")
    add("--three", action="store_true", help="only the rows with three nodes")
    add("--only", action="append", metavar="TEXT", help="only the row with this key, or else the rows whose key or title contains TEXT")
    add("--pairs", type=int, metavar="N", help="pairs per row (default: 5 for defaults and for what the README quotes, otherwise 1"
        " to 3); disks, balancer and tiering with a store always have 1")
    add("--quick", action="store_true", help="check the programs: small loads, no warm-up, results and page in build/bench/quick")
    add("--rough", action="store_true", help="do not repeat a disturbed run")
    add("--output", type=pathlib.Path, metavar="FILE", help="write this page; a missing one starts as a copy of docs/BENCHMARKS.md")
    add("--list", action="store_true", help="print the selected rows and exit")
    add("--redraw", action="store_true", help="write the page and the charts from the saved results, without measuring")
    add("--floors", action="store_true", help="print the machine's description and flush latency, and exit")
    options = parser.parse_args()
    if options.pairs is not None and options.pairs < 1:
        parser.error("--pairs must be at least 1")
    if not 0 < options.seconds <= 150:
        parser.error("--seconds must be above 0, and at most 150")
    return options


def select(options: argparse.Namespace) -> list[tuple[Section, Row]]:
    everything = [(section, row) for section in SECTIONS for row in section.rows()]
    keys = {row.key for _, row in everything}

    def matches(row: Row, text: str) -> bool:
        return row.key == text if text in keys else text.lower() in f"{row.key} {row.title}".lower()
    return [(section, row) for section, row in everything
            if (section.name in options.section if options.section else options.only or not section.on_request)
            and (not options.published or row.key in section.published)
            and (not options.three or row.setup.nodes == 3)
            and (not options.only or any(matches(row, text) for text in options.only))]


def write_section(section: Section, results: Results, output: pathlib.Path, template: pathlib.Path) -> None:
    if not output.exists():
        output.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(template, output)
    page.replace_region(output, "machine", results.machine)
    page.replace_region(output, section.name, page.section_text(section, results.rows))
    if section.chart:
        import charts  # --help and --list work without matplotlib
        charts.draw(section.chart, results.rows, output.parent / page.CHARTS)


def publish(section: Section, results: Results, output: pathlib.Path) -> list[str]:
    """Writes the measured rows to the page of details, beside the results. Writes the published rows to `output` if all of them
    have a result, so that none is lost. Returns the keys of those that have none."""
    if (measured := section.only(results.rows)).tables:
        chart = section.chart if measured.rows() == section.rows() else None
        write_section(dataclasses.replace(measured, chart=chart), results, results.path.with_name(DETAILS.name), DETAILS)
    missing = [key for key in section.published if key not in results.rows]
    if section.published and not missing:
        write_section(section.only(section.published), results, output, PAGE)
    return missing


def measure(selected: list[tuple[Section, Row]], options: argparse.Namespace, results: Results, output: pathlib.Path) -> list[str]:
    """Saves and publishes after every row. Returns the keys of the rows that failed; their earlier results are kept."""
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    os.environ["OPENSSL_CONF"] = os.devnull  # a machine's openssl.cnf may prefer a slower key exchange
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # unwinds, which stops the servers
    results.machine = machine.describe()
    section_of = {row.key: section for section, row in selected}
    plan = [(row, 1 if row.once else options.pairs or row.pairs or section.pairs) for section, row in selected]
    failed = []
    context = Context(options.with_kafka, options.quick, options.seconds)
    with contextlib.closing(measure_rows(plan, context, 1 if options.rough else 2)) as measured:
        for row, result in measured:
            if result is None:
                failed.append(row.key)
                continue
            results.rows[row.key] = result
            results.save()
            print(page.table("Workload", [row], results.rows), end="\n\n", flush=True)
            publish(section_of[row.key], results, output)
    return failed


def main() -> int:
    options = parse_options()
    if options.floors:
        print(machine.describe())
        return 0
    selected = select(options)
    if not selected:
        raise SystemExit("no row matches; --list prints the rows")
    if options.list:
        print("\n".join(f"{section.name:13}{row.key:28}{row.title}" for section, row in selected))
        return 0
    if not importlib.util.find_spec("matplotlib"):
        raise SystemExit("the charts need matplotlib: run scripts/install-packages --with-charts, and use /usr/bin/python3")
    directory = ROOT / ("build/bench/quick" if options.quick else "build/bench")
    output = options.output or (directory / PAGE.name if options.quick else PAGE)
    results = Results(directory / "results.json")
    failed = [] if options.redraw else measure(selected, options, results, output)
    for section in {section.name: section for section, _ in selected}.values():
        missing = publish(section, results, output)
        if section.published:
            print(f"{section.name}: " + (f"not published, no results for {', '.join(missing)}" if missing else f"written to {output}"))
    print(f"all measured rows are in {directory / DETAILS.name}")
    if failed:
        print(f"failed; measure again with {' '.join(f'--only {key}' for key in failed)}", file=sys.stderr)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
