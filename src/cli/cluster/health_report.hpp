// SPDX-License-Identifier: Apache-2.0
// Formats a cluster's health as text or JSON. Node problems come first, because they usually cause
// the others; totals and individual partitions follow. Pure. Owner: the command.
#pragma once

#include "core/shared_logic.hpp"

namespace cairn::cli {

/// How many partition and topic problems to list.
enum class Detail : std::uint8_t { ten, all };

/// REQUIRES: the problems are in the order of judge().
std::string health_as_text(const ClusterStatus& status, const std::vector<Problem>& problems,
                           Detail detail);
/// Lists all problems.
std::string health_as_json(const ClusterStatus& status, const std::vector<Problem>& problems);

}  // namespace cairn::cli
