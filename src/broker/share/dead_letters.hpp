// SPDX-License-Identifier: Apache-2.0
// Writes the records that a share group has given up on to its dead-letter topic (KIP-1191). Used
// by a SharePartition, on its shard.
#pragma once

#include <cairn/broker/broker.hpp>
#include <cairn/partition/partition.hpp>
#include <cairn/share/delivery_window.hpp>

namespace cairn::broker {

/// Writes the first records of `range`, as many as fit into one batch, and returns the last offset
/// that it has dealt with. A failure is logged after five attempts, and counts as dealt with.
/// Returns nothing if the task was cancelled, or if the range is left to the partition's next
/// leader.
runtime::Task<std::optional<Offset>> send_dead_letters(Broker& broker, std::string group,
                                                       std::shared_ptr<partition::Partition> source,
                                                       share::DeadLetterRange range);

}  // namespace cairn::broker
