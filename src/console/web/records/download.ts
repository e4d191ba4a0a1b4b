// SPDX-License-Identifier: Apache-2.0
// Saves the listed records as JSON lines.
import { asApiError, get } from "../api/client";
import type { Content, TopicRecord } from "../api/types";
import { h } from "../core/dom";
import { plural } from "../core/format";
import { toast } from "../ui/toast";
import { decode } from "./content";

const DOWNLOAD_START_MS = 10_000;

/** The list has only the start of a large record, so such records are read again. */
export async function saveRecords(topic: string, records: TopicRecord[]): Promise<void> {
  const large = records.filter((record) => record.truncated).length;
  if (large > 0) toast(`Reading ${plural(large, "large record")} in full.`);
  const lines = [];
  for (const listed of records) {
    const { partition, offset } = listed;
    try {
      const query = { topic, partition, offset, part: "record" };
      lines.push(new Blob([lineOf(topic, listed.truncated ? await get("record", query) : listed)]));
    } catch (error) {
      toast(`Nothing was saved: ${asApiError(error).message}`);
      return;
    }
  }
  const url = URL.createObjectURL(new Blob(lines, { type: "application/x-ndjson" }));
  h("a", { href: url, download: `${topic}.jsonl` }).click();
  setTimeout(() => URL.revokeObjectURL(url), DOWNLOAD_START_MS);
}

function lineOf(topic: string, record: TopicRecord): string {
  return `${JSON.stringify({
    topic,
    ...record,
    truncated: undefined,
    key: exported(record.key),
    value: exported(record.value),
    headers: record.headers.map(({ name, value }) => ({ name, value: exported(value) })),
  })}\n`;
}

/** Text is a string. Anything else keeps the API's form, with base64 and the decoded JSON. */
function exported(content: Content | null): Content | string | null {
  if (content === null || content.schema?.json !== undefined) return content;
  const { text, isText } = decode(content);
  return isText ? text : content;
}
