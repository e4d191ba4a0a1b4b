// SPDX-License-Identifier: Apache-2.0
// The steps of every change: a form, the server's preview with the equivalent command, and the
// confirmed request.
import { type ApiError, asApiError, type ChangePath, post } from "../api/client";
import type { Change } from "../api/types";
import { type Child, h, patch } from "../core/dom";
import { refreshFeeds } from "../core/feed";
import { count } from "../core/format";
import { openDialog } from "../ui/dialog";
import { form } from "../ui/fields";
import { errorNotice, skeleton } from "../ui/live";
import { table } from "../ui/table";
import { toast } from "../ui/toast";
import { button, command, notice } from "../ui/widgets";

export const CHANGES_DISABLED =
  "Changes are disabled. Set cairn.console.changes.enable=true on the broker to enable them.";

export interface Proposal {
  /** The title of the dialog, and the label of its last button. */
  title: string;
  path: ChangePath;
  /** Without fields, the dialog begins with the preview. */
  fields?: Child[];
  /** May throw an error that describes invalid input. */
  body: () => object;
  /** Marks a change that cannot be undone. */
  warning?: string;
  done?: () => void;
}

let changesAreEnabled = false;

export function configureChanges(session: { changes_enabled: boolean }): void {
  changesAreEnabled = session.changes_enabled;
}

/** If changes are disabled, the button stays focusable and explains why. */
export function changeButton(label: string, proposal: () => Proposal, style = "plain") {
  if (changesAreEnabled) return button(label, () => new ChangeDialog(proposal()), style);
  const element = button(label, () => toast(CHANGES_DISABLED), style);
  element.setAttribute("aria-disabled", "true");
  element.title = CHANGES_DISABLED;
  return element;
}

class ChangeDialog {
  private readonly step = h("div");
  private readonly problem = h("div.live");
  private readonly dialog: HTMLDialogElement;
  private readonly inputs?: HTMLFormElement;
  private isBusy = false;

  constructor(private readonly proposal: Proposal) {
    this.dialog = openDialog(proposal.title, this.problem, this.step);
    if (proposal.fields) {
      this.inputs = form("stack", () => void this.preview(), proposal.fields,
        h("footer", {}, this.cancelButton(), h("button.button.primary", {}, "Preview")));
      this.showInputs(this.inputs);
    } else {
      this.step.append(h("div.stack", {}, skeleton(), h("footer", {}, this.cancelButton())));
      void this.preview().then(() => this.step.querySelector(".skeleton")?.remove());
    }
  }

  private showInputs(inputs: HTMLFormElement): void {
    patch(this.problem);
    this.step.replaceChildren(inputs);
    inputs.querySelector<HTMLElement>("input, select, textarea")?.focus();
  }

  private preview(): Promise<void> {
    return this.attempt(async () => {
      const body = this.proposal.body();
      this.showPreview(body, await post(this.proposal.path, { ...body, preview: true }));
    });
  }

  private showPreview(body: object, change: Change): void {
    const { title, warning } = this.proposal;
    const { inputs } = this;
    const cancel = this.cancelButton();
    const confirm = button(title, () => void this.apply(body), warning ? "danger" : "primary");
    this.step.replaceChildren(h("div.stack", {},
      h("p", {}, change.message),
      warning !== undefined && notice("warning", warning),
      change.offsets.length > 0 && offsetTable(change.offsets),
      h("div.field", {}, h("span", {}, "Equivalent command"), command(change.command)),
      h("footer", {}, inputs && button("Back", () => this.showInputs(inputs)), cancel, confirm)));
    // A repeated Enter must not confirm a change that the user has not read.
    cancel.focus();
  }

  private apply(body: object): Promise<void> {
    return this.attempt(async () => {
      const change = await post(this.proposal.path, body).catch((error: unknown) => {
        throw withUnknownOutcome(asApiError(error));
      });
      const wasOpen = this.dialog.open;
      this.dialog.close();
      toast(change.message);
      if (wasOpen) this.proposal.done?.();
      // A new address takes effect first, so that a deleted subject is not requested again.
      setTimeout(refreshFeeds, 50);
    });
  }

  private async attempt(action: () => Promise<void>): Promise<void> {
    if (this.isBusy) return;
    this.isBusy = true;
    this.dialog.setAttribute("aria-busy", "true");
    patch(this.problem);
    try {
      await action();
    } catch (error) {
      if (this.dialog.open) patch(this.problem, errorNotice(asApiError(error)));
      else toast(asApiError(error).message);
    } finally {
      this.isBusy = false;
      this.dialog.removeAttribute("aria-busy");
    }
  }

  private cancelButton(): HTMLElement {
    return button("Cancel", () => this.dialog.close());
  }
}

function withUnknownOutcome(error: ApiError): ApiError {
  if (error.status === 0) error.message += " The change may have been applied.";
  return error;
}

function offsetTable(offsets: Change["offsets"]): HTMLElement {
  return table({
    key: ({ topic, partition }) => `${topic}-${partition}`,
    columns: [
      { title: "Partition", kind: "wide", cell: ({ topic, partition }) => `${topic}-${partition}` },
      { title: "Current offset", kind: "number", cell: ({ from }) => count(from) },
      { title: "New offset", kind: "number", cell: ({ to }) => h("strong", {}, count(to)) },
    ],
  }, offsets);
}
