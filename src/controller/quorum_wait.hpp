// SPDX-License-Identifier: Apache-2.0
// Logs why a node has no active controller, every ten seconds while that lasts. It only observes:
// it opens no connection, and changes nothing in the quorum. Runs on the controller's shard.
// Owner: the tasks of Controller::Core.
#pragma once

#include <cairn/raft/node.hpp>

#include "peers.hpp"

namespace cairn::controller {

/// Until the task is cancelled. Before `node` exists, Formation reports its own waits.
runtime::Task<> report_quorum_waits(runtime::Clock& clock, const std::optional<raft::Node>& node,
                                    const Peers& peers);

}  // namespace cairn::controller
