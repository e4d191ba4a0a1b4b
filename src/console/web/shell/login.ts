// SPDX-License-Identifier: Apache-2.0
// The login form. The address stays unchanged, so a shared link opens after the login.
import { asApiError, post } from "../api/client";
import { h, patch } from "../core/dom";
import { field, form, input } from "../ui/fields";
import { errorNotice } from "../ui/live";
import { brand } from "./sidebar";

export function loginPage(done: () => void): HTMLElement {
  const user = input("user", { required: true, autocomplete: "username", autocapitalize: "none" });
  const password =
    input("password", { type: "password", required: true, autocomplete: "current-password" });
  const problem = h("div.live");
  const submit = h("button.button.primary", {}, "Log in");
  const logIn = () => {
    submit.disabled = true;
    patch(problem);
    post("login", { user: user.value, password: password.value }).then(done, (error: unknown) => {
      submit.disabled = false;
      patch(problem, errorNotice(asApiError(error)));
      password.select();
    });
  };
  document.title = "Log in · Cairn";
  return h("main.centered", {}, brand(), form("card.stack.login", logIn,
    h("div", {},
      h("h1", {}, "Log in"),
      h("p.muted", {}, "Use your Kafka credentials for SCRAM or PLAIN.")),
    problem, field("User", user), field("Password", password), submit));
}
