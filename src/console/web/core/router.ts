// SPDX-License-Identifier: Apache-2.0
// The state of the view, kept in the address as #/SECTION/NAME?PARAMETERS so that it can be shared.
import type { Scope } from "./scope";

export interface Route {
  section: string;
  name: string | undefined;
  parameters: URLSearchParams;
}

/** An empty or undefined value removes the parameter. */
export type Parameters = Record<string, string | number | undefined>;

export function route(): Route {
  const [, section, name, query] =
    /^#\/([^/?]*)(?:\/([^?]*))?(?:\?(.*))?$/.exec(location.hash) ?? [];
  return {
    section: section || "overview",
    name: name === undefined ? undefined : decode(name),
    parameters: new URLSearchParams(query),
  };
}

export function parameter(name: string): string | undefined {
  return route().parameters.get(name) ?? undefined;
}

export function href(section: string, name?: string | number, parameters: Parameters = {}): string {
  const present = Object.entries(parameters).flatMap(([key, value]) =>
    value === undefined || value === "" ? [] : [[key, String(value)]]);
  const path = name === undefined ? section : `${section}/${encodeURIComponent(name)}`;
  return `#/${path}${present.length > 0 ? "?" : ""}${new URLSearchParams(present).toString()}`;
}

/** The current address with some parameters changed. */
export function hrefWith(changes: Parameters): string {
  const { section, name, parameters } = route();
  return href(section, name, { ...Object.fromEntries(parameters), ...changes });
}

export function navigate(address: string): void {
  location.hash = address;
}

/** Changes parameters without a new entry in the browser's history. */
export function replaceParameters(changes: Parameters): void {
  history.replaceState(null, "", hrefWith(changes));
  window.dispatchEvent(new Event("hashchange"));
}

/** Calls `action` now, and whenever the value of `select` changes with the address. */
export function watch(scope: Scope, select: () => unknown, action: () => void): void {
  let last = JSON.stringify(select());
  scope.listen(window, "hashchange", () => {
    const current = JSON.stringify(select());
    if (current === last) return;
    last = current;
    action();
  });
  action();
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
