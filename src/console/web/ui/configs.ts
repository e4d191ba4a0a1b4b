// SPDX-License-Identifier: Apache-2.0
// The configuration of a broker or topic, with the source of each value.
import type { Config } from "../api/types";
import { type Child, h } from "../core/dom";
import { sentence } from "../core/format";
import type { Scope } from "../core/scope";
import { listing } from "./listing";
import type { Column } from "./table";
import { badge, muted } from "./widgets";

export function configListing(
  scope: Scope,
  subject: { kind: "broker" | "topic"; name: string },
  action?: (config: Config) => Child,
): HTMLElement {
  const columns: Column<Config>[] = [
    {
      title: "Key",
      kind: "wide",
      cell: ({ name, documentation }) =>
        [h("code.key", {}, name), h("p.documentation", {}, documentation)],
    },
    { title: "Value", cell: valueOf },
    {
      title: "Source",
      cell: ({ source }) =>
        source === "default" ? muted("Default") : badge(sentence(source), "info"),
    },
  ];
  if (action) columns.push({ title: "", kind: "number", cell: action });
  return listing(scope, "configs", {
    noun: "setting",
    emptyHint: "The broker reported no configuration.",
    query: () => subject,
    key: (config) => config.name,
    columns,
  });
}

function valueOf({ value, sensitive }: Config): Child {
  if (sensitive) return muted("Hidden");
  if (value === null) return muted("Not set");
  return value === "" ? muted("Empty") : h("code.setting", {}, value);
}
