// SPDX-License-Identifier: Apache-2.0
// The sections of the console, in the order of the sidebar.
import type { Child } from "../core/dom";
import type { Scope } from "../core/scope";
import { ALL_KINDS, eventListing } from "../ui/events";
import type { IconName } from "../ui/icons";
import { pageHeader } from "../ui/widgets";
import { brokerPage, brokersPage } from "./brokers";
import { clientPage, clientsPage } from "./clients";
import { groupPage } from "./group";
import { groupsPage } from "./groups";
import { overviewPage } from "./overview";
import { securityPage } from "./security";
import { topicPage } from "./topic";
import { topicsPage } from "./topics";

export interface Section {
  /** Its name in the address, and its icon. Its first letter is its keyboard shortcut. */
  id: IconName;
  page: (scope: Scope) => Child;
  detail?: (scope: Scope, name: string) => Child;
}

export const SECTIONS: Section[] = [
  { id: "overview", page: overviewPage },
  { id: "brokers", page: brokersPage, detail: brokerPage },
  { id: "topics", page: topicsPage, detail: topicPage },
  { id: "groups", page: groupsPage, detail: groupPage },
  { id: "clients", page: clientsPage, detail: clientPage },
  { id: "security", page: securityPage },
  {
    id: "events",
    page: (scope) => [pageHeader("Events", null), eventListing(scope, { kinds: ALL_KINDS })],
  },
];
