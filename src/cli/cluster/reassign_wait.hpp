// SPDX-License-Identifier: Apache-2.0
// Waits for reassignments and verifies that the resulting replicas match the plan. Owner: `cairn
// cluster reassign`.
#pragma once

#include "reassign_plan.hpp"

namespace cairn::cli {

/// "1,2,3"; "-" if there are none.
std::string with_commas(const std::vector<BrokerId>& brokers);

/// Waits until none of the plan's partitions is being reassigned. Prints any failure and returns
/// the exit code, 0 or 1. A stop signal ends the wait but does not cancel the reassignments.
runtime::Task<int> await_arrival(Session& session, const Globals& globals, client::Admin& admin,
                                 const Plan& plan);

/// Fails if a move between log directories ends elsewhere.
runtime::Task<Result<>> await_directories(Session& session, client::Admin& admin,
                                          PlannedDirectories wanted);

/// A wait for moves fails if they copy nothing for this long.
inline constexpr Duration longest_stall = std::chrono::minutes(5);
std::unexpected<Error> stalled_moves(Duration pause);

}  // namespace cairn::cli
