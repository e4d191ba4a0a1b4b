// SPDX-License-Identifier: Apache-2.0
// A line chart over time, with the newest values as its legend.
import {
  Chart, type ChartOptions, Filler, LinearScale, LineController, LineElement, PointElement, Tooltip,
} from "chart.js";
import type { Time } from "../api/types";
import { h, patch } from "../core/dom";
import type { Feed } from "../core/feed";
import { clock, UNKNOWN } from "../core/format";
import type { Scope } from "../core/scope";
import { themeColor, themeEvents } from "../core/theme";

Chart.register(Filler, LinearScale, LineController, LineElement, PointElement, Tooltip);

const TIME_STEPS_MS = [15, 30, 60, 120, 300, 600, 1800, 3600].map((seconds) => seconds * 1000);
const MIN_SPAN_MS = 60_000;

interface Plot<Value, Point> {
  title: string;
  points: (value: Value) => Point[];
  /** At most two; the theme has a color for each. */
  series: { label: string; value: (point: Point) => number | null }[];
  format: (value: number) => string;
  /** The factor between the units of `format`, so that the axis has round labels. */
  base?: number;
}

export function chart<Value, Point extends { time: Time }>(
  scope: Scope,
  source: Feed<Value>,
  plot: Plot<Value, Point>,
): HTMLElement {
  const canvas = h("canvas", { role: "img", "aria-label": `${plot.title} over time` });
  const legend = h("div.legend");
  const hint = h("p.hint", {}, "No samples yet");
  const element = h("section.card.chart", {},
    h("header", {}, h("h2", {}, plot.title), legend), h("div.plot", {}, canvas, hint));
  let drawn: Chart<"line", { x: number; y: number }[]> | undefined;

  const draw = () => {
    if (source.value === undefined) return;
    const points = plot.points(source.value);
    const lines = plot.series.map(({ label, value }) =>
      ({ label, data: points.map((point) => ({ x: point.time, y: value(point) ?? NaN })) }));
    patch(legend, lines.map(({ label, data }, index) => {
      const newest = data.at(-1)?.y ?? NaN;
      return h("span", { "data-series": index },
        label, h("strong", {}, Number.isNaN(newest) ? UNKNOWN : plot.format(newest)));
    }));
    const values = lines.flatMap(({ data }) => data.map(({ y }) => y)).filter(Number.isFinite);
    hint.hidden = values.length > 0;
    drawn ??= new Chart(canvas, { type: "line", data: { datasets: [] } });
    drawn.options = options(plot, points, Math.max(0, ...values));
    drawn.data.datasets = lines.map((one, index) => ({ ...one, ...appearance(index, one.data) }));
    drawn.update();
  };
  source.subscribe(scope, draw);
  scope.listen(themeEvents, "change", draw);
  scope.onEnd(() => drawn?.destroy());
  return element;
}

function appearance(index: number, data: { y: number }[]) {
  const color = themeColor(`--series-${index}`);
  const isGap = (position: number) => Number.isNaN(data[position]?.y ?? NaN);
  return {
    borderColor: color,
    backgroundColor: `${color}1c`,
    pointBackgroundColor: color,
    borderWidth: 1.75,
    // A sample between two gaps has no line, so it needs a dot.
    pointRadius: data.map((_, position) => (isGap(position - 1) && isGap(position + 1) ? 2 : 0)),
    fill: true,
    cubicInterpolationMode: "monotone" as const,
  };
}

function options(
  { format, base = 1000 }: Pick<Plot<never, never>, "format" | "base">,
  points: { time: Time }[],
  highest: number,
): ChartOptions<"line"> {
  const max = points.at(-1)?.time ?? Date.now();
  const min = Math.min(points[0]?.time ?? max, max - MIN_SPAN_MS);
  const step = valueStep(highest, base);
  const text = {
    color: themeColor("--muted"),
    font: { size: 11, family: getComputedStyle(document.body).fontFamily },
  };
  return {
    animation: false,
    maintainAspectRatio: false,
    interaction: { mode: "index", intersect: false },
    scales: {
      x: {
        type: "linear", min, max,
        grid: { display: false, drawBorder: false },
        afterBuildTicks: (axis) => (axis.ticks = timeTicks(min, max)),
        ticks: { ...text, maxRotation: 0, callback: (time) => clock(Number(time)) },
      },
      y: {
        type: "linear", min: 0, max: step * Math.max(1, Math.ceil(highest / step)),
        grid: { color: themeColor("--line"), drawBorder: false, tickLength: 0 },
        ticks: { ...text, padding: 8, stepSize: step, callback: (value) => format(Number(value)) },
      },
    },
    plugins: {
      tooltip: {
        callbacks: {
          title: ([first]) => (first ? clock(first.parsed.x) : ""),
          label: ({ dataset, parsed }) => ` ${dataset.label ?? ""}: ${format(parsed.y)}`,
        },
      },
    },
  };
}

/** A round step that divides the range into at most four parts. */
function valueStep(highest: number, base: number): number {
  if (highest <= 0) return 1;
  const unit = base ** Math.max(0, Math.floor(Math.log(highest) / Math.log(base)));
  const least = Math.max(0.01, highest / unit / 4);
  const magnitude = 10 ** Math.floor(Math.log10(least));
  return ([1, 2, 5].find((factor) => factor * magnitude >= least) ?? 10) * magnitude * unit;
}

function timeTicks(min: Time, max: Time): { value: number }[] {
  const step = TIME_STEPS_MS.find((one) => one * 4 >= max - min) ?? (max - min) / 4;
  const ticks = [];
  for (let value = Math.ceil(min / step) * step; value <= max; value += step) ticks.push({ value });
  return ticks;
}
