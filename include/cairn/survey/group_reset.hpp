// SPDX-License-Identifier: Apache-2.0
// Where a group shall go on reading: which partitions are meant, and which offset each gets, always
// one between the partition's beginning and its end. Owner: the caller.
#pragma once

#include <cairn/client/admin.hpp>
#include <cairn/survey/start_point.hpp>

namespace cairn::survey {

struct ResetGoal {
  std::map<TopicPartition, Offset> exact = {};  // of partitions whose offset is given
  std::optional<std::int64_t> by = {};          // for others: so far from what is committed
  StartPoint to = {};                           // or else here
};

/// All partitions of "topic", those of "topic:0,2". unknown_topic_or_partition.
runtime::Task<Result<client::Partitions>> partitions_named(client::Admin& admin,
                                                           std::vector<std::string> topics);

runtime::Task<Result<client::CommittedOffsets>> reset_targets(client::Admin& admin,
                                                              client::Partitions partitions,
                                                              client::CommittedOffsets committed,
                                                              ResetGoal goal);

}  // namespace cairn::survey
