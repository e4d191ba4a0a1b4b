// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <ranges>

#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>
#include <cairn/group/offset_table.hpp>

namespace cairn::group {

const CommittedOffset* OffsetTable::find_in(const Offsets& offsets, std::string_view topic,
                                            PartitionIndex partition) {
  const auto partitions = offsets.find(topic);
  if (partitions == offsets.end()) return nullptr;
  const auto offset = partitions->second.find(partition);
  return offset == partitions->second.end() ? nullptr : &offset->second;
}

void OffsetTable::put(Offsets& offsets, const OffsetCommitted& one) {
  auto& partitions = offsets[one.partition.topic];
  if (one.offset) {
    partitions[one.partition.partition] = *one.offset;
  } else {
    partitions.erase(one.partition.partition);
  }
  if (partitions.empty()) offsets.erase(one.partition.topic);
}

const OffsetTable::Offsets& OffsetTable::of(std::string_view group) const {
  static const Offsets none;
  const auto found = by_group_.find(group);
  return found == by_group_.end() ? none : found->second.offsets;
}

// ---- records and markers ----

void OffsetTable::apply(OffsetCommitted committed, machine::Place at) {
  if (at.transaction == no_producer || !committed.offset) {
    return count(std::move(committed), at.offset, at.offset);
  }
  committed.offset->logged_at = at.offset;
  pending_.put(at.transaction, std::move(committed));
}

std::vector<OffsetTable::Committed> OffsetTable::end_transaction(ProducerId producer,
                                                                 machine::Outcome outcome,
                                                                 Offset marker_at) {
  std::vector<Committed> groups;
  for (OffsetCommitted& committed : pending_.take(producer)) {
    if (outcome == machine::Outcome::abort && !MUTANT("T9")) continue;
    if (groups.empty() || groups.back().first != committed.group) {
      groups.emplace_back(committed.group, required(committed.offset).commit_timestamp);
    }
    const Offset logged_at = required(committed.offset).logged_at;
    count(std::move(committed), logged_at, marker_at);
  }
  return groups;
}

void OffsetTable::count(OffsetCommitted committed, Offset logged_at, Offset counts_from) {
  if (!committed.offset) pending_.drop(committed.group, committed.partition);
  OfGroup& group = by_group_[committed.group];
  group.changed_at = std::max(group.changed_at, counts_from);
  const CommittedOffset* current =
      find_in(group.offsets, committed.partition.topic, committed.partition.partition);
  // A transaction's offsets are applied with its marker. A later commit takes precedence, as it
  // would in a compacted log.
  if (committed.offset && current && current->logged_at > logged_at) return;
  if (loaded_) {
    OffsetCommitted was{committed.group, committed.partition, {}};
    if (current) was.offset = *current;
    replaced_.push_back({counts_from, std::move(was)});
  }
  if (auto& next = committed.offset) {
    next->logged_at = logged_at;
    const bool repeats = current != nullptr && current->offset == next->offset;
    next->changed_timestamp = repeats ? current->changed_timestamp : next->commit_timestamp;
    if (current != nullptr && !repeats)
      histories_.note(committed.group, committed.partition, *current, *next);
  } else {
    histories_.erase(committed.group, committed.partition);
  }
  put(group.offsets, committed);
  if (!group.offsets.empty()) return;
  forgotten_at_ = std::max(forgotten_at_, group.changed_at);
  by_group_.erase(committed.group);
}

void OffsetTable::committed(Offset end) {
  while (!replaced_.empty() && replaced_.front().by < end) replaced_.pop_front();
}

// ---- fetching ----

OffsetTable::FetchedGroup OffsetTable::tell(const AskedGroup& request, const Offsets& offsets) {
  FetchedGroup reply;
  reply.group_id = request.group_id;
  const auto add = [](auto& partitions, PartitionIndex index, const CommittedOffset* offset) {
    auto& to = partitions.emplace_back();
    to.partition_index = index.value();
    to.committed_offset = offset ? offset->offset.value() : no_offset.value();
    to.committed_leader_epoch = (offset ? offset->leader_epoch : no_epoch).value();
    to.metadata = offset ? offset->metadata : "";
  };
  if (!request.topics) {
    for (const auto& [topic, partitions] : offsets) {
      auto& to = reply.topics.emplace_back();
      to.name = topic;
      for (const auto& [index, offset] : partitions) add(to.partitions, index, &offset);
    }
    return reply;
  }
  for (const auto& topic : *request.topics) {
    auto& to = reply.topics.emplace_back();
    to.name = topic.name;
    to.topic_id = topic.topic_id;
    for (const std::int32_t index : topic.partition_indexes) {
      const CommittedOffset* offset = find_in(offsets, topic.name, PartitionIndex(index));
      // An offset of a deleted topic with the same name does not apply.
      const bool other_topic = offset && !offset->topic_id.is_zero() && !topic.topic_id.is_zero() &&
                               offset->topic_id != topic.topic_id;
      add(to.partitions, PartitionIndex(index), other_topic ? nullptr : offset);
    }
  }
  return reply;
}

OffsetTable::FetchedGroup OffsetTable::fetch(const AskedGroup& request, Offset end,
                                             Stability wanted) const {
  if (changed_at(request.group_id) < end) {
    FetchedGroup fetched = tell(request, of(request.group_id));
    if (wanted == Stability::stable) withhold_pending(fetched, request.topics.has_value());
    return fetched;
  }
  Offsets earlier = of(request.group_id);
  for (const Replaced& replaced : std::views::reverse(replaced_)) {
    if (replaced.by < end) break;
    if (replaced.was.group == request.group_id) put(earlier, replaced.was);
  }
  return tell(request, earlier);
}

/// A partition whose offset a transaction may change gets an error that consumers retry. A fetch of
/// all topics also lists such partitions if they have no committed offset yet.
void OffsetTable::withhold_pending(FetchedGroup& fetched, bool by_topic) const {
  const auto withhold = [](auto& partition) {
    partition.committed_offset = no_offset.value();
    partition.committed_leader_epoch = no_epoch.value();
    partition.metadata = "";
    partition.error_code = ErrorCode::unstable_offset_commit;
  };
  for (const TopicPartition& pending : pending_.partitions_of(fetched.group_id)) {
    auto topic =
        std::ranges::find(fetched.topics, pending.topic, [](const auto& t) { return t.name; });
    if (topic == fetched.topics.end()) {
      if (by_topic) continue;
      topic = fetched.topics.emplace(topic);
      topic->name = pending.topic;
    }
    auto partition = std::ranges::find(topic->partitions, pending.partition.value(),
                                       [](const auto& p) { return p.partition_index; });
    if (partition == topic->partitions.end()) {
      if (by_topic) continue;
      partition = topic->partitions.emplace(partition);
      partition->partition_index = pending.partition.value();
    }
    withhold(*partition);
  }
}

/// A group without offsets may have lost them, so it uses the value of the last group that did.
Offset OffsetTable::changed_at(std::string_view group) const {
  const auto found = by_group_.find(group);
  return found == by_group_.end() ? forgotten_at_
                                  : std::max(forgotten_at_, found->second.changed_at);
}

const CommittedOffset* OffsetTable::find(std::string_view group,
                                         const TopicPartition& partition) const {
  return find_in(of(group), partition.topic, partition.partition);
}

bool OffsetTable::holds(const std::string& group, const TopicPartition& partition) const {
  return find(group, partition) != nullptr || pending_.holds(group, partition);
}

bool OffsetTable::any_of(std::string_view group) const {
  return by_group_.contains(group) || pending_.any_of(group);
}

std::vector<std::string> OffsetTable::groups() const {
  std::vector<std::string> groups = pending_.groups();
  for (const auto& [id, group] : by_group_) groups.push_back(id);
  return groups;
}

std::size_t OffsetTable::size() const {
  std::size_t size = 0;
  for (const auto& [id, group] : by_group_) {
    for (const auto& [topic, partitions] : group.offsets) size += partitions.size();
  }
  return size;
}

// ---- deletion ----

void OffsetTable::remove_all(std::vector<Record>& out, const std::string& group) const {
  for (const auto& [topic, partitions] : of(group)) {
    for (const auto& [partition, offset] : partitions) {
      out.push_back(offset_commit_tombstone(group, {topic, partition}));
    }
  }
  for (const TopicPartition& partition : pending_.partitions_of(group)) {
    out.push_back(offset_commit_tombstone(group, partition));
  }
}

bool OffsetTable::remove_expired(std::vector<Record>& out, const std::string& id,
                                 const Group& group, WallTime now, Milliseconds retention) const {
  const Offsets& offsets = of(id);
  if (offsets.empty()) return true;
  if (!offsets_may_expire(group) && !MUTANT("L24")) return false;
  const std::int64_t time = to_timestamp(now);
  const std::optional<std::int64_t> unused_since = empty_since(group);
  const auto expired = [&](const CommittedOffset& offset) {
    if (offset.expire_timestamp != no_timestamp) return time >= offset.expire_timestamp;
    return time - unused_since.value_or(offset.commit_timestamp) >= retention.count();
  };
  const std::size_t records_before = out.size();
  bool nothing_left = true;
  for (const auto& [topic, partitions] : offsets) {
    const bool subscribed = is_subscribed(group, topic);
    for (const auto& [partition, offset] : partitions) {
      if (subscribed || !expired(offset) || out.size() >= most_removed_at_once) {
        nothing_left = false;
        continue;
      }
      out.push_back(offset_commit_tombstone(id, {topic, partition}));
    }
  }
  if (history_ != nullptr && out.size() > records_before)
    history_->record({.kind = EventKind::group, .code = event_code::offsets_expired, .group = id},
                     now);
  return nothing_left;
}

void OffsetTable::remove_topics(std::vector<Record>& out,
                                const std::map<std::string, TopicId, std::less<>>& topics) const {
  const auto is_gone = [](const CommittedOffset& offset, const TopicId& topic) {
    return offset.topic_id.is_zero() || offset.topic_id == topic;  // not of a recreated topic
  };
  for (const auto& [id, group] : by_group_) {
    for (const auto& [topic, topic_id] : topics) {
      const auto found = group.offsets.find(topic);
      if (found == group.offsets.end()) continue;
      for (const auto& [partition, offset] : found->second) {
        if (!is_gone(offset, topic_id) || out.size() >= most_removed_at_once) continue;
        out.push_back(offset_commit_tombstone(id, {topic, partition}));
      }
    }
  }
  pending_.for_each(
      [&](const std::string& id, const TopicPartition& partition, const CommittedOffset& offset) {
        const auto topic = topics.find(partition.topic);
        if (topic == topics.end() || !is_gone(offset, topic->second)) return;
        // A committed offset has its tombstone above, or belongs to a recreated topic and stays.
        if (find(id, partition) != nullptr || out.size() >= most_removed_at_once) return;
        out.push_back(offset_commit_tombstone(id, partition));
      });
}

}  // namespace cairn::group
