// SPDX-License-Identifier: Apache-2.0
// Modal dialogs. The browser confines the focus to them, and closes them on Escape.
import { type Child, h } from "../core/dom";

export function openDialog(title: string, ...content: Child[]): HTMLDialogElement {
  const dialog = h("dialog", { "aria-label": title }, h("h2", {}, title), content);
  dialog.addEventListener("close", () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

export function closeDialogs(): void {
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
}
