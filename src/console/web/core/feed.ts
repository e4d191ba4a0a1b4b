// SPDX-License-Identifier: Apache-2.0
// A response of the API that stays current: polled while the tab is visible, and requested again
// when its query changes with the address.
import { type ApiError, asApiError, get, type Query, type Reads } from "../api/client";
import { watch } from "./router";
import { Scope } from "./scope";

const POLL_INTERVAL_MS = 3000;
const RETRY_INTERVAL_MS = 2000;

export interface Feed<Value> {
  /** The last value remains during a transient error. */
  value?: Value;
  error?: ApiError;
  /** Calls the listener now, and after each response. */
  subscribe(scope: Scope, listener: () => void): void;
}

const refreshes = new EventTarget();

export function refreshFeeds(): void {
  refreshes.dispatchEvent(new Event("refresh"));
}

export function feed<Path extends keyof Reads>(
  scope: Scope,
  path: Path,
  query: () => Query = () => ({}),
): Feed<Reads[Path]> {
  const updates = new EventTarget();
  const state: Feed<Reads[Path]> = {
    subscribe(subscriber, listener) {
      subscriber.listen(updates, "update", listener);
      listener();
    },
  };

  async function poll(polling: Scope): Promise<void> {
    for (;;) {
      try {
        state.value = await get(path, query(), polling.signal);
        state.error = undefined;
      } catch (error) {
        if (polling.hasEnded()) return;
        state.error = asApiError(error);
        if (!state.error.isTransient) state.value = undefined;
      }
      updates.dispatchEvent(new Event("update"));
      // Each denied request is an entry in the audit log, so it is not repeated.
      if (state.error?.status === 403) return;
      await polling.pause(state.error?.status === 0 ? RETRY_INTERVAL_MS : POLL_INTERVAL_MS);
    }
  }

  let polling: Scope | undefined;
  const restart = () => {
    polling?.end();
    polling = new Scope(scope);
    void poll(polling);
  };
  scope.listen(refreshes, "refresh", restart);
  watch(scope, query, restart);
  return state;
}
