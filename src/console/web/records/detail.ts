// SPDX-License-Identifier: Apache-2.0
// An expanded record: its key and value in a chosen format, its headers, and downloads.
import { apiUrl } from "../api/client";
import type { Content, TopicRecord } from "../api/types";
import { type Child, h } from "../core/dom";
import { bytes } from "../core/format";
import { href, parameter } from "../core/router";
import { icon } from "../ui/icons";
import { copy, iconButton, muted } from "../ui/widgets";
import {
  decode, type Format, formatFor, formatsOf, indentedJson, preview, textIn, visible,
} from "./content";

const SCHEMA_FORMATS = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };

const chosenFormats = new WeakMap<Content, Format>();

export function recordId({ partition, offset }: TopicRecord): string {
  return `${partition}-${offset}`;
}

export function recordAddress(topic: string, partition: number, offset: string): string {
  return href("topics", topic,
    { tab: "records", partition, from: "offset", at: offset, open: `${partition}-${offset}` });
}

export function recordDetail(topic: string, record: TopicRecord, redraw: () => void): HTMLElement {
  const { partition, offset, headers } = record;
  const part = (name: "key" | "value", title: string) => {
    const content = record[name];
    if (content === null) return h("header", {}, h("h3", {}, title), muted("null"));
    const url = apiUrl("record", { topic, partition, offset, part: name });
    const download = h("a.icon-button", {
      href: url,
      download: `${topic}-${recordId(record)}.${name}`,
      title: `Download the ${name}`,
      "aria-label": `Download the ${name}`,
    }, icon("download"));
    return contentView(title, content, download, redraw);
  };
  return h("div.record", {},
    part("value", "Value"),
    h("div.stack", {},
      part("key", "Key"),
      h("section", {},
        h("header", {}, h("h3", {}, "Headers"), headers.length === 0 && muted("none")),
        h("dl.headers", {}, headers.map(({ name, value }) =>
          [h("dt", {}, name), h("dd", {}, headerValue(value))]))),
      h("a", { href: recordAddress(topic, partition, offset) }, "Link to this record")));
}

function headerValue(value: Content | null): Child {
  if (value === null || value.size === 0 || !decode(value).isText) return preview(value);
  return [decode(value).text, value.truncated && muted(` … (${bytes(value.size)})`)];
}

function contentView(title: string, content: Content, download: Child, redraw: () => void) {
  const formats = formatsOf(content);
  const wanted = chosenFormats.get(content) ?? parameter(`${title.toLowerCase()}_as`);
  const format = formatFor(content, wanted);
  const choose = (choice: Format) => {
    chosenFormats.set(content, choice);
    redraw();
  };
  const plain = textIn(content, format);
  const { schema } = content;
  const isCut = format === "Schema" ? schema?.truncated : content.truncated;
  const length = format === "Schema" ? plain.length : decode(content).bytes.length;
  const shown = isCut ? `first ${bytes(length)} of ` : "";
  return h("section", {},
    h("header", {},
      h("h3", {}, title),
      muted(shown + bytes(content.size)),
      schema?.format && muted(`${SCHEMA_FORMATS[schema.format]}, schema ${schema.id}`),
      h("div.segments", { role: "group", "aria-label": `${title} format` }, formats.map((one) =>
        h("button", { "aria-pressed": String(one === format), click: () => choose(one) }, one))),
      iconButton("copy", `Copy the ${title.toLowerCase()}`, () => copy(plain)),
      download),
    schema?.error !== undefined && h("p.undecoded", {}, `Not decoded: ${schema.error}`),
    h("pre", { "data-format": format, tabindex: 0 },
      format === "JSON" || format === "Schema" ? indentedJson(plain) : visible(plain)));
}
