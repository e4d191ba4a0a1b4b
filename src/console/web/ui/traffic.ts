// SPDX-License-Identifier: Apache-2.0
// The throughput and latency charts of the cluster or of one broker.
import type { TrafficPoint } from "../api/types";
import { h } from "../core/dom";
import type { Feed } from "../core/feed";
import { byteRate, milliseconds, rate } from "../core/format";
import type { Scope } from "../core/scope";
import { chart } from "./chart";
import { withValue } from "./live";

export function trafficCharts(scope: Scope, source: Feed<{ traffic: TrafficPoint[] }>) {
  const points = (value: { traffic: TrafficPoint[] }) => value.traffic;
  return withValue(scope, source, h("div.charts", {},
    chart(scope, source, {
      title: "Throughput", points, format: byteRate, base: 1024,
      series: [
        { label: "In", value: (point) => point.bytes_in },
        { label: "Out", value: (point) => point.bytes_out },
      ],
    }),
    chart(scope, source, {
      title: "Records", points, format: rate,
      series: [{ label: "In", value: (point) => point.records_in }],
    }),
    chart(scope, source, {
      title: "Produce latency", points, format: milliseconds,
      series: [
        { label: "p50", value: (point) => point.produce_p50_ms },
        { label: "p99", value: (point) => point.produce_p99_ms },
      ],
    })));
}
