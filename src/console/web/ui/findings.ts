// SPDX-License-Identifier: Apache-2.0
// Findings: the symptom, its cause and the next command, with the evidence on request.
import type { Diagnosis, Finding } from "../api/types";
import { type Child, h } from "../core/dom";
import { feed } from "../core/feed";
import { age, count, moment, plural, sentence } from "../core/format";
import type { Scope } from "../core/scope";
import { icon } from "./icons";
import { dependent } from "./live";
import { brokerLink, command, link, notice } from "./widgets";

// More would push the rest of the page out of view.
const EXPANDED = 3;

export function findingList({ findings, total, unavailable }: Diagnosis): Child {
  const rest = findings.slice(EXPANDED);
  return [
    findings.slice(0, EXPANDED).map(findingCard),
    rest.length > 0 && h("details.more-findings", {},
      h("summary", {}, icon("chevron"), plural(total - EXPANDED, "more finding")),
      h("div.stack", {},
        rest.map(findingCard),
        total > findings.length
          && h("p.muted", {}, `Only the first ${count(findings.length)} findings are listed.`))),
    unavailable.length > 0 && h("details.unavailable", {},
      h("summary", {}, icon("chevron"), "Some facts are unavailable, so findings may be missing"),
      h("ul", {}, unavailable.map((text) => h("li", {}, text)))),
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
  return [failure, dependent(scope, source, findingList)];
}

function findingCard(finding: Finding): HTMLElement {
  const { code, severity, subject, since, evidence } = finding;
  const key = `${code} ${subject.kind} ${subject.name}`;
  return h("article.finding", { key, "data-tone": severity },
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
        finding.next_command !== "" && command(finding.next_command))));
}

function subjectLink({ kind, name }: Finding["subject"]): Child {
  switch (kind) {
    case "cluster": return null;
    case "broker": return brokerLink(Number(name));
    case "partition": return link("topics", name.replace(/-\d+$/, ""), name);
    default: return link(`${kind}s`, name);
  }
}
