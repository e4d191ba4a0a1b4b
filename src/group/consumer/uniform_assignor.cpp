// SPDX-License-Identifier: Apache-2.0
#include <deque>
#include <map>
#include <numeric>
#include <set>

#include <cairn/group/consumer/server_assignor.hpp>

namespace cairn::group {
namespace {

/// One computation. Members, topics and partitions are indexes.
class UniformAssignment {
 public:
  explicit UniformAssignment(const AssignorInput& input)
      : input_(input), loads_(input.members.size()) {
    for (const TopicSize& topic : input.topics) {
      owners_.emplace_back(static_cast<std::size_t>(topic.partitions), unassigned);
    }
  }

  /// All members have the same subscription. Their loads end up differing by at most one.
  void assign_homogeneous() {
    std::size_t total = 0;
    for (const std::size_t topic : input_.subscriptions.front()) total += owners_[topic].size();
    const std::size_t quota = total / loads_.size();
    std::size_t extras = total % loads_.size();
    // An extra partition stays with a member that has one already (KAFKA-18688).
    for (std::size_t member = 0; member < loads_.size(); ++member) {
      keep(member, extras > 0 ? quota + 1 : quota);
      if (loads_[member] > quota) --extras;
    }
    std::deque<std::pair<std::size_t, std::size_t>> below_limit;  // member and limit
    for (std::size_t member = 0; member < loads_.size(); ++member) {
      const bool gets_extra = extras > 0 && loads_[member] <= quota;
      if (gets_extra) --extras;
      const std::size_t limit = gets_extra ? quota + 1 : quota;
      if (loads_[member] < limit) below_limit.emplace_back(member, limit);
    }
    // Members take turns, which spreads each topic over them.
    for (const std::size_t topic : input_.subscriptions.front()) {
      for (std::size_t& owner : owners_[topic]) {
        if (owner != unassigned) continue;
        const auto [member, limit] = below_limit.front();
        below_limit.pop_front();
        owner = member;
        if (++loads_[member] < limit) below_limit.emplace_back(member, limit);
      }
    }
  }

  void assign_heterogeneous() {
    constexpr int most_rounds = 16;
    subscribers_.resize(owners_.size());
    for (std::size_t member = 0; member < loads_.size(); ++member) {
      keep(member, unassigned);
      for (const std::size_t topic : subscription_of(member)) subscribers_[topic].push_back(member);
    }
    const std::vector<std::size_t> topics = least_flexible_first();
    for (const std::size_t topic : topics) assign_free(topic);
    bool moved = true;
    for (int round = 0; moved && round < most_rounds; ++round) {
      moved = false;
      for (const std::size_t topic : topics) moved = balance(topic) || moved;
    }
  }

  std::vector<PartitionSet> targets() const {
    std::vector<PartitionSet> targets(loads_.size());
    for (std::size_t topic = 0; topic < owners_.size(); ++topic) {
      for (std::int32_t index = 0; const std::size_t owner : owners_[topic]) {
        if (owner != unassigned) targets[owner].push_back({input_.topics[topic].id, index});
        ++index;
      }
    }
    return targets;
  }

 private:
  static constexpr std::size_t unassigned = SIZE_MAX;
  using ByLoad = std::set<std::pair<std::size_t, std::size_t>>;  // load and member

  const std::vector<std::size_t>& subscription_of(std::size_t member) const {
    return input_.subscriptions[input_.members[member].subscription];
  }

  /// Leaves the member up to `limit` of its partitions that still exist and are subscribed.
  void keep(std::size_t member, std::size_t limit) {
    if (input_.members[member].target == nullptr) return;
    for (const auto& [id, index] : *input_.members[member].target) {
      if (loads_[member] == limit) return;
      const auto found = std::ranges::lower_bound(input_.topics, id, {}, &TopicSize::id);
      if (found == input_.topics.end() || found->id != id) continue;
      const auto topic = static_cast<std::size_t>(found - input_.topics.begin());
      if (index < 0 || index >= found->partitions) continue;
      std::size_t& owner = owners_[topic][static_cast<std::size_t>(index)];
      if (owner != unassigned || !std::ranges::binary_search(subscription_of(member), topic)) {
        continue;
      }
      owner = member;
      ++loads_[member];
    }
  }

  /// Topics with subscribers: most partitions per subscriber first, then fewest subscribers.
  std::vector<std::size_t> least_flexible_first() const {
    std::vector<std::size_t> topics(owners_.size());
    std::iota(topics.begin(), topics.end(), 0);
    std::erase_if(topics, [this](std::size_t topic) { return subscribers_[topic].empty(); });
    std::ranges::sort(topics, {}, [this](std::size_t topic) {
      const std::size_t count = subscribers_[topic].size();
      return std::tuple(-static_cast<double>(owners_[topic].size()) / static_cast<double>(count),
                        count, topic);
    });
    return topics;
  }

  ByLoad subscribers_by_load(std::size_t topic) const {
    ByLoad by_load;
    for (const std::size_t member : subscribers_[topic]) by_load.emplace(loads_[member], member);
    return by_load;
  }

  void assign_free(std::size_t topic) {
    if (std::ranges::find(owners_[topic], unassigned) == owners_[topic].end()) return;
    ByLoad by_load = subscribers_by_load(topic);
    for (std::size_t& owner : owners_[topic]) {
      if (owner != unassigned) continue;
      owner = by_load.extract(by_load.begin()).value().second;
      by_load.emplace(++loads_[owner], owner);
    }
  }

  /// Moves partitions of the topic from its most loaded owner to its least loaded subscriber, while
  /// their loads differ by more than one. Returns whether any partition moved.
  bool balance(std::size_t topic) {
    const auto load_of = [this](std::size_t member) { return loads_[member]; };
    const auto [least, most] = std::ranges::minmax(subscribers_[topic], {}, load_of);
    if (loads_[most] <= loads_[least] + 1) return false;
    std::map<std::size_t, std::vector<std::size_t>> movable;  // by owner
    for (std::size_t index = 0; index < owners_[topic].size(); ++index) {
      movable[owners_[topic][index]].push_back(index);
    }
    ByLoad receivers = subscribers_by_load(topic);
    ByLoad donors;
    for (const auto& [member, unused] : movable) donors.emplace(loads_[member], member);
    bool moved = false;
    while (!donors.empty() && donors.rbegin()->first > receivers.begin()->first + 1) {
      const std::size_t from = donors.extract(std::prev(donors.end())).value().second;
      const std::size_t to = receivers.extract(receivers.begin()).value().second;
      receivers.erase({loads_[from], from});
      donors.erase({loads_[to], to});
      owners_[topic][movable[from].back()] = to;
      movable[from].pop_back();
      receivers.emplace(--loads_[from], from);
      receivers.emplace(++loads_[to], to);
      if (!movable[from].empty()) donors.emplace(loads_[from], from);
      moved = true;
    }
    return moved;
  }

  const AssignorInput& input_;
  std::vector<std::size_t> loads_;                     // partitions per member
  std::vector<std::vector<std::size_t>> owners_;       // per topic and partition
  std::vector<std::vector<std::size_t>> subscribers_;  // per topic; heterogeneous only
};

}  // namespace

std::vector<PartitionSet> assign_uniform(const AssignorInput& input) {
  if (input.members.empty()) return {};
  UniformAssignment assignment(input);
  input.subscriptions.size() == 1 ? assignment.assign_homogeneous()
                                  : assignment.assign_heterogeneous();
  return assignment.targets();
}

}  // namespace cairn::group
