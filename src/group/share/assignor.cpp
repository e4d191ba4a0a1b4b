// SPDX-License-Identifier: Apache-2.0
#include <cairn/group/share/assignor.hpp>

namespace cairn::group {

std::vector<PartitionSet> assign_shares(const std::vector<SharePool>& pools, std::size_t members,
                                        Sharing sharing) {
  constexpr std::size_t most_pairs_in_small_group = 4'096;  // of a member and a partition
  std::size_t pairs = 0;
  for (const SharePool& pool : pools) pairs += pool.partitions.size() * pool.members.size();
  std::vector<PartitionSet> targets(members);
  std::size_t turn = 0;
  for (const SharePool& pool : pools) {
    const std::size_t partitions = pool.partitions.size(), subscribers = pool.members.size();
    if (partitions == 0) continue;
    std::size_t sharers = (subscribers + partitions - 1) / partitions;
    if (sharing == Sharing::fair) {
      sharers =
          pairs <= most_pairs_in_small_group ? subscribers : std::max<std::size_t>(sharers, 2);
    }
    for (const PartitionId& partition : pool.partitions) {
      for (std::size_t i = 0; i < std::min(sharers, subscribers); ++i) {
        targets[pool.members[turn++ % subscribers]].push_back(partition);
      }
    }
  }
  for (PartitionSet& target : targets) std::ranges::sort(target);
  return targets;
}

}  // namespace cairn::group
