// SPDX-License-Identifier: Apache-2.0
// Keyboard shortcuts, and the dialog that lists them.
import { h } from "../core/dom";
import { sentence } from "../core/format";
import { href, navigate } from "../core/router";
import type { Scope } from "../core/scope";
import { SECTIONS } from "../pages/sections";
import { openDialog } from "../ui/dialog";
import { button } from "../ui/widgets";

const SEQUENCE_MS = 1500;

export function listenForShortcuts(scope: Scope): void {
  let sequenceEnds = 0;
  scope.listen(document, "keydown", (event) => {
    if (!(event instanceof KeyboardEvent) || event.ctrlKey || event.metaKey || event.altKey) return;
    const target = event.target instanceof HTMLElement ? event.target : document.body;
    if (document.querySelector("dialog")) return;
    if (target.matches("input, select, textarea")) {
      if (event.key === "Escape") target.blur();
      return;
    }
    const section = Date.now() < sequenceEnds && SECTIONS.find(({ id }) => id[0] === event.key);
    sequenceEnds = !section && event.key === "g" ? Date.now() + SEQUENCE_MS : 0;
    if (section) navigate(href(section.id));
    else if (event.key === "?") showShortcuts();
    else if (event.key === "/") document.querySelector<HTMLElement>("input[type=search]")?.focus();
    else return;
    event.preventDefault();
  });
}

export function showShortcuts(): void {
  const entry = (text: string, ...keys: string[]) =>
    [h("dt", {}, text), h("dd", {}, keys.map((key) => h("kbd", {}, key)))];
  const dialog = openDialog("Keyboard shortcuts", h("div.stack", {},
    h("dl.shortcuts", {},
      SECTIONS.map(({ id }) => entry(`Go to ${sentence(id)}`, "g", id.charAt(0))),
      entry("Search", "/"),
      entry("Leave a field, or close a dialog", "Esc"),
      entry("Show this list", "?")),
    h("footer", {}, button("Close", () => dialog.close()))));
}
