# SPDX-License-Identifier: Apache-2.0
"""Draws charts as SVG. The same results give the same file, and the colours suit light and dark backgrounds."""

import itertools
import pathlib

import matplotlib
from matplotlib.axes import Axes
from matplotlib.figure import Figure

from page import figure
from results import Result
from rows import Chart, Panel, Timeline
from servers import CAIRN, KAFKA

INK = "#767d86"  # contrast above 4:1 on white and on GitHub's dark background
COLOURS = {KAFKA: "#c9792b", CAIRN: "#2f81f7"}
BAR = 0.38
STYLE = {"svg.fonttype": "none", "svg.hashsalt": "cairn", "font.size": 11, "font.family": "sans-serif",
         "font.sans-serif": ["DejaVu Sans", "Helvetica", "Arial"], "text.color": INK, "axes.edgecolor": INK, "ytick.color": INK}


def draw(chart: Chart | Timeline, results: dict[str, Result], directory: pathlib.Path) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    with matplotlib.rc_context(STYLE):
        canvas = draw_timeline(chart, results) if isinstance(chart, Timeline) else draw_bars(chart, results)
        canvas.savefig(directory / f"{chart.name}.svg", transparent=True, metadata={"Date": None, "Creator": None})


def draw_timeline(chart: Timeline, results: dict[str, Result]) -> Figure:
    [sample] = results[chart.row].samples[CAIRN]
    canvas = Figure(figsize=(9.5, 2.8), layout="constrained")
    for axes, metric in zip(canvas.subplots(1, len(chart.metrics), squeeze=False)[0], chart.metrics):
        keys = itertools.takewhile(sample.__contains__, (f"{metric.key}_{minute}" for minute in itertools.count(1)))
        values = [sample[key] * metric.scale for key in keys]
        axes.plot(range(1, len(values) + 1), values, color=COLOURS[CAIRN])
        axes.set_title(metric.label, loc="left", fontsize=11, fontweight="bold")
        axes.set_xlabel("minute", color=INK)
        axes.set_ylim(0, 1.1 * max(values))
        axes.tick_params(colors=INK)
        axes.spines[["top", "right"]].set_visible(False)
    return canvas


def draw_bars(chart: Chart, results: dict[str, Result]) -> Figure:
    height = 0.4 + sum(0.5 + 0.5 * len(line[0].bars) for line in chart.panels)
    canvas = Figure(figsize=(9.5, height), layout="constrained")
    grid = canvas.subplots(len(chart.panels), len(chart.panels[0]), squeeze=False)
    for line, panels in zip(grid, chart.panels):
        for axes, panel in zip(line, panels):
            draw_panel(axes, panel, results)
    canvas.get_layout_engine().set(rect=(0, 0, 1, 1 - 0.4 / height), hspace=0.06)
    canvas.legend(*grid[0][0].get_legend_handles_labels(), loc="upper center", ncol=2, frameon=False)
    return canvas


def draw_panel(axes: Axes, panel: Panel, results: dict[str, Result]) -> None:
    for shift, (label, colour) in zip((-BAR / 2, BAR / 2), COLOURS.items()):
        medians = {place + shift: median for place, key in enumerate(panel.bars.values())
                   if (median := results[key].median(label, panel.metric)) is not None}
        if medians:
            bars = axes.barh(list(medians), list(medians.values()), BAR, color=colour, label=label)
            axes.bar_label(bars, [figure(median) for median in medians.values()], padding=3, fontsize=10)
    axes.set_title(panel.title, loc="left", fontsize=11, fontweight="bold")
    axes.set_yticks(range(len(panel.bars)), list(panel.bars))
    axes.set_xticks([])
    axes.tick_params(length=0)
    axes.margins(x=0.15)
    axes.invert_yaxis()
    axes.spines[["top", "right", "bottom"]].set_visible(False)
