// SPDX-License-Identifier: Apache-2.0
// Finds the strays that a cluster should have deleted (I61), by comparing the files of its nodes.
// Owner: the caller.
#pragma once

#include <string>

#include "quorum_cluster.hpp"

namespace cairn::simulation {

/// The directory of a stray whose last batch the partition's leader has; empty if there is none.
/// Any other stray may be the only copy of acknowledged records. REQUIRES: all partitions have
/// leaders.
std::string find_needless_stray(QuorumCluster& cluster, int node);

}  // namespace cairn::simulation
