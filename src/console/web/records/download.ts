// SPDX-License-Identifier: Apache-2.0
// Saves the listed records as JSON lines.
import type { Content, TopicRecord } from "../api/types";
import { h } from "../core/dom";
import { decode } from "./content";

const DOWNLOAD_START_MS = 10_000;

export function saveRecords(topic: string, records: TopicRecord[]): void {
  const lines = records.map((record) => `${JSON.stringify({
    topic,
    ...record,
    key: exported(record.key),
    value: exported(record.value),
    headers: record.headers.map(({ name, value }) => ({ name, value: exported(value) })),
  })}\n`);
  const url = URL.createObjectURL(new Blob(lines, { type: "application/x-ndjson" }));
  h("a", { href: url, download: `${topic}.jsonl` }).click();
  setTimeout(() => URL.revokeObjectURL(url), DOWNLOAD_START_MS);
}

/** Complete text is a string. Anything else keeps the API's form: size, base64 and truncated. */
function exported(content: Content | null): Content | string | null {
  if (content === null || content.truncated) return content;
  const { text, isText } = decode(content);
  return isText ? text : content;
}
