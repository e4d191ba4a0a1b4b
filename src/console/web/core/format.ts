// SPDX-License-Identifier: Apache-2.0
// Numbers, sizes and times as text. 64-bit integers stay exact; null is shown as a dash.
import type { Int64, Time } from "../api/types";

export const UNKNOWN = "–";

const BYTE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];
const integers = new Intl.NumberFormat("en-US");
const decimals = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 3 });

export function count(value: Int64 | number | bigint | null): string {
  if (value === null) return UNKNOWN;
  return integers.format(typeof value === "string" ? BigInt(value) : value);
}

export function plural(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? "" : "s"}`;
}

export function decimal(value: number): string {
  if (Math.abs(value) >= 100) return count(Math.round(value));
  return decimals.format(Math.round(value * 100) / 100);
}

export function bytes(value: Int64 | number | null): string {
  if (value === null) return UNKNOWN;
  let amount = Number(value);
  let unit = 0;
  for (; amount >= 1024 && unit < BYTE_UNITS.length - 1; unit++) amount /= 1024;
  return `${decimal(amount)} ${BYTE_UNITS[unit] ?? ""}`;
}

export function byteRate(value: number | null): string {
  return value === null ? UNKNOWN : `${bytes(value)}/s`;
}

export function rate(value: number | null): string {
  return value === null ? UNKNOWN : `${decimal(value)}/s`;
}

export function milliseconds(value: number): string {
  return value < 1000 ? `${decimal(value)} ms` : `${decimal(value / 1000)} s`;
}

export function duration(seconds: number | null): string {
  if (seconds === null) return UNKNOWN;
  const whole = Math.max(0, Math.round(seconds));
  const minutes = Math.floor(whole / 60);
  const hours = Math.floor(minutes / 60);
  if (whole < 120) return `${whole} s`;
  if (hours < 1) return `${minutes} min`;
  if (hours < 48) return `${hours} h ${minutes % 60} min`;
  return `${count(Math.floor(hours / 24))} days`;
}

export function age(time: Time | null, now: Time = Date.now()): string {
  return time === null ? UNKNOWN : duration((now - time) / 1000);
}

export function ago(time: Time | null, now: Time = Date.now()): string {
  return time === null ? UNKNOWN : `${age(time, now)} ago`;
}

/** YYYY-MM-DD HH:MM:SS.mmm in the browser's time zone, or the number if it is no such date. */
export function timestamp(time: Time | Int64): string {
  const date = new Date(Number(time));
  if (!(Number(time) >= 0 && date.getFullYear() < 9999)) return String(time);
  const local = new Date(date.getTime() - date.getTimezoneOffset() * 60_000);
  return local.toISOString().slice(0, 23).replace("T", " ");
}

export function clock(time: Time): string {
  return timestamp(time).slice(11, 19);
}

/** Omits the date if it is today. */
export function moment(time: Time): string {
  const isToday = new Date(time).toDateString() === new Date().toDateString();
  return isToday ? clock(time) : timestamp(time).slice(0, 19);
}

export function sentence(text: string): string {
  // A first word such as orders-2 or read_committed is a name, and keeps its case.
  if (/^\S*(-\d+,? |[_.]\S)/.test(text)) return text;
  return text.charAt(0).toUpperCase() + text.slice(1);
}
