// SPDX-License-Identifier: Apache-2.0
// Findings: the symptom, its cause and the next command, with the evidence on request.
import type { Diagnosis, Finding } from "../api/types";
import { changeButton } from "../changes/confirm";
import { skipRecord } from "../changes/proposals";
import { type Child, h } from "../core/dom";
import { feed } from "../core/feed";
import { age, count, moment, plural, sentence } from "../core/format";
import { parameter, watch } from "../core/router";
import type { Scope } from "../core/scope";
import { recordAddress } from "../records/detail";
import { icon } from "./icons";
import { dependent } from "./live";
import { brokerLink, command, link, muted, notice } from "./widgets";

type Alike = [Finding, ...Finding[]];

/**
 * One card for each code. Only the first `most` cards that need action are expanded. Any other is
 * one line until it is opened, so that the rest of the page stays in view.
 */
export function findingList(diagnosis: Diagnosis, most: number): Child {
  const { findings, total, unavailable, notes } = diagnosis;
  const byCode = new Map<string, Alike>();
  for (const finding of findings) {
    const alike = byCode.get(finding.code);
    if (alike) alike.push(finding);
    else byCode.set(finding.code, [finding]);
  }
  const cards = [...byCode.values()];
  const expanded = Math.min(most, cards.filter(([{ severity }]) => severity !== "info").length);
  return [
    cards.slice(0, expanded).map(findingCard),
    cards.length > expanded && h("div.more-findings", {}, cards.slice(expanded).map(findingLine)),
    total > findings.length
      && h("p.muted", {}, `${count(findings.length)} of ${plural(total, "finding")} are listed.`),
    h("div.remarks", {},
      notes.length > 0 && h("details.notes", {},
        h("summary", {}, icon("chevron"), "Notes"),
        h("ul", {}, notes.map((text) => h("li", {}, sentence(text))))),
      unavailable.length > 0 && h("details.unavailable", {},
        h("summary", {}, icon("chevron"), "Some facts are unavailable, so findings may be missing"),
        h("ul", {}, unavailable.map((text) => h("li", {}, text))))),
  ];
}

/** The findings of a detail page. It takes no space if there are none. */
export function findingsAbout(scope: Scope, kind: Finding["subject"]["kind"], name: string) {
  const source = feed(scope, "findings", () => ({ kind, name }));
  const failure = h("div.live");
  source.subscribe(scope, () => {
    // Other regions of the page report a missing subject and an unreachable broker.
    const error = source.error && ![0, 404].includes(source.error.status) && source.error;
    failure.replaceChildren(
      ...(error ? [notice("warning", "The findings are unavailable", error.message)] : []));
  });
  const list = (most: number) =>
    dependent(scope, source, (diagnosis) => findingList(diagnosis, most));
  const [collapsed, expanded] = [list(0), list(1)];
  // The records need the height of the window.
  const region = h("div.contents");
  watch(scope, () => parameter("tab") === "records", () =>
    region.replaceChildren(parameter("tab") === "records" ? collapsed : expanded));
  return [failure, region];
}

function findingLine(alike: Alike): HTMLElement {
  const [{ code, severity, summary }, ...others] = alike;
  return h("details.finding-line", { key: code, "data-tone": severity },
    h("summary", {}, icon("chevron"), icon(severity), h("span", {}, sentence(summary)),
      others.length > 0 && muted(`and ${count(others.length)} more`)),
    findingCard(alike));
}

function findingCard([finding, ...others]: Alike): HTMLElement {
  const { code, severity, subject, since, evidence } = finding;
  return h("article.finding", { key: code, "data-tone": severity },
    icon(severity),
    h("div", {},
      h("header", {},
        h("h3", {}, sentence(finding.summary)),
        h("div.meta", {},
          h("span.severity", {}, sentence(severity)),
          subjectLink(subject),
          since !== null && h("span", {}, `since ${moment(since)} (${age(since)})`),
          h("code", {}, code))),
      h("p.cause", {}, h("strong", {}, "Cause: "), finding.cause),
      h("footer", {},
        evidence.length > 0 && h("details", {},
          h("summary", {}, icon("chevron"), "Evidence"),
          h("ul", {}, evidence.map((text) => h("li", {}, text)))),
        finding.next_command !== "" && command(finding.next_command)),
      remedies(finding),
      others.length > 0 && h("details.alike", {},
        h("summary", {}, icon("chevron"), `${count(others.length)} more of this kind`),
        h("ul", {}, others.map((other) => h("li", {},
          sentence(other.summary), " ", subjectLink(other.subject), h("br"),
          muted(sentence(other.cause))))))));
}

function remedies({ subject, record, later_steps: steps }: Finding): Child {
  if (record === undefined || subject.kind !== "group") {
    return steps.map((step) =>
      h("footer", {}, muted(`To ${step.purpose}:`), command(step.command)));
  }
  const { topic, partition, offset } = record;
  return h("div.remedies", {},
    h("a.button.small", { href: recordAddress(topic, partition, offset) }, "Show the record"),
    changeButton("Skip the record", () => skipRecord(subject.name, record), "small"));
}

function subjectLink({ kind, name }: Finding["subject"]): Child {
  switch (kind) {
    case "cluster": return null;
    case "broker": return brokerLink(Number(name));
    case "partition": return link("topics", name.replace(/-\d+$/, ""), name);
    default: return link(`${kind}s`, name);
  }
}
