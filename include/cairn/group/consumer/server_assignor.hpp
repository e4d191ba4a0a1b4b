// SPDX-License-Identifier: Apache-2.0
// The server-side assignors of consumer groups. Each gives every partition of a subscribed topic to
// exactly one of its subscribers. Pure functions.
//
// range: per topic, contiguous ranges in member order; the result is identical to Kafka's.
// uniform: balances the number of partitions per member, and moves as few as possible.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/group/consumer/cluster_view.hpp>
#include <cairn/group/consumer/partition_set.hpp>

namespace cairn::group {

struct Assignee {
  std::optional<std::string_view> instance_id;
  std::size_t subscription = 0;          // index into AssignorInput::subscriptions
  const PartitionSet* target = nullptr;  // the previous one, if any
};

struct AssignorInput {
  std::vector<TopicSize> topics;                        // sorted by ID
  std::vector<std::vector<std::size_t>> subscriptions;  // distinct; sorted indexes into `topics`
  std::vector<Assignee> members;                        // sorted by member ID
};

/// The results are in the order of `input.members`.
std::vector<PartitionSet> assign_range(const AssignorInput& input);
std::vector<PartitionSet> assign_uniform(const AssignorInput& input);

}  // namespace cairn::group
