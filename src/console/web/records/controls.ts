// SPDX-License-Identifier: Apache-2.0
// The form that selects records. Its state is in the address.
import { h } from "../core/dom";
import { timestamp } from "../core/format";
import { hrefWith, navigate, parameter, watch } from "../core/router";
import type { Scope } from "../core/scope";
import {
  checkbox, field, filterSelect, form, input, integerInput, millisecondsOf, select, showField,
  timeInput,
} from "../ui/fields";
import { button } from "../ui/widgets";
import type { Selection } from "./reader";

const DEFAULT_LIMIT = "50";
// A narrow window hides their fields, but never while one of them leaves records out.
const OPTIONAL_FILTERS = ["partition", "in", "field", "regex"];
const FORMATS =
  { "": "Automatic", Text: "Text", Hex: "Hex", Integer: "Integer", Float: "Float", UUID: "UUID" };

export function selectedRecords(topic: string): Selection {
  const from = parameter("from") ?? "newest";
  return {
    query: {
      topic,
      partition: parameter("partition"),
      from,
      direction: from === "newest" ? "backward" : undefined,
      at: parameter("at"),
      search: parameter("q"),
      field: parameter("field"),
      in: parameter("in"),
      regex: parameter("regex"),
    },
    limit: Number(parameter("limit") ?? DEFAULT_LIMIT),
  };
}

class Controls {
  readonly from = select("from",
    { newest: "Newest", oldest: "Oldest", offset: "Offset", time: "Time", end: "Live tail" });
  readonly offset = integerInput("offset", { required: true });
  readonly time = timeInput("time");
  readonly partition = integerInput("partition", { placeholder: "All" });
  readonly limit = select("limit", { 20: "20", 50: "50", 100: "100", 500: "500" });
  readonly search = input("search", { type: "search", placeholder: "Case-sensitive text" });
  readonly path = input("field", { placeholder: "Such as user.id" });
  readonly place =
    select("in", { "": "Everything", key: "Keys", value: "Values", headers: "Headers" });
  readonly regex = input("regex");

  load(): void {
    const at = parameter("at") ?? "";
    this.from.value = parameter("from") ?? "newest";
    if (this.from.value === "offset") this.offset.value = at;
    if (this.from.value === "time") this.time.value = timestamp(at).replace(" ", "T");
    this.partition.value = parameter("partition") ?? "";
    this.limit.value = parameter("limit") ?? DEFAULT_LIMIT;
    this.search.value = parameter("q") ?? "";
    this.path.value = parameter("field") ?? "";
    this.place.value = parameter("in") ?? "";
    this.regex.checked = parameter("regex") === "true";
    this.showPosition();
  }

  showPosition(): void {
    showField(this.offset, { visible: this.from.value === "offset" });
    showField(this.time, { visible: this.from.value === "time" });
  }

  address(): string {
    return hrefWith({
      from: this.from.value === "newest" ? "" : this.from.value,
      at: { offset: this.offset.value, time: millisecondsOf(this.time) }[this.from.value],
      partition: this.partition.value,
      limit: this.limit.value === DEFAULT_LIMIT ? "" : this.limit.value,
      q: this.search.value,
      field: this.path.value,
      in: this.place.value,
      regex: this.regex.checked ? "true" : "",
      open: "",
    });
  }
}

/** Submitting changes the address; `reload` is called if the selection stays the same. */
export function recordControls(scope: Scope, reload: () => void): HTMLElement {
  const controls = new Controls();
  const selection = () => JSON.stringify(selectedRecords(""));
  const submit = () => {
    const before = selection();
    navigate(controls.address());
    if (selection() === before) reload();
  };
  const tail = () => {
    controls.from.value = "end";
    controls.showPosition();
    element.requestSubmit();
  };
  const expand = () => element.classList.add("expanded");
  const element = form("toolbar.record-controls", submit,
    field("Start", controls.from),
    field("Offset", controls.offset),
    field("Time", controls.time),
    h("div.optional", {}, field("Partition", controls.partition), field("Limit", controls.limit)),
    field("Search", controls.search),
    h("div.optional", {},
      field("In", controls.place),
      field("Field", controls.path),
      checkbox("Regex", controls.regex),
      h("div.formats", {},
        field("Show keys as", filterSelect(scope, "key_as", "Format of keys", FORMATS)),
        field("Show values as", filterSelect(scope, "value_as", "Format of values", FORMATS)))),
    h("div.actions", {},
      h("button.button.primary", {}, "Read"),
      button("Live tail", tail),
      h("span.more", {}, button("More options", expand))));

  controls.from.addEventListener("change", () => controls.showPosition());
  watch(scope, selection, () => {
    controls.load();
    if (OPTIONAL_FILTERS.some((name) => parameter(name) !== undefined)) expand();
  });
  return element;
}
