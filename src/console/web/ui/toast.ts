// SPDX-License-Identifier: Apache-2.0
// A short message that disappears by itself.
import { h } from "../core/dom";

const VISIBLE_MS = 5000;

export const toasts = h("div.toasts", { role: "status" });

export function toast(text: string): void {
  const element = h("div.toast", {}, text);
  toasts.replaceChildren(element);
  setTimeout(() => element.remove(), VISIBLE_MS);
}
