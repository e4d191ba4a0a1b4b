// SPDX-License-Identifier: Apache-2.0
// Reads, searches or tails a topic as a series of bounded requests that can be cancelled.
import { type ApiError, asApiError, get, type Query } from "../api/client";
import type { Records, TopicRecord } from "../api/types";
import { Scope } from "../core/scope";

export const MAX_LISTED = 500;
const SEARCH_RECORDS = 1_000_000;
const SEARCH_MS = 30_000;
const TAIL_BATCH = 100;
const TAIL_PAUSE_MS = 250;
const RETRY_PAUSE_MS = 1000;
const MAX_PROBLEMS = 20;

/** Every state but "running" and "complete" can be resumed. */
type State = "running" | "complete" | "full" | "bounded" | "cancelled" | "failed";

export interface Selection {
  /** The parameters of the `records` operation, except limit, cursor and wait. */
  query: Query;
  limit: number;
}

export class Reader {
  /** In the order in which they were read; the earliest are dropped beyond MAX_LISTED. */
  records: TopicRecord[] = [];
  state: State = "running";
  scanned = 0;
  found = 0;
  remaining = 0n;
  error?: ApiError;
  readonly problems = new Set<string>();
  readonly isTail: boolean;
  readonly isSearch: boolean;
  private cursor?: string;
  private running?: Scope;

  constructor(
    private readonly scope: Scope,
    readonly selection: Selection,
    private readonly view: { changed: () => void; isExpanded: (record: TopicRecord) => boolean },
  ) {
    this.isTail = selection.query.from === "end";
    this.isSearch = (selection.query.search ?? selection.query.field) !== undefined;
  }

  resume(): void {
    const running = new Scope(this.scope);
    this.running = running;
    this.state = "running";
    this.error = undefined;
    this.view.changed();
    void this.read(running).then((state) => {
      if (!running.hasEnded()) this.stop(state);
    });
  }

  cancel(): void {
    this.stop("cancelled");
  }

  hasPosition(): boolean {
    return this.cursor !== undefined;
  }

  private stop(state: State): void {
    this.running?.end();
    this.state = state;
    this.view.changed();
  }

  private async read(running: Scope): Promise<State> {
    const wanted = this.found + this.selection.limit;
    const scanLimit = this.scanned + SEARCH_RECORDS;
    const deadline = Date.now() + SEARCH_MS;
    for (;;) {
      const response = await this.request(running, this.isTail ? TAIL_BATCH : wanted - this.found);
      if (running.hasEnded()) return "cancelled";
      if (response) this.add(response);
      else if (!this.mayRetry()) return "failed";
      if (!this.isTail) {
        if (response?.at_end) return "complete";
        if (this.found >= wanted) return "full";
        if (this.scanned >= scanLimit || Date.now() > deadline) return "bounded";
      }
      this.view.changed();
      if (!response) await running.pause(RETRY_PAUSE_MS);
      else if (this.isTail || response.scanned === 0) await running.pause(TAIL_PAUSE_MS);
    }
  }

  private mayRetry(): boolean {
    return this.isTail ? this.error?.isTransient === true : this.error?.status === 429;
  }

  private async request(running: Scope, limit: number): Promise<Records | undefined> {
    const { cursor } = this;
    const wait = this.isTail && this.hasPosition();
    const query = { ...this.selection.query, cursor, limit, wait: wait || undefined };
    try {
      return await get("records", query, running.signal);
    } catch (error) {
      if (!running.hasEnded()) this.error = asApiError(error);
      return undefined;
    }
  }

  private add(response: Records): void {
    this.error = undefined;
    this.cursor = response.cursor;
    this.scanned += response.scanned;
    this.found += response.items.length;
    this.remaining = BigInt(response.remaining);
    // A tail outlasts a failover, so it shows only current problems.
    if (this.isTail) this.problems.clear();
    for (const problem of response.problems) {
      if (this.problems.size < MAX_PROBLEMS) this.problems.add(problem);
    }
    const all = [...this.records, ...response.items];
    this.records = all.filter((record, index) =>
      index >= all.length - MAX_LISTED || this.view.isExpanded(record));
  }
}
