// SPDX-License-Identifier: Apache-2.0
// A key, value or header as text, as indented JSON, or in hexadecimal.
import type { Content } from "../api/types";
import { type Child, h } from "../core/dom";

const HEX_BYTES_PER_LINE = 16;
const PREVIEW_LENGTH = 200;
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
  const isText = !/\uFFFD|[^\P{Cc}\t\n\r]/u.test(text);
  const isJson = isText && /^\s*[{[]/.test(text) && (content.truncated || parses(text));
  const result = { bytes, text, isText, isJson };
  decoded.set(content, result);
  return result;
}

export function preview(content: Content | null): Child {
  if (content === null) return h("span.muted", {}, "null");
  if (content.size === 0) return h("span.muted", {}, "empty");
  const { bytes, text, isText } = decode(content);
  if (isText) return text.slice(0, PREVIEW_LENGTH);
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

export function hexDump(bytes: Uint8Array): string {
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
