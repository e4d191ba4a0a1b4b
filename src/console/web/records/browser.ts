// SPDX-License-Identifier: Apache-2.0
// The Records tab of a topic: the controls, the progress of the reader, and the records.
import type { TopicRecord } from "../api/types";
import { produced } from "../changes/proposals";
import { type Child, h, patch } from "../core/dom";
import { bytes, count, plural, timestamp } from "../core/format";
import { parameter, replaceParameters, watch } from "../core/router";
import { Scope } from "../core/scope";
import { icon } from "../ui/icons";
import { errorNotice, errorState, skeleton } from "../ui/live";
import { tableOf } from "../ui/table";
import { badge, button, card, emptyState, notice } from "../ui/widgets";
import { preview } from "./content";
import { recordControls, selectedRecords } from "./controls";
import { recordDetail, recordId } from "./detail";
import { saveRecords } from "./download";
import { MAX_LISTED, Reader } from "./reader";

export function recordBrowser(scope: Scope, topic: string): HTMLElement {
  const region = h("div.live");
  let reader: Reader | undefined;
  let reading: Scope | undefined;
  // A link to a record shows it even if findings fill the top of the page.
  let isLinked = expandedIds().length > 0;
  const redraw = () => {
    if (reader) patch(region, statusBar(topic, reader), results(topic, reader, redraw));
    const linked = isLinked && region.querySelector("[aria-expanded=true]");
    if (!linked) return;
    linked.scrollIntoView({ block: "center" });
    isLinked = false;
  };
  const restart = () => {
    reading?.end();
    reading = new Scope(scope);
    const isExpanded = (record: TopicRecord) => expandedIds().includes(recordId(record));
    reader = new Reader(reading, selectedRecords(topic), { changed: redraw, isExpanded });
    reader.resume();
  };
  watch(scope, () => selectedRecords(topic), restart);
  watch(scope, () => [expandedIds(), parameter("key_as"), parameter("value_as")], redraw);
  scope.listen(produced, topic, () => {
    if (reader?.selection.query.from === "newest") restart();
  });
  return card(null, recordControls(scope, restart), region);
}

function expandedIds(): string[] {
  return parameter("open")?.split(" ") ?? [];
}

function toggle(id: string): void {
  const ids = expandedIds();
  const next = ids.includes(id) ? ids.filter((other) => other !== id) : [...ids, id];
  replaceParameters({ open: next.join(" ") });
}

function statusBar(topic: string, reader: Reader): HTMLElement {
  const { state, isTail, scanned, remaining, records } = reader;
  const isRunning = state === "running";
  const total = scanned + Number(remaining);
  const resumeLabel = { failed: "Retry", full: "Load more" }[state as string] ?? "Continue";
  return h("div.reader-status", { "data-state": state },
    isRunning && isTail && h("span.pulse"),
    h("span.text", {}, statusText(reader)),
    isRunning && !isTail && h("progress", { max: total || 1, value: total > 0 && scanned }),
    h("div.actions", {},
      state !== "complete" && (isRunning
        ? button(isTail ? "Pause" : "Cancel", () => reader.cancel(), "small")
        : button(resumeLabel, () => reader.resume(), "small")),
      records.length > 0 && h("button.button.small", {
        key: "download",
        title: "Save the listed records as JSON lines",
        click: () => void saveRecords(topic, reader.records),
      }, icon("download"), "Download")));
}

function statusText(reader: Reader): string {
  const { state, isTail, isSearch, selection, found, scanned, remaining } = reader;
  const amount =
    isSearch ? `${count(found)} found in ${plural(scanned, "record")}` : plural(found, "record");
  const isBackward = selection.query.direction === "backward";
  const prefix = {
    running: isTail ? "Live" : "Reading",
    complete: isBackward ? "Reached the oldest record" : "Reached the end",
    full: "Reached the limit",
    bounded: "Paused at the search limit",
    cancelled: isTail ? "Paused" : "Cancelled",
    failed: "Failed",
  }[state];
  return [
    `${prefix}: ${amount}`,
    remaining > 0n && `${count(remaining)} ${isBackward ? "older " : ""}offsets remain`,
    found > MAX_LISTED && `the last ${MAX_LISTED} are listed`,
  ].filter(Boolean).join(", ");
}

function results(topic: string, reader: Reader, redraw: () => void): Child {
  const { records, error, problems } = reader;
  if (records.length === 0 && error) return errorState(error);
  const expanded = expandedIds();
  const rows = (reader.isTail ? [...records].reverse() : records).map((record) => {
    const id = recordId(record);
    const isExpanded = expanded.includes(id);
    return [
      recordRow(record, { isExpanded }),
      isExpanded && h("tr.expanded", { key: `${id} detail` },
        h("td", { colspan: 7 }, recordDetail(topic, record, redraw))),
    ];
  });
  return [
    error && errorNotice(error),
    problems.size > 0 && notice("warning", "Some records could not be read",
      [...problems].map((problem) => h("div", {}, problem))),
    records.length === 0 ? noRecords(reader) : h("div.records", {}, tableOf([
      h("th", { "aria-label": "Details" }),
      h("th", {}, "Timestamp"), h("th.number", {}, "Partition"), h("th.number", {}, "Offset"),
      h("th", {}, "Key"), h("th", {}, "Value"), h("th.number", {}, "Size"),
    ], rows)),
  ];
}

function noRecords(reader: Reader): HTMLElement {
  const { state, isTail, isSearch } = reader;
  if (state === "running" && !(isTail && reader.hasPosition())) return skeleton();
  if (isTail) return emptyState("No new records yet", "New records appear here.", "overview");
  if (state !== "complete") return emptyState("No records so far", "Continue to read the rest.");
  return isSearch
    ? emptyState("No records match", "The search is case-sensitive.", "search")
    : emptyState("No records", "The selected partitions have no records from this position on.");
}

function recordRow(record: TopicRecord, { isExpanded }: { isExpanded: boolean }): HTMLElement {
  const { partition, offset, key, value } = record;
  const id = recordId(record);
  // The button has no handler: its clicks reach the row.
  return h("tr.record-row", { key: id, click: () => toggle(id) },
    h("td", {}, h("button.icon-button", {
      "aria-expanded": String(isExpanded),
      "aria-label": `Partition ${partition}, offset ${offset}`,
    }, icon("chevron"))),
    h("td.muted", {}, timestamp(record.timestamp)),
    h("td.number", {}, partition),
    h("td.number", {}, offset),
    h("td.preview.key", {}, preview(key, parameter("key_as"))),
    h("td.preview.value", {},
      transactionBadge(record), preview(value, parameter("value_as"))),
    h("td.number.muted", {}, bytes((key?.size ?? 0) + (value?.size ?? 0))));
}

/** A read_committed consumer gets none of the records that have a badge. */
function transactionBadge({ transaction }: TopicRecord): Child {
  if (transaction === "aborted") return badge("Aborted", "critical");
  if (transaction === "open") return badge("Open transaction", "warning");
  return transaction === "unknown" && badge("Behind an open transaction", "warning");
}
