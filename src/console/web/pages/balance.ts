// SPDX-License-Identifier: Apache-2.0
// The Balance tab of the Brokers page: the distribution of the replicas, and the balancer's moves.
import type { Balance, BrokerLoad, Load } from "../api/types";
import { type Child, h } from "../core/dom";
import { feed } from "../core/feed";
import { bytes, count, sentence, UNKNOWN } from "../core/format";
import type { Scope } from "../core/scope";
import { live } from "../ui/live";
import { table } from "../ui/table";
import {
  badge, brokerLink, card, command, link, muted, notice, stat, stats, type Tone,
} from "../ui/widgets";

const TONES: Record<BrokerLoad["state"], Tone> =
  { live: "good", draining: "info", down: "warning", lost: "critical" };

const REASONS: Record<string, string> = {
  drain: "Drain", loss: "Repair", full_disk: "Full disk", racks: "Racks",
};

export function balanceTab(scope: Scope): Child {
  return live(scope, feed(scope, "balance"), (balance) => [
    summary(balance),
    balance.obstacles.map(({ temporary, goal, text }) =>
      notice(temporary || goal === "racks" ? "info" : "warning", sentence(text))),
    distribution(balance),
    balance.in_progress.length > 0 && copies(balance),
    balance.total_planned > 0 && plan(balance),
  ]);
}

function summary(balance: Balance): HTMLElement {
  const { mode, balancing, explanation } = balance;
  return stats(
    stat("Balancer", balancing ? "Balancing" : sentence(mode), sentence(explanation)),
    stat("In progress", count(balance.total_in_progress)),
    stat("Planned", count(balance.total_planned)),
    stat("To copy", bytes(balance.bytes_left)));
}

function distribution({ brokers }: Balance): HTMLElement {
  const share = (key: Exclude<keyof Load, "disk_percent">, format: (value: number) => string) => {
    const most = Math.max(1, ...brokers.map(({ now }) => now[key]));
    return ({ now, planned }: BrokerLoad) => {
      const [before, after] = [format(now[key]), format(planned[key])];
      return h("div.usage", {}, h("progress", { value: now[key] / most, "aria-label": key }),
        before, before !== after && muted(`→ ${after}`));
    };
  };
  return card("Distribution", table<BrokerLoad>({
    key: (broker) => broker.id,
    columns: [
      { title: "Broker", cell: ({ id }) => brokerLink(id) },
      { title: "State", cell: ({ state }) => badge(sentence(state), TONES[state]) },
      { title: "Rack", cell: ({ rack }) => rack || muted(UNKNOWN) },
      { title: "Replicas", cell: share("replicas", count) },
      { title: "Preferred leaders", cell: share("leaders", count) },
      { title: "Bytes", cell: share("bytes", bytes) },
      {
        title: "Fullest disk",
        kind: "number",
        cell: ({ now: { disk_percent: used } }) => used === null ? UNKNOWN : `${used.toFixed(0)} %`,
      },
    ],
  }, brokers));
}

function partitionLink({ topic, partition }: { topic: string; partition: number }): HTMLElement {
  return link("topics", topic, `${topic}-${partition}`);
}

function titleOf(title: string, shown: number, total: number): string {
  return shown < total ? `${title} (the first ${count(shown)} of ${count(total)})` : title;
}

function copies({ in_progress: rows, total_in_progress: total }: Balance): HTMLElement {
  return card(titleOf("Moves in progress", rows.length, total), table({
    key: ({ topic, partition, to }) => `${topic}-${partition}-${to}`,
    columns: [
      { title: "Partition", kind: "wide", cell: partitionLink },
      { title: "From", cell: ({ from }) => from === null ? muted(UNKNOWN) : brokerLink(from) },
      { title: "To", cell: ({ from, to }) => from === to ? "Another directory" : brokerLink(to) },
      {
        title: "Reason",
        cell: ({ from, to, reason }) => reason === null
          ? (from === to ? muted(UNKNOWN) : "Manual") : REASONS[reason] ?? "Balance",
      },
      {
        title: "Progress",
        cell: ({ bytes: size, bytes_left: left }) => h("div.usage", {},
          h("progress", { value: 1 - left / Math.max(size, 1), "aria-label": "Copied" }),
          `${bytes(left)} left`),
      },
    ],
  }, rows));
}

function plan(balance: Balance): HTMLElement {
  const rows = [
    ...balance.moves.map((move) =>
      ({ ...move, from: move.from.join(", "), to: move.to.join(", ") })),
    ...balance.directory_moves.map((move) =>
      ({ ...move, from: `${move.broker}:${move.from}`, to: `${move.broker}:${move.to}` })),
  ];
  const runs = balance.mode === "on" && (balance.balancing || balance.drains.length > 0);
  const title = runs ? "Planned moves" : "Proposed moves";
  return card(titleOf(title, rows.length, balance.total_planned),
    table({
      key: ({ topic, partition, to }) => `${topic}-${partition}-${to}`,
      columns: [
        { title: "Partition", cell: partitionLink },
        { title: "From", cell: ({ from }) => from },
        { title: "To", cell: ({ to }) => to },
        { title: "Size", kind: "number", cell: ({ bytes: size }) => bytes(size) },
        { title: "Reason", kind: "wide", cell: ({ text }) => sentence(text) },
      ],
    }, rows),
    !runs && command("cairn cluster balance --run"));
}
