// SPDX-License-Identifier: Apache-2.0
#include <cairn/group/commit_histories.hpp>

namespace cairn::group {

void CommitHistories::note(const std::string& group, const TopicPartition& partition,
                           const CommittedOffset& before, const CommittedOffset& after) {
  if (size_ == capacity) drop_idle(after.changed_timestamp);
  const auto known = by_group_.find(group);
  const bool is_new = known == by_group_.end() || !known->second.contains(partition);
  if (after.changed_timestamp < 0 || after.offset < Offset(0)) return erase(group, partition);
  if (is_new && size_ == capacity) return;
  OffsetHistory& history = (known == by_group_.end() ? by_group_[group] : known->second)[partition];
  if (is_new) {
    ++size_;
    history.note(before.changed_timestamp, before.offset);
  }
  history.note(after.changed_timestamp, after.offset);
}

void CommitHistories::erase(std::string_view group, const TopicPartition& partition) {
  const auto known = by_group_.find(group);
  if (known == by_group_.end()) return;
  size_ -= known->second.erase(partition);
  if (known->second.empty()) by_group_.erase(known);
}

OffsetHistory CommitHistories::of(std::string_view group, const TopicPartition& partition) const {
  const auto known = by_group_.find(group);
  if (known == by_group_.end()) return {};
  const auto history = known->second.find(partition);
  return history == known->second.end() ? OffsetHistory() : history->second;
}

void CommitHistories::drop_idle(std::int64_t now_ms) {
  constexpr std::int64_t between_searches_ms = 60'000, idle_ms = 3'600'000;
  if (now_ms < 0 || now_ms - searched_at_ms_ < between_searches_ms) return;
  searched_at_ms_ = now_ms;
  for (auto& [group, histories] : by_group_) {
    size_ -= std::erase_if(histories, [oldest = now_ms - idle_ms](const auto& one) {
      return one.second.samples().back().time < oldest;
    });
  }
  std::erase_if(by_group_, [](const auto& one) { return one.second.empty(); });
}

}  // namespace cairn::group
