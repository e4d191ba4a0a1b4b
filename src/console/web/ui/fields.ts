// SPDX-License-Identifier: Apache-2.0
// Form controls, and the controls that are bound to a parameter of the address.
import { type Child, h, type Properties } from "../core/dom";
import { parameter, replaceParameters, watch } from "../core/router";
import type { Scope } from "../core/scope";
import { icon } from "./icons";

const TYPING_PAUSE_MS = 200;

/** Labels by value. */
export type Choices = Record<string, string>;

export function field(label: string, control: HTMLElement, hint?: string): HTMLElement {
  return h("label.field", {}, h("span", {}, label), control, hint && h("small", {}, hint));
}

export function input(name: string, properties: Properties = {}): HTMLInputElement {
  return h("input", { name, autocomplete: "off", spellcheck: "false", ...properties });
}

/** Not type=number, which rounds 64-bit values. */
export function integerInput(name: string, properties: Properties = {}): HTMLInputElement {
  const rules = { inputmode: "numeric", pattern: "[0-9]{1,19}", title: "A whole number" };
  return input(name, { ...rules, ...properties });
}

export function timeInput(name: string): HTMLInputElement {
  return input(name, { type: "datetime-local", step: "any", required: true });
}

export function millisecondsOf(control: HTMLInputElement): string {
  return String(new Date(control.value).getTime());
}

export function textArea(name: string, rows: number, placeholder = ""): HTMLTextAreaElement {
  return h("textarea", { name, rows, placeholder, spellcheck: "false" });
}

export function select(name: string, choices: Choices): HTMLSelectElement {
  const options = Object.entries(choices).map(([value, text]) => h("option", { value }, text));
  return h("select", { name }, options);
}

export function checkbox(label: string, control: HTMLInputElement): HTMLElement {
  control.type = "checkbox";
  return h("label.checkbox", {}, control, label);
}

/** A control that is hidden is also disabled, so that the form does not validate it. */
export function showField(control: HTMLInputElement, state: { visible: boolean }): void {
  control.disabled = !state.visible;
  control.closest("label")?.toggleAttribute("hidden", !state.visible);
}

export function form(className: string, submit: () => void, ...content: Child[]): HTMLFormElement {
  const element = h(`form.${className}`, {}, content);
  element.addEventListener("submit", (event) => {
    event.preventDefault();
    submit();
  });
  return element;
}

export function searchBox(scope: Scope, label: string): HTMLElement {
  const control = input("search", { type: "search", placeholder: label, "aria-label": label });
  let timer = 0;
  control.addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(() => replaceParameters({ q: control.value, page: "" }), TYPING_PAUSE_MS);
  });
  scope.onEnd(() => clearTimeout(timer));
  watch(scope, () => parameter("q"), () => (control.value = parameter("q") ?? ""));
  return h("div.search", {}, icon("search"), control, h("kbd", { "aria-hidden": "true" }, "/"));
}

export function filterSelect(scope: Scope, name: string, label: string, choices: Choices) {
  const control = select(name, choices);
  control.setAttribute("aria-label", label);
  control.addEventListener("change", () => replaceParameters({ [name]: control.value, page: "" }));
  watch(scope, () => parameter(name), () => (control.value = parameter(name) ?? ""));
  return control;
}

export function filterCheckbox(scope: Scope, name: string, label: string): HTMLElement {
  const control = input(name);
  control.addEventListener("change", () =>
    replaceParameters({ [name]: control.checked ? "true" : "", page: "" }));
  watch(scope, () => parameter(name), () => (control.checked = parameter(name) === "true"));
  return checkbox(label, control);
}
