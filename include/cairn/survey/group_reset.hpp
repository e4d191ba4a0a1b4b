// SPDX-License-Identifier: Apache-2.0
// Computes an offset reset for a group: the partitions, and the new offset of each, which is always
// between the partition's start and end. Owner: the caller.
#pragma once

#include <cairn/client/admin.hpp>
#include <cairn/survey/start_point.hpp>

namespace cairn::survey {

struct ResetGoal {
  std::map<TopicPartition, Offset> exact = {};  // of partitions whose offset is given
  std::optional<std::int64_t> by = {};          // for others: a shift from the committed offset
  StartPoint to = {};                           // otherwise this position
};

/// Expands "topic" to all its partitions, and "topic:0,2" to those listed. Fails with
/// unknown_topic_or_partition.
runtime::Task<Result<client::Partitions>> partitions_named(client::Admin& admin,
                                                           std::vector<std::string> topics);

runtime::Task<Result<client::CommittedOffsets>> reset_targets(client::Admin& admin,
                                                              client::Partitions partitions,
                                                              client::CommittedOffsets committed,
                                                              ResetGoal goal);

}  // namespace cairn::survey
