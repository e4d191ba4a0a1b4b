# SPDX-License-Identifier: Apache-2.0
"""Formats results as Markdown, and replaces the regions between the markers of the benchmark page."""

import pathlib
import statistics
from collections.abc import Iterable

from results import Result
from rows import Metric, Row, Section

CHARTS = "benchmarks"  # directory beside the page


def figure(value: float) -> str:
    """Three significant digits, and whole numbers from 100 on."""
    return f"{value:,.0f}" if abs(value) >= 99.95 else f"{value:#.3g}"


def ratio(value: float) -> str:
    return figure(value) if value >= 10 else f"{value:.2f}" if value >= 0.1 else f"{value:#.2g}"


def value_cell(result: Result, label: str, metric: Metric) -> str:
    median = result.median(label, metric)
    return "—" if median is None else figure(median) + (" (~)" if result.disturbed(label) else "")


def ratio_cell(result: Result, label: str, base: str, metric: Metric) -> str:
    ratios = result.ratios(label, base, metric)
    if not ratios or not metric.compared:
        return ""
    return f"**{ratio(statistics.median(ratios))}**" + (f" ({ratio(min(ratios))}–{ratio(max(ratios))})" if len(ratios) > 1 else "")


def table(heading: str, rows: list[Row], results: dict[str, Result]) -> str:
    """One line per metric. The first server is the base of the ratios."""
    labels = max((list(results[row.key].samples) for row in rows), key=len)
    base, *others = labels
    lines = [[heading, "Settings", "Metric", *labels, *(f"{label} ÷ {base}" for label in others)],
             ["---"] * 3 + ["--:"] * len(labels) + ["---"] * len(others)]
    for row in rows:
        result = results[row.key]
        for index, metric in enumerate(row.metrics):
            lines.append([*([row.title, row.settings] if index == 0 else ["", ""]), metric.label,
                          *(value_cell(result, label, metric) for label in labels),
                          *(ratio_cell(result, label, base, metric) for label in others)])
    return "\n".join(f"| {' | '.join(cells)} |" for cells in lines)


def wide_table(heading: str, rows: list[Row], results: dict[str, Result]) -> str:
    """One line per row and one column per metric. A cell has the value of each server."""
    labels = max((list(results[row.key].samples) for row in rows), key=len)
    metrics = list(dict.fromkeys(metric for row in rows for metric in row.metrics))
    lines = [[f"{heading}: {' / '.join(labels)}", "Settings", *(metric.label for metric in metrics)], ["---"] * 2 + ["--:"] * len(metrics)]
    for row in rows:
        cells = (" / ".join(value_cell(results[row.key], label, metric) for label in labels) if metric in row.metrics else ""
                 for metric in metrics)
        lines.append([row.title, row.settings, *cells])
    return "\n".join(f"| {' | '.join(cells)} |" for cells in lines)


def distinct(values: Iterable[str | int]) -> str:
    return " and ".join(map(str, sorted(set(values))))


def provenance(results: list[Result]) -> str:
    pairs = distinct(result.pairs for result in results)
    kafka = distinct(result.kafka_version for result in results if result.kafka_version)
    commit = distinct(result.commit for result in results if result.commit)
    return (f"Measured on {distinct(result.date for result in results)}{f' at commit {commit}' if commit else ''}, "
            f"{distinct(result.cores for result in results)} cores, "
            f"{pairs} {'pair' if pairs == '1' else 'pairs'} per row{f', Apache Kafka {kafka}' if kafka else ''}.")


def section_text(section: Section, results: dict[str, Result]) -> str:
    """REQUIRES: every row of the section has a result."""
    chart = [f"![{section.chart.description}]({CHARTS}/{section.chart.name}.svg)"] if section.chart else []
    tables = [(wide_table if section.wide else table)(heading, rows, results) for heading, rows in section.tables.items()]
    return "\n\n".join([*chart, *tables, provenance([results[row.key] for row in section.rows()])])


def replace_region(page: pathlib.Path, name: str, text: str) -> None:
    begin, end = f"<!-- begin {name} -->\n", f"<!-- end {name} -->\n"
    before, _, rest = page.read_text(encoding="utf-8").partition(begin)
    _, found, after = rest.partition(end)
    if not found:
        raise SystemExit(f"{page} lacks the markers {begin.strip()} and {end.strip()}")
    page.write_text(f"{before}{begin}\n{text}\n\n{end}{after}", encoding="utf-8")
