// SPDX-License-Identifier: Apache-2.0
// Plans and applies an offset reset for the commands and the console. The new offset of a partition
// is always between its start and end. Owner: the caller.
#pragma once

#include <cairn/client/share_admin.hpp>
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

/// 0 if there is none.
Offset highest_offset(const client::CommittedOffsets& offsets);

/// NON_EMPTY_GROUP if the group has members.
runtime::Task<Result<>> apply_reset(client::Admin& admin, std::string group,
                                    client::CommittedOffsets targets);
/// The same for a share group.
runtime::Task<Result<>> apply_reset(client::ShareAdmin& admin, std::string group,
                                    client::CommittedOffsets targets);

}  // namespace cairn::survey
