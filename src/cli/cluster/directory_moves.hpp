// SPDX-License-Identifier: Apache-2.0
// Moves replicas between the log directories of their brokers, for the "log_dirs" of a reassignment
// plan. Owner: the command.
#pragma once

#include <cairn/client/admin.hpp>

#include "reassignment_file.hpp"

namespace cairn::cli {

struct ReplicaDirectory {
  std::string current;  // empty if no online directory has the replica
  std::string future;   // empty unless the replica is moving
  std::int64_t future_bytes = 0;
};

/// Where the replicas are that `wanted` names.
runtime::Task<Result<std::map<PlannedReplica, ReplicaDirectory>>> find_directories(
    client::Admin& admin, PlannedDirectories wanted);

/// Waits up to the API timeout for replicas that a reassignment has not created yet.
runtime::Task<Result<>> start_directory_moves(client::Admin& admin, PlannedDirectories wanted);

}  // namespace cairn::cli
