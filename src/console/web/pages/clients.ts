// SPDX-License-Identifier: Apache-2.0
// The Clients page with connections, rejections and open transactions, and the page of one client.
import type { Transaction } from "../api/types";
import { type Child, h } from "../core/dom";
import { age, ago, bytes, count, milliseconds, moment, sentence, UNKNOWN } from "../core/format";
import { parameter } from "../core/router";
import type { Scope } from "../core/scope";
import { CLIENT_KINDS, eventListing } from "../ui/events";
import { filterCheckbox } from "../ui/fields";
import { findingsAbout } from "../ui/findings";
import { listing } from "../ui/listing";
import { type Tab, tabs } from "../ui/tabs";
import {
  badge, brokerLink, copy, iconButton, link, muted, pageHeader, type Tone,
} from "../ui/widgets";

const TRANSACTION_TONES: Record<Transaction["state"], Tone> =
  { open: "info", overdue: "warning", hanging: "critical", unknown: "neutral" };

export function clientsPage(scope: Scope): Child {
  const transactions = { id: "transactions", title: "Transactions", build: transactionListing };
  return [pageHeader("Clients", null), tabs(scope, [...clientTabs(), transactions])];
}

export function clientPage(scope: Scope, id: string): Child {
  return [
    pageHeader(id === "" ? "Clients without an ID" : id, "Clients"),
    id !== "" && findingsAbout(scope, "client", id),
    tabs(scope, clientTabs(id)),
  ];
}

function clientTabs(clientId?: string): [Tab, Tab] {
  return [
    {
      id: "connections",
      title: "Connections",
      build: (tab) => connectionListing(tab, clientId),
    },
    {
      id: "events",
      title: "Throttling and rejections",
      build: (tab) => eventListing(tab, { kinds: CLIENT_KINDS, query: { client_id: clientId } }),
    },
  ];
}

function connectionListing(scope: Scope, clientId?: string): HTMLElement {
  const twoLines = (first: Child, second: Child) => [first, h("p.documentation", {}, second)];
  return listing(scope, "connections", {
    noun: "connection",
    emptyHint: "Open connections of producers, consumers and tools appear here.",
    query: () => ({ client_id: clientId, internal: parameter("internal") }),
    filters: clientId === undefined &&
      filterCheckbox(scope, "internal", "Show connections of brokers and consoles"),
    key: ({ broker, host, port }) => `${broker} ${host} ${port}`,
    columns: [
      {
        title: "Client ID",
        sort: "client_id",
        kind: "wide",
        cell: (c) => twoLines(link("clients", c.client_id), c.software),
      },
      { title: "Address", sort: "host", cell: (c) => twoLines(`${c.host}:${c.port}`, c.principal) },
      { title: "Broker", cell: (c) => twoLines(brokerLink(c.broker), c.listener) },
      { title: "Opened", sort: "opened", kind: "number", cell: (c) => moment(c.opened) },
      {
        title: "Requests",
        sort: "requests",
        kind: "number",
        cell: (c) => twoLines(count(c.requests), ago(c.last_request)),
      },
      { title: "In", sort: "bytes_in", kind: "number", cell: (c) => bytes(c.bytes_in) },
      { title: "Out", sort: "bytes_out", kind: "number", cell: (c) => bytes(c.bytes_out) },
      {
        title: "Throttled",
        sort: "throttled_ms",
        kind: "number",
        cell: ({ throttled_ms: time }) =>
          time === "0" ? muted(UNKNOWN) : badge(milliseconds(Number(time)), "warning"),
      },
    ],
  });
}

function transactionListing(scope: Scope): HTMLElement {
  return listing(scope, "transactions", {
    noun: "open transaction",
    emptyHint: "An open transaction blocks read_committed consumers until it ends.",
    key: ({ producer_id, topic, partition }) => `${producer_id} ${topic}-${partition}`,
    columns: [
      {
        title: "Transactional ID",
        kind: "wide",
        cell: ({ transactional_id, producer_id }) => [
          transactional_id ?? muted("Unknown"),
          h("p.documentation", {}, `Producer ${producer_id}`),
        ],
      },
      { title: "State", cell: ({ state }) => badge(sentence(state), TRANSACTION_TONES[state]) },
      { title: "Partition", cell: (t) => link("topics", t.topic, `${t.topic}-${t.partition}`) },
      { title: "First offset", kind: "number", cell: (t) => count(t.start_offset) },
      { title: "Open for", kind: "number", cell: (t) => age(t.started) },
      { title: "Last write", kind: "number", cell: (t) => ago(t.last_write) },
      {
        title: "Blocked groups",
        cell: ({ blocked_groups: groups }) => groups.length === 0
          ? muted("None")
          : h("div.names", {}, groups.map((group) => link("groups", group))),
      },
      {
        title: "Abort command",
        kind: "center",
        cell: ({ command }) => iconButton("copy", `Copy: ${command}`, () => copy(command)),
      },
    ],
  });
}
