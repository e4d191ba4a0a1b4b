// SPDX-License-Identifier: Apache-2.0
// The credentials of a local cluster created with --secure: certificates from its own CA, an
// administrator, and a separate login for the nodes. All are stored in the cluster's directory.
// Owner: the command.
#pragma once

#include "core/program.hpp"
#include "local_cluster.hpp"

namespace cairn::cli {

/// Returns the security keys for each node's configuration. Creates the certificates and passwords
/// that they refer to if those are missing.
runtime::Task<Result<std::string>> protect_local_cluster(Session& session,
                                                         const LocalCluster& cluster);

/// The client settings of `cairn local` itself: the cluster's address and the nodes' login, which
/// keeps working if the administrator's password changes.
runtime::Task<Result<Globals>> globals_of(Session& session, Globals globals,
                                          const LocalCluster& cluster);

}  // namespace cairn::cli
