// SPDX-License-Identifier: Apache-2.0
// A table that the server searches, sorts and pages.
import type { Query, Reads } from "../api/client";
import type { Page } from "../api/types";
import { type Child, h } from "../core/dom";
import { type Feed, feed } from "../core/feed";
import { plural } from "../core/format";
import { parameter } from "../core/router";
import type { Scope } from "../core/scope";
import { searchBox } from "./fields";
import { dependent, live } from "./live";
import { type Layout, pageQuery, pager, table } from "./table";
import { card, emptyState } from "./widgets";

type PagedPath = { [P in keyof Reads]: Reads[P] extends Page<unknown> ? P : never }[keyof Reads];

interface Listing<Row> extends Layout<Row> {
  /** What a row is, in the singular. */
  noun: string;
  /** Shown if there are no rows and no search. */
  emptyHint: Child;
  query?: () => Query;
  filters?: Child;
}

export function listing<Path extends PagedPath>(
  scope: Scope,
  path: Path,
  options: Listing<Reads[Path]["items"][number]>,
): HTMLElement {
  const { noun } = options;
  const source = feed(scope, path, () => ({
    ...pageQuery(),
    search: parameter("q"),
    sort: parameter("sort"),
    order: parameter("order"),
    ...options.query?.(),
  })) as Feed<Page<Reads[Path]["items"][number]>>;
  const nothing = () => parameter("q") === undefined
    ? emptyState(`No ${noun}s`, options.emptyHint)
    : emptyState(`No ${noun}s match`, "Change or clear the search.", "search");
  return card(null,
    h("div.toolbar", {},
      searchBox(scope, `Search ${noun}s`),
      options.filters,
      h("div.total", {}, dependent(scope, source, ({ total }) => plural(total, noun)))),
    live(scope, source, ({ total, items }) =>
      total === 0 ? nothing() : [table(options, items), pager(total)]));
}
