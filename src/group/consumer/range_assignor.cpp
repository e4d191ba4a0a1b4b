// SPDX-License-Identifier: Apache-2.0
#include <numeric>

#include <cairn/group/consumer/server_assignor.hpp>

namespace cairn::group {

std::vector<PartitionSet> assign_range(const AssignorInput& input) {
  // Static members come first, by instance ID, so that a restart does not move their partitions.
  std::vector<std::size_t> order(input.members.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, {}, [&](std::size_t member) {
    const auto& instance_id = input.members[member].instance_id;
    return std::tuple(!instance_id, instance_id.value_or(""), member);
  });
  std::vector<std::vector<std::size_t>> subscribers(input.topics.size());
  for (const std::size_t member : order) {
    for (const std::size_t topic : input.subscriptions[input.members[member].subscription]) {
      const auto partitions = static_cast<std::size_t>(input.topics[topic].partitions);
      if (subscribers[topic].size() < partitions) subscribers[topic].push_back(member);
    }
  }
  std::vector<PartitionSet> targets(input.members.size());
  for (std::size_t topic = 0; topic < input.topics.size(); ++topic) {
    const auto [id, partitions] = input.topics[topic];
    const auto count = static_cast<std::int32_t>(subscribers[topic].size());
    std::int32_t next = 0;
    for (std::int32_t rank = 0; rank < count; ++rank) {
      const std::int32_t end = next + partitions / count + (rank < partitions % count ? 1 : 0);
      PartitionSet& target = targets[subscribers[topic][static_cast<std::size_t>(rank)]];
      while (next < end) target.push_back({id, next++});
    }
  }
  return targets;
}

}  // namespace cairn::group
