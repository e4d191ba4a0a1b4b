// SPDX-License-Identifier: Apache-2.0
// Tables, with links that change their order and page in the address.
import { type Child, h } from "../core/dom";
import { count } from "../core/format";
import { hrefWith, parameter } from "../core/router";

const PAGE_SIZE = 50;

export interface Column<Row> {
  title: string;
  cell: (row: Row) => Child;
  /** The API's name for the order by this column. */
  sort?: string;
  /** Numbers are aligned right and first sorted in descending order. Only "wide" text wraps. */
  kind?: "number" | "wide" | "center";
}

export interface Layout<Row> {
  columns: Column<Row>[];
  key: (row: Row) => string | number;
}

export function table<Row>({ columns, key }: Layout<Row>, rows: Row[]): HTMLElement {
  const sorted = parameter("sort") ?? columns.find((column) => column.sort)?.sort;
  return tableOf(
    columns.map((column) => heading(column, sorted)),
    rows.map((row) => h("tr", { key: key(row) },
      columns.map((column) => h("td", { class: column.kind }, column.cell(row))))));
}

export function tableOf(headings: Child, rows: Child): HTMLElement {
  return h("div.table", {},
    h("table", {}, h("thead", {}, h("tr", {}, headings)), h("tbody", {}, rows)));
}

export function pageQuery(): { offset: number; limit: number } {
  return { offset: (pageNumber() - 1) * PAGE_SIZE, limit: PAGE_SIZE };
}

export function pager(total: number): Child {
  const page = pageNumber();
  const last = Math.max(1, Math.ceil(total / PAGE_SIZE));
  if (last === 1 && page === 1) return null;
  const step = (label: string, target: number) => {
    const isPossible = target >= 1 && target <= last && target !== page;
    const href = hrefWith({ page: isPossible ? target : page });
    return h("a.button", { href, "aria-disabled": String(!isPossible) }, label);
  };
  const range = `${count((page - 1) * PAGE_SIZE + 1)}–${count(Math.min(total, page * PAGE_SIZE))}`;
  return h("nav.pager", { "aria-label": "Pages" },
    h("span", {}, page <= last ? `${range} of ${count(total)}` : `The last page is ${last}.`),
    step("First", 1), step("Previous", page - 1), step("Next", page + 1), step("Last", last));
}

function pageNumber(): number {
  const page = Number(parameter("page"));
  return Number.isSafeInteger(page) && page > 0 ? page : 1;
}

function heading<Row>({ title, sort, kind }: Column<Row>, sorted: string | undefined): HTMLElement {
  if (sort === undefined) return h("th", { class: kind, scope: "col" }, title);
  const isDescending = parameter("order") === "desc";
  const descendsNext = sort === sorted ? !isDescending : kind === "number";
  const href = hrefWith({ sort, order: descendsNext ? "desc" : "", page: "" });
  const state = sort === sorted && (isDescending ? "descending" : "ascending");
  return h("th", { class: kind, scope: "col", "aria-sort": state }, h("a", { href }, title));
}
