// SPDX-License-Identifier: Apache-2.0
// Reads the wall clocks of a few other brokers, and passes them to the retention clock of each data
// shard. Invariant: a broker that does not respond is no evidence. Runs on the first data shard.
// Owner: that shard's task group.
#pragma once

#include "data_side.hpp"

namespace cairn::server {

/// Runs until the task is cancelled. REQUIRES: the broker is registered.
runtime::Task<> compare_clocks(const std::vector<std::unique_ptr<DataSide>>& shards);

}  // namespace cairn::server
