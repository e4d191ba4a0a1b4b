// SPDX-License-Identifier: Apache-2.0
// A key, value or header as decoded by its schema, as text, JSON, a number or a UUID, or in
// hexadecimal.
import type { Content } from "../api/types";
import { type Child, h } from "../core/dom";

const HEX_BYTES_PER_LINE = 16;
const PREVIEW_LENGTH = 200;
// It begins the color codes of log lines.
const ESCAPE = "\u001B";
// Without a limit, the indentation of deeply nested values grows quadratically.
const MAX_INDENT = 32;
// A string that is not closed is the end of a truncated value.
const JSON_TOKEN = /"(?:[^"\\]|\\.)*"?|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g;

export interface Decoded {
  bytes: Uint8Array;
  /** Invalid UTF-8 is replaced with U+FFFD. */
  text: string;
  isText: boolean;
  isJson: boolean;
}

const decoded = new WeakMap<Content, Decoded>();

export function decode(content: Content): Decoded {
  const known = decoded.get(content);
  if (known) return known;
  const bytes = Uint8Array.from(atob(content.base64), (character) => character.charCodeAt(0));
  // As a stream, the decoder omits a character that the truncation has split.
  const text =
    new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes, { stream: content.truncated });
  const isText = !/\uFFFD|[^\P{Cc}\t\n\r]/u.test(text.replaceAll(ESCAPE, ""));
  const isJson = isText && /^\s*[{[]/.test(text) && (content.truncated || parses(text));
  const result = { bytes, text, isText, isJson };
  decoded.set(content, result);
  return result;
}

export type Format = "Schema" | "JSON" | "Text" | "Hex" | "Integer" | "Float" | "UUID";

/** The formats that can show the content. The first is the likeliest. */
export function formatsOf(content: Content): Format[] {
  const { isText, isJson } = decode(content);
  const { size, schema } = content;
  const possible: [Format, boolean][] = [
    ["Schema", schema?.json !== undefined], ["JSON", isJson], ["Text", isText], ["Hex", true],
    ["Text", !isText], ["Integer", [2, 4, 8].includes(size)], ["Float", [4, 8].includes(size)],
    ["UUID", size === 16],
  ];
  return possible.filter(([, fits]) => fits).map(([format]) => format);
}

/** The wanted format if it can show the content, and else the likeliest. */
export function formatFor(content: Content, wanted?: string): Format {
  const formats = formatsOf(content);
  return formats.find((format) => format === wanted) ?? formats[0] ?? "Hex";
}

/** Numbers are big-endian, as Kafka's serializers write them. */
export function textIn(content: Content, format: Format): string {
  const { bytes, text } = decode(content);
  const view = new DataView(bytes.buffer);
  switch (format) {
    case "Schema": return content.schema?.json ?? "";
    case "Hex": return hexDump(bytes);
    case "Integer": {
      const unsigned = BigInt(`0x${hexOf(bytes).replaceAll(" ", "")}`);
      return BigInt.asIntN(8 * bytes.length, unsigned).toString();
    }
    case "Float": return String(bytes.length === 4 ? view.getFloat32(0) : view.getFloat64(0));
    case "UUID": return hexOf(bytes).replaceAll(" ", "")
      .replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
    default: return text;
  }
}

/** Browsers show nothing for an escape character. */
export function visible(text: string): string {
  return text.replaceAll(ESCAPE, "\u241B");
}

export function preview(content: Content | null, wanted?: string): Child {
  if (content === null) return h("span.muted", {}, "null");
  const format = formatFor(content, wanted);
  if (content.size === 0 && format !== "Schema") return h("span.muted", {}, "empty");
  if (format !== "Hex") return visible(textIn(content, format).slice(0, PREVIEW_LENGTH));
  const { bytes } = decode(content);
  return [h("span.muted", {}, "hex "), hexOf(bytes.subarray(0, PREVIEW_LENGTH / 3))];
}

/** Works on the tokens of the text, because JSON.parse rounds 64-bit numbers. */
export function indentedJson(text: string): Child[] {
  const tokens = text.match(JSON_TOKEN) ?? [];
  let depth = 0;
  const newLine = () => `\n${"  ".repeat(Math.max(0, Math.min(depth, MAX_INDENT)))}`;
  return tokens.map((token, index) => {
    if (token === "{" || token === "[") {
      depth++;
      return token + newLine();
    }
    if (token === "}" || token === "]") {
      depth--;
      return newLine() + token;
    }
    if (token === ",") return token + newLine();
    if (token === ":") return ": ";
    if (!token.startsWith('"')) return h("span.json-literal", {}, token);
    return h(tokens[index + 1] === ":" ? "span.json-name" : "span.json-string", {}, token);
  });
}

function hexDump(bytes: Uint8Array): string {
  const lines = [];
  for (let start = 0; start < bytes.length; start += HEX_BYTES_PER_LINE) {
    const line = bytes.subarray(start, start + HEX_BYTES_PER_LINE);
    const position = start.toString(16).padStart(8, "0");
    const ascii = String.fromCharCode(...line).replace(/[^ -~]/g, ".");
    lines.push(`${position}  ${hexOf(line).padEnd(HEX_BYTES_PER_LINE * 3)} ${ascii}`);
  }
  return lines.join("\n");
}

function hexOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(" ");
}

function parses(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
