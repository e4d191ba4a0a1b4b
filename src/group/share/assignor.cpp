// SPDX-License-Identifier: Apache-2.0
#include <map>
#include <numeric>
#include <queue>
#include <tuple>
#include <utility>

#include <cairn/group/share/assignor.hpp>

namespace cairn::group {
namespace {

/// The assignment of one pool. Members and partitions are indexes into the pool's lists.
class PoolAssignment {
 public:
  PoolAssignment(const SharePool& pool, std::size_t sharers)
      : pool_(pool),
        sharers_(sharers),
        previous_(pool.members.size()),
        holders_(pool.partitions.size()) {}

  /// `member` is an index into the group.
  void note_previous(std::size_t member, std::size_t partition) {
    const auto found = std::ranges::lower_bound(pool_.members, member);
    if (found == pool_.members.end() || *found != member) return;
    previous_[static_cast<std::size_t>(found - pool_.members.begin())].push_back(partition);
  }

  /// Adds to the targets of the group's members.
  void assign(std::vector<PartitionSet>& targets) {
    divide(targets);
    keep_previous();
    fill();
    for (std::size_t partition = 0; partition < holders_.size(); ++partition) {
      for (const std::size_t member : holders_[partition]) {
        targets[pool_.members[member]].push_back(pool_.partitions[partition]);
      }
    }
  }

 private:
  /// The remainder goes to members that have that many already, and then to the least loaded.
  void divide(const std::vector<PartitionSet>& targets) {
    const std::size_t total = sharers_ * holders_.size(), members = previous_.size();
    const std::size_t even = total / members;
    std::vector<std::size_t> order(members);
    std::iota(order.begin(), order.end(), std::size_t{0});
    std::ranges::sort(order, {}, [&](std::size_t member) {
      return std::tuple(previous_[member].size() <= even, targets[pool_.members[member]].size(),
                        member);
    });
    room_.assign(members, even);
    for (std::size_t i = 0; i < total % members; ++i) ++room_[order[i]];
  }

  void keep_previous() {
    for (std::size_t member = 0; member < previous_.size(); ++member) {
      for (const std::size_t partition : previous_[member]) {
        if (room_[member] == 0 || holders_[partition].size() == sharers_) continue;
        holders_[partition].push_back(member);
        --room_[member];
      }
    }
  }

  /// If only its own holders have room left, a partition stays with fewer members.
  void fill() {
    std::priority_queue<std::pair<std::size_t, std::size_t>> by_room;
    for (std::size_t member = 0; member < room_.size(); ++member) {
      if (room_[member] > 0) by_room.emplace(room_[member], member);
    }
    std::vector<std::size_t> tried;
    for (std::vector<std::size_t>& holders : holders_) {
      const auto kept = std::ssize(holders);
      while (holders.size() < sharers_ && !by_room.empty()) {
        const std::size_t member = by_room.top().second;
        by_room.pop();
        tried.push_back(member);
        if (std::binary_search(holders.begin(), holders.begin() + kept, member)) continue;
        holders.push_back(member);
        --room_[member];
      }
      for (const std::size_t member : std::exchange(tried, {})) {
        if (room_[member] > 0) by_room.emplace(room_[member], member);
      }
    }
  }

  const SharePool& pool_;
  std::size_t sharers_;                             // members for each partition
  std::vector<std::vector<std::size_t>> previous_;  // the partitions of each member
  std::vector<std::vector<std::size_t>> holders_;   // the members of each partition
  std::vector<std::size_t> room_;                   // of each member, in partitions
};

std::size_t sharers_of(const SharePool& pool, Sharing sharing, std::size_t pairs_in_group) {
  constexpr std::size_t most_pairs_in_small_group = 4'096;  // of a member and a partition
  const std::size_t partitions = pool.partitions.size(), members = pool.members.size();
  const std::size_t least = (members + partitions - 1) / partitions;
  if (sharing == Sharing::least) return least;
  if (pairs_in_group <= most_pairs_in_small_group) return members;
  return std::min(std::max<std::size_t>(least, 2), members);
}

}  // namespace

std::vector<PartitionSet> assign_shares(const std::vector<SharePool>& pools,
                                        const std::vector<PartitionSet>& current, Sharing sharing) {
  std::size_t pairs = 0;
  for (const SharePool& pool : pools) pairs += pool.partitions.size() * pool.members.size();
  std::vector<PoolAssignment> assignments;
  std::map<PartitionId, std::pair<std::size_t, std::size_t>> places;  // assignment and index
  for (const SharePool& pool : pools) {
    if (pool.partitions.empty() || pool.members.empty()) continue;
    for (std::size_t index = 0; index < pool.partitions.size(); ++index) {
      places.emplace(pool.partitions[index], std::pair(assignments.size(), index));
    }
    assignments.emplace_back(pool, sharers_of(pool, sharing, pairs));
  }
  for (std::size_t member = 0; member < current.size(); ++member) {
    for (const PartitionId& partition : current[member]) {
      const auto place = places.find(partition);
      if (place == places.end()) continue;
      assignments[place->second.first].note_previous(member, place->second.second);
    }
  }
  std::vector<PartitionSet> targets(current.size());
  for (PoolAssignment& assignment : assignments) assignment.assign(targets);
  for (PartitionSet& target : targets) std::ranges::sort(target);
  return targets;
}

}  // namespace cairn::group
