// SPDX-License-Identifier: Apache-2.0
// The entry point: loads the session, and shows the login form or the console.
import { asApiError, connection, get } from "./api/client";
import type { Session } from "./api/types";
import { configureChanges } from "./changes/confirm";
import { h } from "./core/dom";
import { Scope } from "./core/scope";
import { startTheme } from "./core/theme";
import { frame } from "./shell/frame";
import { loginPage } from "./shell/login";
import { brand } from "./shell/sidebar";
import { closeDialogs } from "./ui/dialog";
import { errorState } from "./ui/live";
import { toasts } from "./ui/toast";

const RETRY_MS = 2000;

let current: Scope | undefined;

function nextScope(): Scope {
  closeDialogs();
  toasts.replaceChildren(); // a message may name something that the next user may not see
  current?.end();
  current = new Scope();
  return current;
}

function show(view: HTMLElement): void {
  document.body.replaceChildren(view, toasts);
}

function showLogin(): void {
  nextScope();
  show(loginPage(restart));
  document.querySelector("input")?.focus();
}

function restart(): void {
  const scope = nextScope();
  void loadSession(scope).then((session) => {
    if (session.login_required && session.user === null) {
      showLogin();
      return;
    }
    configureChanges(session);
    scope.listen(connection, "login-required", showLogin);
    show(frame(scope, session, restart));
  });
}

async function loadSession(scope: Scope): Promise<Session> {
  for (;;) {
    try {
      return await get("session");
    } catch (error) {
      show(h("main.centered", {}, brand(), errorState(asApiError(error))));
      await scope.pause(RETRY_MS);
    }
  }
}

startTheme();
restart();
