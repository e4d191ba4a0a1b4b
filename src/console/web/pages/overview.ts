// SPDX-License-Identifier: Apache-2.0
// The Overview page: findings first, then totals, traffic and recent events.
import type { Diagnosis, Overview } from "../api/types";
import { type Child, h } from "../core/dom";
import { feed } from "../core/feed";
import { ago, clock, count } from "../core/format";
import { href } from "../core/router";
import type { Scope } from "../core/scope";
import { eventLayout } from "../ui/events";
import { findingList } from "../ui/findings";
import { dependent, live } from "../ui/live";
import { table } from "../ui/table";
import { trafficCharts } from "../ui/traffic";
import { brokerLink, card, emptyState, notice, pageHeader, stat, stats } from "../ui/widgets";

const RECENT_EVENTS = 10;
const EXPANDED_FINDINGS = 3;

export function overviewPage(scope: Scope): Child {
  const source = feed(scope, "overview");
  const identity = dependent(scope, source, ({ cluster_id, as_of }) =>
    h("span.muted", {}, "Cluster ", h("code", {}, cluster_id), ` · as of ${clock(as_of)}`));
  return [
    pageHeader("Overview", null, identity),
    live(scope, source, (overview) => [
      allClear(overview.diagnosis),
      findingList(overview.diagnosis, EXPANDED_FINDINGS),
      totals(overview),
    ]),
    trafficCharts(scope, source),
    dependent(scope, source, (overview) => overview.may_see_history && recentEvents(overview)),
  ];
}

function recentEvents({ events }: Overview): HTMLElement {
  return card("Recent events", events.length === 0
    ? emptyState("No events", "Leader changes, rebalances and rejected requests appear here.")
    : [
      table(eventLayout, events.slice(0, RECENT_EVENTS)),
      h("a.card-link", { href: href("events") }, "All events"),
    ]);
}

function allClear({ total, unavailable, complete }: Diagnosis): Child {
  if (total > 0) return null;
  if (!complete) return notice("warning", "The cluster could not be examined completely");
  return unavailable.length > 0
    ? notice("info", "No findings in the available facts")
    : notice("good", "No findings", "The diagnosis found no problem in the cluster.");
}

function totals(overview: Overview): HTMLElement {
  const { brokers, brokers_down: down, controller, under_replicated, offline } = overview;
  const lacksController = overview.may_see_quorum && controller === null;
  const control = controller === null ? null : ["Controller: ", brokerLink(controller)];
  return stats(
    stat("Brokers running", `${count(brokers - down)} of ${count(brokers)}`,
      lacksController ? "No active controller" : control,
      down > 0 || lacksController ? "critical" : undefined),
    stat("Topics", count(overview.topics), "With internal topics"),
    stat("Partitions", count(overview.partitions)),
    stat("Under-replicated", count(under_replicated), null,
      under_replicated > 0 ? "warning" : undefined),
    stat("Offline", count(offline), null, offline > 0 ? "critical" : undefined),
    stat("Groups", count(overview.groups)),
    ...(overview.diagnosis.backups ?? []).map(({ url, last_exact_point: exact }) =>
      stat("Last exact backup", exact === null ? "None" : ago(exact, overview.as_of), url)));
}
