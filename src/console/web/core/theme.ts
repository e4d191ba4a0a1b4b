// SPDX-License-Identifier: Apache-2.0
// The light or dark theme: the system's, unless the user has chosen the other one.

const STORAGE_KEY = "cairn-theme";
const systemIsDark = matchMedia("(prefers-color-scheme: dark)");

/** Emits "change". */
export const themeEvents = new EventTarget();

let chosen: string | null = null;

export function startTheme(): void {
  withStorage((storage) => (chosen = storage.getItem(STORAGE_KEY)));
  systemIsDark.addEventListener("change", apply);
  apply();
}

export function isDark(): boolean {
  return chosen === null ? systemIsDark.matches : chosen === "dark";
}

export function toggleTheme(): void {
  const next = isDark() ? "light" : "dark";
  chosen = (next === "dark") === systemIsDark.matches ? null : next;
  withStorage((storage) =>
    chosen === null ? storage.removeItem(STORAGE_KEY) : storage.setItem(STORAGE_KEY, chosen));
  apply();
}

export function themeColor(variable: string): string {
  return getComputedStyle(document.documentElement).getPropertyValue(variable).trim();
}

function apply(): void {
  document.documentElement.dataset.theme = isDark() ? "dark" : "light";
  themeEvents.dispatchEvent(new Event("change"));
}

function withStorage(action: (storage: Storage) => unknown): void {
  try {
    action(localStorage);
  } catch {
    // The browser blocks storage, so the choice lasts until the page is closed.
  }
}
