// SPDX-License-Identifier: Apache-2.0
// Which node to replace next, and whether that is safe now. Pure.
// Owner: the command.
#pragma once

#include "findings.hpp"
#include "survey.hpp"

namespace cairn::cli::migration {

struct MigrationGoal {
  Implementation target = Implementation::cairn;
  bool accepts_downtime = false;  // of partitions or a quorum that cannot spare a node
};

struct Assessment {
  std::vector<BrokerId> remaining;  // in the order of replacement
  std::vector<Finding> findings;    // blockers first

  bool is_blocked() const { return !findings.empty() && findings[0].severity == Severity::blocker; }
};

Assessment assess(const Survey& survey, MigrationGoal goal);

}  // namespace cairn::cli::migration
