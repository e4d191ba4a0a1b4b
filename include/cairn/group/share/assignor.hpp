// SPDX-License-Identifier: Apache-2.0
// The assignor of share groups. Every partition of a subscribed topic goes to at least one of its
// subscribers, and every subscriber gets at least one partition. Members keep their partitions as
// far as the balance allows. A pure function.
#pragma once

#include <cstdint>
#include <vector>

#include <cairn/group/consumer/partition_set.hpp>

namespace cairn::group {

/// Partitions, and the sorted indexes of the members that subscribe to all of them.
struct SharePool {
  PartitionSet partitions;
  std::vector<std::size_t> members;
};

enum class Sharing {
  least,  // as in Kafka: a partition is shared only if there are more members than partitions
  fair,   // each partition has at least two members, and all of them in a small group
};

/// `current` has the present target of each member, and the result its new one.
std::vector<PartitionSet> assign_shares(const std::vector<SharePool>& pools,
                                        const std::vector<PartitionSet>& current, Sharing sharing);

}  // namespace cairn::group
