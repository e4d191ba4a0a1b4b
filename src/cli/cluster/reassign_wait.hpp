// SPDX-License-Identifier: Apache-2.0
// Waits for moves of replicas, and looks whether they ended as they were meant to. Owner:
// `cairn cluster reassign`.
#pragma once

#include "reassign_plan.hpp"

namespace cairn::cli {

/// "1,2,3"; "-" if there are none.
std::string with_commas(const std::vector<BrokerId>& brokers);

/// Until none of the plan's partitions is being moved. Says what went wrong; returns 0 or 1. A stop
/// ends the waiting, not the moves.
runtime::Task<int> await_arrival(Session& session, const Globals& globals, client::Admin& admin,
                                 const Plan& plan);

}  // namespace cairn::cli
