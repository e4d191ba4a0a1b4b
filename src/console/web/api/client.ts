// SPDX-License-Identifier: Apache-2.0
// Requests to the console's API, typed by their path.
import type * as api from "./types";

export interface Reads {
  session: api.Session;
  overview: api.Overview;
  findings: api.Diagnosis;
  events: api.Page<api.ClusterEvent>;
  brokers: api.Brokers;
  broker: api.BrokerDetail;
  balance: api.Balance;
  configs: api.Page<api.Config>;
  topics: api.Page<api.Topic>;
  topic: api.TopicDetail;
  records: api.Records;
  /** With part=record. */
  record: api.TopicRecord;
  groups: api.Page<api.Group>;
  group: api.GroupDetail;
  "group/members": api.Page<api.Member>;
  "group/offsets": api.Page<api.GroupOffset>;
  connections: api.Page<api.Connection>;
  transactions: api.Page<api.Transaction>;
  users: api.Page<api.User>;
  acls: api.Page<api.Acl>;
  quotas: api.Page<api.Quota>;
  permission: api.Permission;
}

export type ChangePath =
  | "topic/create"
  | "topic/configure"
  | "topic/delete"
  | "topic/protect"
  | "topic/unprotect"
  | "record/produce"
  | "topic/partitions"
  | "group/reset"
  | "group/delete"
  | "acl/add"
  | "acl/remove"
  | "user/set"
  | "user/remove"
  | "leaders/elect";

type Writes = Record<ChangePath, api.Change> & Record<"login" | "logout", api.Session>;

/** Parameters that are undefined are omitted. */
export type Query = Record<string, string | number | boolean | undefined>;

export class ApiError extends Error {
  /** The status is 0 if no broker responded. */
  constructor(readonly status: number, readonly code: string, message: string) {
    super(message);
  }

  get isTransient(): boolean {
    return this.status === 0 || this.status === 429 || this.status >= 500;
  }
}

export function asApiError(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  return new ApiError(400, "", error instanceof Error ? error.message : String(error));
}

/** Emits "reachable", "unreachable" and "login-required". */
export const connection = new EventTarget();

// Browsers allow six connections per origin, and share them among tabs.
const MAX_IN_FLIGHT = 3;
const READ_TIMEOUT_MS = 15_000;
const WRITE_TIMEOUT_MS = 60_000;

let inFlight = 0;
const waiting: (() => void)[] = [];

export function apiUrl(path: string, query: Query = {}): string {
  const pairs = Object.entries(query).flatMap(([name, value]) =>
    value === undefined ? [] : [`${name}=${encodeURIComponent(value)}`]);
  return `api/v1/${path}${pairs.length > 0 ? "?" : ""}${pairs.join("&")}`;
}

export function get<Path extends keyof Reads>(path: Path, query?: Query, signal?: AbortSignal) {
  return request(apiUrl(path, query), {}, READ_TIMEOUT_MS, signal) as Promise<Reads[Path]>;
}

export function post<Path extends keyof Writes>(path: Path, body: object) {
  const headers = { "Content-Type": "application/json" };
  const options = { method: "POST", headers, body: JSON.stringify(body) };
  return request(apiUrl(path), options, WRITE_TIMEOUT_MS) as Promise<Writes[Path]>;
}

async function request(url: string, options: RequestInit, timeout: number, signal?: AbortSignal) {
  if (inFlight < MAX_IN_FLIGHT) inFlight++;
  else await new Promise<void>((resolve) => waiting.push(resolve));
  try {
    const limits = [AbortSignal.timeout(timeout), ...(signal ? [signal] : [])];
    const body = await exchange(url, { ...options, signal: AbortSignal.any(limits) });
    connection.dispatchEvent(new Event("reachable"));
    return body;
  } catch (error) {
    signal?.throwIfAborted();
    const failure = error instanceof ApiError
      ? error
      : new ApiError(0, "", "The broker that serves this console did not respond.");
    connection.dispatchEvent(new Event(failure.status === 0 ? "unreachable" : "reachable"));
    if (failure.status === 401) connection.dispatchEvent(new Event("login-required"));
    throw failure;
  } finally {
    const next = waiting.shift();
    if (next) next();
    else inFlight--;
  }
}

async function exchange(url: string, options: RequestInit): Promise<unknown> {
  const response = await fetch(url, { ...options, cache: "no-store" });
  if (response.ok) return response.json();
  const body = (await response.json().catch(() => null)) as Partial<api.Failure> | null;
  if (body?.error?.code) throw new ApiError(response.status, body.error.code, body.error.message);
  // A proxy reports an unreachable broker with one of these, and with a body of its own.
  const status = [502, 503, 504].includes(response.status) ? 0 : response.status;
  throw new ApiError(status, "", `The request failed with HTTP status ${response.status}.`);
}
