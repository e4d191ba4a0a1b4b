// SPDX-License-Identifier: Apache-2.0
// A region that shows a feed, with its loading and error states.
import type { ApiError } from "../api/client";
import { type Child, h, patch } from "../core/dom";
import type { Feed } from "../core/feed";
import type { Scope } from "../core/scope";
import { emptyState, notice } from "./widgets";

export function live<Value>(scope: Scope, source: Feed<Value>, render: (value: Value) => Child) {
  const region = h("div.live");
  source.subscribe(scope, () => {
    const { value, error } = source;
    region.classList.toggle("stale", value !== undefined && error !== undefined);
    if (value === undefined) patch(region, error ? errorState(error) : skeleton());
    // The banner of the shell reports an unreachable broker once for all regions.
    else patch(region, error && error.status !== 0 && errorNotice(error), render(value));
  });
  return region;
}

/** For further regions of a feed: they are hidden without a value, so an error is shown once. */
export function withValue(scope: Scope, source: Feed<unknown>, ...content: Child[]): HTMLElement {
  const region = h("div.live", {}, content);
  source.subscribe(scope, () => {
    region.hidden = source.value === undefined;
    region.classList.toggle("stale", source.error !== undefined);
  });
  return region;
}

export function dependent<Value>(
  scope: Scope,
  source: Feed<Value>,
  render: (value: Value) => Child,
): HTMLElement {
  const region = withValue(scope, source);
  source.subscribe(scope, () => patch(region, source.value !== undefined && render(source.value)));
  return region;
}

export function skeleton(): HTMLElement {
  return h("div.skeleton", { role: "status", "aria-label": "Loading" }, h("i"), h("i"), h("i"));
}

export function errorNotice(error: ApiError): HTMLElement {
  const element = notice("critical", error.message, error.code);
  element.setAttribute("role", "alert");
  return element;
}

export function errorState(error: ApiError): HTMLElement {
  if (error.code === "SECURITY_DISABLED") {
    return emptyState("No authorizer is configured", error.message, "security");
  }
  const detail = [error.message, error.code !== "" && h("code.error-code", {}, error.code)];
  const element = emptyState(titleOf(error), detail, error.status === 403 ? "lock" : "warning");
  element.classList.add("error");
  return element;
}

function titleOf(error: ApiError): string {
  if (error.status === 403) return "Not authorized";
  if (error.status === 404) return "Not found";
  return error.isTransient ? "Temporarily unavailable" : "The request was rejected";
}
