// SPDX-License-Identifier: Apache-2.0
// Finds the partitions in which a transaction is open. Invariant: a partition whose offsets are
// unknown is never taken for one without a transaction. Owner: the caller.
#pragma once

#include <cairn/client/admin.hpp>

namespace cairn::client {

using UndecidedOffsets = std::map<TopicPartition, Result<Offset>>;

/// The last stable offsets that are below the high watermark. A partition whose offsets are unknown
/// has an error, and one that was deleted is omitted.
runtime::Task<Result<UndecidedOffsets>> find_undecided(Cluster& cluster,
                                                       std::map<BrokerId, Partitions> by_leader);

}  // namespace cairn::client
