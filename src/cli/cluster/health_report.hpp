// SPDX-License-Identifier: Apache-2.0
// A verdict on a cluster as people read it, and as programs do. First what is wrong with nodes, for
// the rest follows from that as a rule; then sums, and partitions one by one. Pure. Owner: the
// command.
#pragma once

#include "core/shared_logic.hpp"

namespace cairn::cli {

/// How many partitions and topics are named where there are many.
enum class Detail : std::uint8_t { ten, all };

/// REQUIRES: the problems are in the order of judge().
std::string health_as_text(const ClusterStatus& status, const std::vector<Problem>& problems,
                           Detail detail);
/// All of them.
std::string health_as_json(const ClusterStatus& status, const std::vector<Problem>& problems);

}  // namespace cairn::cli
