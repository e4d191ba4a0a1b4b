// SPDX-License-Identifier: Apache-2.0
// The page of one topic, with the map of its replicas over the brokers.
import type { Config, Partition, TopicDetail } from "../api/types";
import { changeButton } from "../changes/confirm";
import {
  addPartitions, configureTopic, deleteTopic, electLeaders, produceRecord, protectTopic,
  unprotectTopic,
} from "../changes/proposals";
import { type Child, h } from "../core/dom";
import { feed } from "../core/feed";
import { byteRate, bytes, count, rate } from "../core/format";
import { href, parameter, watch } from "../core/router";
import type { Scope } from "../core/scope";
import { recordBrowser } from "../records/browser";
import { configListing } from "../ui/configs";
import { ALL_KINDS, eventListing } from "../ui/events";
import { findingsAbout } from "../ui/findings";
import { dependent, live } from "../ui/live";
import { type Column, pageQuery, pager, table } from "../ui/table";
import { tabs } from "../ui/tabs";
import { badge, card, notice, pageHeader, stat, stats } from "../ui/widgets";
import { groupListing } from "./groups";
import { replicationBadge } from "./topics";

// Each state has its own symbol, so the map can be read without colors.
const REPLICA_STATES = {
  leader: ["L", "Leader"],
  follower: ["✓", "In sync"],
  behind: ["!", "Out of sync"],
  adding: ["+", "Being added"],
  offline: ["×", "Offline"],
} as const;

const INTERNAL_TOPICS = new Set([
  "__consumer_offsets", "__transaction_state", "__share_group_state", "__remote_log_metadata",
]);

type ReplicaState = keyof typeof REPLICA_STATES;

export function topicPage(scope: Scope, name: string): Child {
  // On other tabs, the page number belongs to another table.
  const source = feed(scope, "topic", () =>
    ({ name, ...pageQuery(), ...(parameter("tab") !== undefined && { offset: 0 }) }));
  const edit = (config: Config) =>
    !config.read_only && changeButton("Edit", () => configureTopic(name, config), "small");
  const figures = live(scope, source, topicFigures);
  // The records need the height of the window.
  watch(scope, () => parameter("tab") === "records", () => {
    figures.hidden = parameter("tab") === "records";
  });
  return [
    pageHeader(name, "Topics",
      changeButton("Produce record", () => produceRecord(name), "primary"),
      changeButton("Elect preferred leaders", () => electLeaders(name)),
      dependent(scope, source, protectionButton),
      !INTERNAL_TOPICS.has(name) && [
        changeButton("Add partitions", () => addPartitions(name)),
        changeButton("Delete topic", () => deleteTopic(name), "destructive"),
      ]),
    findingsAbout(scope, "topic", name),
    figures,
    dependent(scope, source, deletionNotices),
    tabs(scope, [
      { id: "partitions", title: "Partitions", build: (tab) => dependent(tab, source, replicaMap) },
      { id: "records", title: "Records", build: (tab) => recordBrowser(tab, name) },
      { id: "groups", title: "Groups", build: (tab) => groupListing(tab, name) },
      {
        id: "configuration",
        title: "Configuration",
        build: (tab) => configListing(tab, { kind: "topic", name }, edit),
      },
      {
        id: "events",
        title: "Events",
        build: (tab) => eventListing(tab, { kinds: ALL_KINDS, query: { topic: name } }),
      },
    ]),
  ];
}

function topicFigures({ topic, tiers }: TopicDetail): HTMLElement {
  return stats(
    stat("Partitions", count(topic.partitions)),
    stat("Replication factor", [topic.replication_factor, replicationBadge(topic)]),
    stat(tiers ? "Local size" : "Size", bytes(topic.size), `Records: ${count(topic.records)}`),
    ...(tiers ? [
      stat("Remote size", bytes(tiers.remote_size)),
      stat("To upload", bytes(tiers.backlog_size)),
    ] : []),
    stat("Records in", rate(topic.records_in)),
    stat("Bytes in", byteRate(topic.bytes_in)),
    stat("Bytes out", byteRate(topic.bytes_out)));
}

function protectionButton({ topic: { name, protected_by } }: TopicDetail): HTMLElement {
  if (protected_by === null) return changeButton("Protect", () => protectTopic(name));
  return changeButton("Unprotect", () => unprotectTopic(protected_by));
}

function deletionNotices({ topic, lost_on_deletion }: TopicDetail): Child {
  return [
    topic.protected_by !== null && notice("good", "Protected against deletion",
      "By the entry ", h("code", {}, topic.protected_by), " of cairn.protected.topics."),
    lost_on_deletion !== null && notice("info", "The console does not delete internal topics",
      `Deleting this topic erases ${lost_on_deletion}.`),
  ];
}

const TIER_COLUMNS: Column<Partition>[] = [
  { title: "Local start", kind: "number", cell: ({ tiers }) => count(tiers?.local_start ?? null) },
  { title: "Remote size", kind: "number", cell: ({ tiers }) => bytes(tiers?.remote_size ?? null) },
  { title: "To upload", kind: "number", cell: ({ tiers }) => bytes(tiers?.backlog_size ?? null) },
];

function replicaMap({ topic, brokers, tiers, partitions }: TopicDetail): HTMLElement {
  const columns: Column<Partition>[] = [
    {
      title: "Partition",
      cell: ({ index, leader, replicas }) => [
        h("a.name", {
          href: href("topics", topic.name, { tab: "records", partition: index }),
          title: "Show its records",
        }, `Partition ${index}`),
        leader === null && badge("No leader", "critical"),
        leader !== null && leader !== replicas[0] && badge("Leader not preferred"),
      ],
    },
    ...brokers.map((id): Column<Partition> => ({
      title: `Broker ${id}`,
      kind: "center",
      cell: (partition) => partition.replicas.includes(id) && replicaMark(stateOf(partition, id)),
    })),
    { title: "Start offset", kind: "number", cell: ({ start }) => count(start) },
    { title: "End offset", kind: "number", cell: ({ end }) => count(end) },
    { title: tiers ? "Local size" : "Size", kind: "number", cell: ({ size }) => bytes(size) },
    ...(tiers ? TIER_COLUMNS : []),
  ];
  const legend = Object.entries(REPLICA_STATES).map(([state, [, label]]) =>
    h("span", {}, replicaMark(state as ReplicaState), label));
  return card(null,
    h("div.toolbar.replica-legend", { "aria-hidden": "true" }, legend),
    table({ key: (partition) => partition.index, columns }, partitions.items),
    pager(partitions.total));
}

function stateOf({ leader, isr, offline, adding }: Partition, broker: number): ReplicaState {
  if (broker === leader) return "leader";
  if (offline.includes(broker)) return "offline";
  if (isr.includes(broker)) return "follower";
  return adding.includes(broker) ? "adding" : "behind";
}

function replicaMark(state: ReplicaState): HTMLElement {
  const [symbol, label] = REPLICA_STATES[state];
  const properties = { "data-state": state, role: "img", title: label, "aria-label": label };
  return h("span.replica", properties, symbol);
}
