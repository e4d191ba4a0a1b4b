// SPDX-License-Identifier: Apache-2.0
// The frame around all pages. It shows the page that the address names.
import { connection } from "../api/client";
import type { Session } from "../api/types";
import { type Child, h, patch } from "../core/dom";
import { clock } from "../core/format";
import { href, route, watch } from "../core/router";
import { Scope } from "../core/scope";
import { SECTIONS } from "../pages/sections";
import { closeDialogs } from "../ui/dialog";
import { button, emptyState, notice, pageHeader } from "../ui/widgets";
import { listenForShortcuts } from "./shortcuts";
import { sidebar } from "./sidebar";

export function frame(scope: Scope, session: Session, restart: () => void): HTMLElement {
  const main = h("main");
  const heading = () => main.querySelector("h1");
  let shown: Scope | undefined;
  // The listener is added before those of the page, which therefore ends before it can react.
  watch(scope, () => [route().section, route().name], () => {
    closeDialogs();
    shown?.end();
    shown = new Scope(scope);
    main.replaceChildren(h("div.stack", {}, page(shown)));
    document.title = `${heading()?.textContent ?? ""} · Cairn`;
    heading()?.focus();
    window.scrollTo(0, 0);
  });
  listenForShortcuts(scope);
  return h("div.frame", {},
    button("Skip to the content", () => heading()?.focus(), "skip"),
    sidebar(scope, session, restart),
    h("div.content", {}, connectionBanner(scope, session), main));
}

function page(scope: Scope): Child {
  const { section: id, name } = route();
  const section = SECTIONS.find((one) => one.id === id);
  if (section && name === undefined) return section.page(scope);
  if (section?.detail && name !== undefined) return section.detail(scope, name);
  return [
    pageHeader("Page not found", null),
    emptyState("This address names no page", h("a", { href: href("overview") }, "Go to Overview")),
  ];
}

function connectionBanner(scope: Scope, session: Session): HTMLElement {
  const banner = h("div.banner", { role: "alert" });
  let lastResponse = Date.now();
  scope.listen(connection, "unreachable", () => patch(banner,
    notice("critical", `Node ${session.node_id} is unreachable`,
      `This page shows the state at ${clock(lastResponse)}, and reconnects automatically. `,
      "Every other broker also serves the console.")));
  scope.listen(connection, "reachable", () => {
    lastResponse = Date.now();
    patch(banner);
  });
  return banner;
}
