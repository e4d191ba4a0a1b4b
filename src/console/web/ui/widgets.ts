// SPDX-License-Identifier: Apache-2.0
// Small parts that all pages use.
import { type Child, h } from "../core/dom";
import { href } from "../core/router";
import { icon, type IconName } from "./icons";
import { toast } from "./toast";

export type Tone = "good" | "info" | "warning" | "critical" | "neutral";

export function badge(text: string, tone: Tone = "neutral"): HTMLElement {
  return h("span.badge", { "data-tone": tone }, text);
}

export function muted(text: string): HTMLElement {
  return h("span.muted", {}, text);
}

export function button(label: Child, click: () => void, style = "plain"): HTMLButtonElement {
  return h(`button.button.${style}`, { type: "button", click }, label);
}

export function iconButton(name: IconName, label: string, click: () => void): HTMLElement {
  const properties = { type: "button", title: label, "aria-label": label, click };
  return h("button.icon-button", properties, icon(name));
}

export function link(section: string, name: string | number, label?: Child): HTMLElement {
  return h("a.name", { href: href(section, name) }, label ?? (name === "" ? "(empty)" : name));
}

export function brokerLink(id: number): HTMLElement {
  return link("brokers", id, `Broker ${id}`);
}

export function card(title: string | null, ...content: Child[]): HTMLElement {
  return h("section.card", {}, title !== null && h("h2", {}, title), content);
}

export function pageHeader(title: string, parent: string | null, ...actions: Child[]): HTMLElement {
  return h("header.page-header", {},
    h("div", {},
      parent !== null && h("a.parent", { href: href(parent.toLowerCase()) }, parent),
      h("h1", { tabindex: -1 }, title)),
    h("div.actions", {}, actions));
}

export function stat(label: string, value: Child, note?: Child, tone?: Tone): HTMLElement {
  return h("div.stat", { "data-tone": tone },
    h("dt", {}, label), h("dd.value", {}, value), h("dd.note", {}, note));
}

export function stats(...items: Child[]): HTMLElement {
  return h("dl.stats", {}, items);
}

export function notice(tone: Exclude<Tone, "neutral">, title: Child, ...detail: Child[]) {
  return h("div.notice", { "data-tone": tone },
    icon(tone), h("div", {}, h("strong", {}, title), h("div.detail", {}, detail)));
}

export function emptyState(title: string, hint?: Child, name: IconName = "empty"): HTMLElement {
  return h("div.empty", {}, icon(name), h("strong", {}, title), h("p", {}, hint));
}

export function command(text: string): HTMLElement {
  return h("div.command", {},
    h("code", {}, text), iconButton("copy", "Copy the command", () => copy(text)));
}

export function copy(text: string): void {
  // Pages that are served without TLS have no clipboard, except on loopback.
  Promise.resolve()
    .then(() => navigator.clipboard.writeText(text))
    .then(
      () => toast("Copied."),
      () => toast("The browser blocked the clipboard. Select the text to copy it."));
}
