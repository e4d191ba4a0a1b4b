// SPDX-License-Identifier: Apache-2.0
// The watcher of a cluster that was started with --owner: a `cairn` process in a session of its
// own, which kills the nodes when the owner ends or the directory is deleted. A node cannot do that
// itself, because it may be paused. The watcher also reserves the cluster's block of ports while
// nodes are down. Invariant: it starts before the nodes. Owner: the cluster's directory.
#pragma once

#include "local_commands.hpp"

namespace cairn::cli {

/// REQUIRES for these three: the cluster's lock is held.
runtime::Task<Result<>> appoint_watcher(Session& session, const LocalCluster& cluster,
                                        runtime::ProcessId owner);
runtime::Task<> dismiss_watcher(Session& session, const LocalCluster& cluster);
/// Completes the work of a watcher whose owner has ended, so that it cannot kill the next nodes.
runtime::Task<> end_abandoned_nodes(Session& session, const LocalCluster& cluster);

/// `cairn local watch`, the watcher itself.
runtime::Task<int> watch_local(Session& session, Globals globals, LocalArguments arguments);

/// Null if the block is taken, or if the cluster's ports are not a block.
runtime::Task<std::unique_ptr<runtime::Listener>> reserve_ports(Session& session,
                                                                const LocalCluster& cluster);

}  // namespace cairn::cli
