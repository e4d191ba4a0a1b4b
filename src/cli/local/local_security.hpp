// SPDX-License-Identifier: Apache-2.0
// What protects a local cluster that was begun with --secure: certificates of its own authority,
// an administrator, and a separate login for the nodes. All of it lies in the cluster's folder.
// Owner: the command.
#pragma once

#include "core/program.hpp"
#include "local_cluster.hpp"

namespace cairn::cli {

/// The keys for each node's configuration, made with all that they name if they are not there yet.
/// Else why not.
runtime::Task<Result<std::string>> protect_local_cluster(Session& session,
                                                         const LocalCluster& cluster);

/// For `cairn local` itself: where the cluster is, and the nodes' login, which an administrator's
/// new password leaves alone. Else why not.
runtime::Task<Result<Globals>> globals_of(Session& session, Globals globals,
                                          const LocalCluster& cluster);

}  // namespace cairn::cli
