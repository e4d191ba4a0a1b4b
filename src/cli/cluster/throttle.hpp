// SPDX-License-Identifier: Apache-2.0
// Throttles reassignments as Kafka's tools do: sets the rate on the brokers, and the throttled
// replicas on the topics. Both settings remain until they are cleared. Owner: the command.
#pragma once

#include <cairn/client/admin.hpp>

#include "assignments.hpp"

namespace cairn::cli {

/// `from` is the current assignment and `to` the target. The reassignments in `others` are
/// throttled too, and share the same rate.
runtime::Task<Result<>> throttle_moves(client::Admin& admin, Plan from, Plan to,
                                       Reassignments others, std::int64_t bytes_per_second);
runtime::Task<Result<>> throttle_directory_moves(client::Admin& admin, PlannedDirectories moves,
                                                 std::int64_t bytes_per_second);
runtime::Task<Result<>> release_directory_throttle(client::Admin& admin);
/// Removes the rates from all brokers, and the throttled replicas from these topics.
runtime::Task<Result<>> clear_throttles(client::Admin& admin, std::vector<std::string> topics);
/// Undoes throttle_moves() for these topics, except for what throttled reassignments in progress
/// still use. False: the rates remain for those.
runtime::Task<Result<bool>> release_throttles(client::Admin& admin,
                                              std::vector<std::string> topics);

}  // namespace cairn::cli
