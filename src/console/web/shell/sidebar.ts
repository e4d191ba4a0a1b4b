// SPDX-License-Identifier: Apache-2.0
// The sidebar: the sections, the session, and the theme.
import { asApiError, post } from "../api/client";
import type { Session } from "../api/types";
import { CHANGES_DISABLED } from "../changes/confirm";
import { h, patch } from "../core/dom";
import { sentence } from "../core/format";
import { href, route, watch } from "../core/router";
import type { Scope } from "../core/scope";
import { isDark, themeEvents, toggleTheme } from "../core/theme";
import { SECTIONS } from "../pages/sections";
import { icon } from "../ui/icons";
import { toast } from "../ui/toast";
import { iconButton } from "../ui/widgets";
import { showShortcuts } from "./shortcuts";

export function brand(): HTMLElement {
  return h("a.brand", { href: href("overview") }, h("img", { src: "icon.svg", alt: "" }), "Cairn");
}

export function sidebar(scope: Scope, session: Session, restart: () => void): HTMLElement {
  const links = h("nav", { "aria-label": "Sections" });
  watch(scope, () => route().section, () => patch(links, SECTIONS.map(({ id }) =>
    h("a", { href: href(id), "aria-current": id === route().section && "page" },
      icon(id), sentence(id)))));

  const logOut = () => {
    post("logout", {}).then(restart, (error: unknown) => toast(asApiError(error).message));
  };
  const tools = h("div.tools");
  const showTools = () => patch(tools,
    isDark()
      ? iconButton("sun", "Use the light theme", toggleTheme)
      : iconButton("moon", "Use the dark theme", toggleTheme),
    iconButton("keyboard", "Keyboard shortcuts", showShortcuts),
    session.login_required && iconButton("logout", "Log out", logOut));
  scope.listen(themeEvents, "change", showTools);
  showTools();

  return h("aside.sidebar", {}, brand(), links, h("footer", {},
    h("div.session", {},
      session.login_required && h("strong", {}, session.user),
      !session.changes_enabled && h("span", { title: CHANGES_DISABLED }, icon("lock"), "Read-only"),
      h("span", {}, `Node ${session.node_id} · ${session.version}`)),
    tools));
}
