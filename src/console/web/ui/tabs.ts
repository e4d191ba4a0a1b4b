// SPDX-License-Identifier: Apache-2.0
// The tabs of a page. Each is a link, and only the selected one makes requests.
import { type Child, h, patch } from "../core/dom";
import { href, parameter, route, watch } from "../core/router";
import { Scope } from "../core/scope";

export interface Tab {
  id: string;
  title: string;
  build: (scope: Scope) => Child;
}

export function tabs(scope: Scope, all: [Tab, ...Tab[]]): HTMLElement {
  const { section, name } = route();
  const bar = h("nav.tabs", { "aria-label": "Tabs" });
  const panel = h("div");
  const selected = () => all.find((tab) => tab.id === parameter("tab")) ?? all[0];
  let shown: Scope | undefined;
  // The listener is added before those of the content, which therefore ends before it can react.
  watch(scope, () => selected().id, () => {
    shown?.end();
    shown = new Scope(scope);
    patch(bar, all.map((tab) => h("a", {
      href: href(section, name, { tab: tab === all[0] ? "" : tab.id }),
      "aria-current": tab === selected() && "page",
    }, tab.title)));
    panel.replaceChildren(h("div.stack", {}, selected().build(shown)));
  });
  return h("div.stack", {}, bar, panel);
}
