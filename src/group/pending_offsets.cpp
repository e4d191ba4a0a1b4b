// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/required.hpp>
#include <cairn/group/pending_offsets.hpp>

namespace cairn::group {

void PendingOffsets::put(ProducerId producer, OffsetCommitted committed) {
  Key key{std::move(committed.group), std::move(committed.partition)};
  const auto [entry, fresh] =
      by_producer_[producer].insert_or_assign(key, required(std::move(committed.offset)));
  if (fresh) ++counts_[std::move(key)];
}

void PendingOffsets::count_down(const Key& key) {
  const auto count = counts_.find(key);
  if (--count->second == 0) counts_.erase(count);
}

void PendingOffsets::drop(const std::string& group, const TopicPartition& partition) {
  const Key key{group, partition};
  if (!counts_.contains(key)) return;
  counts_.erase(key);
  for (auto& [producer, offsets] : by_producer_) offsets.erase(key);
  std::erase_if(by_producer_, [](const auto& one) { return one.second.empty(); });
}

std::vector<OffsetCommitted> PendingOffsets::take(ProducerId producer) {
  std::vector<OffsetCommitted> taken;
  const auto held = by_producer_.extract(producer);
  if (held.empty()) return taken;
  for (auto& [key, offset] : held.mapped()) {
    count_down(key);
    taken.push_back({key.group, key.partition, std::move(offset)});
  }
  return taken;
}

bool PendingOffsets::holds(const std::string& group, const TopicPartition& partition) const {
  return counts_.contains({group, partition});
}

std::vector<TopicPartition> PendingOffsets::partitions_of(std::string_view group) const {
  std::vector<TopicPartition> partitions;
  if (counts_.empty()) return partitions;
  auto next = counts_.lower_bound({std::string(group), {"", PartitionIndex(0)}});
  for (; next != counts_.end() && next->first.group == group; ++next) {
    partitions.push_back(next->first.partition);
  }
  return partitions;
}

std::vector<std::string> PendingOffsets::groups() const {
  std::vector<std::string> groups;
  for (const auto& [key, count] : counts_) {
    if (groups.empty() || groups.back() != key.group) groups.push_back(key.group);
  }
  return groups;
}

}  // namespace cairn::group
