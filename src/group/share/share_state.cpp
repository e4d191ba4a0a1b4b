// SPDX-License-Identifier: Apache-2.0
// Which partitions of a share group have state in the share coordinator, and the work that creates,
// resets and deletes that state.
#include <ranges>
#include <set>

#include <cairn/base/required.hpp>
#include <cairn/group/share/protocol.hpp>

#include "recorded_draft.hpp"

namespace cairn::group {
namespace {

/// A group's details in a form that is easy to change.
struct StateLists {
  explicit StateLists(const ShareGroup::Details& details) {
    const auto read = [this](const auto& rows, std::set<PartitionId>& into) {
      for (const auto& row : rows) {
        names[row.topic_id] = row.topic_name;
        for (const std::int32_t index : row.partitions) into.insert({row.topic_id, index});
      }
    };
    read(details.initializing_topics, initializing);
    read(details.initialized_topics, initialized);
    for (const auto& row : details.deleting_topics) {
      names[row.topic_id] = row.topic_name;
      deleting.insert(row.topic_id);
    }
  }

  ShareGroup::Details details() const {
    using Row = ShareGroup::Details::TopicPartitionsInfo;
    ShareGroup::Details details{.initializing_topics = to_rows<Row>(initializing),
                                .initialized_topics = to_rows<Row>(initialized)};
    for (Row& row : details.initializing_topics) row.topic_name = names.at(row.topic_id);
    for (Row& row : details.initialized_topics) row.topic_name = names.at(row.topic_id);
    for (const TopicId& topic : deleting) {
      details.deleting_topics.push_back({.topic_id = topic, .topic_name = names.at(topic)});
    }
    return details;
  }

  void remove(const TopicId& topic) {
    for (std::set<PartitionId>* list : {&initializing, &initialized}) {
      list->erase(list->lower_bound({topic, 0}),
                  list->upper_bound({topic, std::numeric_limits<std::int32_t>::max()}));
    }
    deleting.erase(topic);
  }

  std::set<PartitionId> initializing, initialized;
  std::set<TopicId> deleting;
  std::map<TopicId, std::string> names;  // of all topics in the lists
};

Result<ShareGroup> empty_share_group(const std::string& id, const Group* found) {
  const ShareGroup* const group = std::get_if<ShareGroup>(found);
  if (!group) return no_such_group(id, "share", found != nullptr);
  if (group->is_empty()) return *group;
  return fail(ErrorCode::non_empty_group, "The group has active members. Stop them first.");
}

}  // namespace

std::map<std::string, PartitionSet> ShareProtocol::assignable(const ShareGroup& group) const {
  std::map<std::string, PartitionSet> topics;
  for (const auto& [id, member] : group.members()) {
    for (const std::string& name : member.subscribed_topic_names) {
      if (!topics.contains(name) && cluster_->topic(name)) topics[name];
    }
  }
  for (const auto& row : group.details().initialized_topics) {
    const auto topic = topics.find(std::string(cluster_->name_of(row.topic_id)));
    if (topic == topics.end()) continue;
    for (const std::int32_t index : row.partitions) topic->second.push_back({row.topic_id, index});
    sort_unique(topic->second);
  }
  return topics;
}

std::int64_t ShareProtocol::metadata_hash(const ShareGroup& group) const {
  constexpr int shift = 24;
  std::uint64_t sum = 0;
  for (const auto& [name, initialized] : assignable(group)) {
    const TopicSize topic = required(cluster_->topic(name));
    const auto counts =
        (static_cast<std::uint64_t>(topic.partitions) << shift) + initialized.size();
    sum += topic.id.high + (topic.id.low | 1) * counts;
  }
  return static_cast<std::int64_t>(sum);
}

ShareStateWork ShareProtocol::begin_initialization(ShareDraft& draft) {
  ShareStateWork::Offsets missing;
  for (const auto& [name, initialized] : assignable(draft.group())) {
    const TopicSize topic = required(cluster_->topic(name));
    for (std::int32_t index = 0; index < topic.partitions; ++index) {
      if (std::ranges::binary_search(initialized, PartitionId{topic.id, index})) continue;
      // A partition that was added later starts at 0, so that none of its records is skipped.
      missing[{topic.id, index}] = initialized.empty() ? no_offset : Offset(0);
    }
  }
  Checks& checks = checks_[draft.id()];
  checks.awaits_state = !missing.empty();
  if (missing.empty() || draft.now().instant < checks.busy_until) return {};
  return begin_work(draft, ShareStateWork::Kind::initialize, std::move(missing));
}

ShareStateWork ShareProtocol::begin_work(ShareDraft& draft, ShareStateWork::Kind kind,
                                         ShareStateWork::Offsets offsets) {
  StateLists lists(draft.group().details());
  for (const auto& [partition, start] : offsets) {
    lists.names[partition.topic] = cluster_->name_of(partition.topic);
    if (kind == ShareStateWork::Kind::initialize) {
      lists.initializing.insert(partition);
      lists.deleting.erase(partition.topic);
    } else if (!lists.deleting.contains(partition.topic)) {
      lists.remove(partition.topic);
      lists.deleting.insert(partition.topic);
    }
  }
  if (auto next = lists.details(); next != draft.group().details()) draft.write(std::move(next));
  if (!offsets.empty()) {
    if (kind == ShareStateWork::Kind::initialize) {
      checks_[draft.id()].state_epoch = draft.group().epoch();
    }
    checks_[draft.id()].busy_until =
        draft.now().instant + cluster_->share_settings(draft.id()).initialize_retry_interval;
  }
  return {draft.id(), kind, draft.group().epoch(), std::move(offsets)};
}

Decision ShareProtocol::finish(RequestId id, const ShareStateWork& work, const PartitionSet& failed,
                               const Group* found, Now now) {
  const ShareGroup* const group = std::get_if<ShareGroup>(found);
  if (!group) return rejection(id, no_such_group(work.group, "share", found != nullptr).error());
  ShareDraft draft(work.group, *group, now);
  Checks& checks = checks_[work.group];
  // An initialization with a higher epoch may still arrive at the share coordinator. It would
  // discard the progress of members, so the partitions are assigned only after that one.
  if (work.kind == ShareStateWork::Kind::initialize &&
      work.state_epoch < checks.state_epoch.value_or(group->epoch())) {
    return draft.finish(id, ShareStateWork{});
  }
  StateLists lists(group->details());
  std::set<TopicId> incomplete;
  for (const PartitionId& partition : failed) incomplete.insert(partition.topic);
  for (const auto& [partition, start] : work.offsets) {
    // A new topic counts only as a whole, or its other partitions would start at offset 0.
    if (incomplete.contains(partition.topic)) continue;
    if (work.kind == ShareStateWork::Kind::remove) {
      lists.deleting.erase(partition.topic);
    } else if (lists.initializing.erase(partition) > 0) {
      lists.initialized.insert(partition);
    }
  }
  if (auto next = lists.details(); next != group->details()) draft.write(std::move(next));
  checks.topics_offset.reset();
  checks.busy_until = now.instant + (failed.empty() ? Milliseconds(0) : retry_after_rejected_write);
  return draft.finish(id, ShareStateWork{});
}

// ---- administration ----

Decision ShareProtocol::list_state(RequestId id, const Group* found) const {
  ShareStateWork listed;
  if (const ShareGroup* group = std::get_if<ShareGroup>(found)) {
    for (const PartitionId& partition : from_rows(group->details().initialized_topics)) {
      listed.offsets[partition] = no_offset;
    }
  }
  Decision out;
  out.answer(id, std::move(listed), When::once_committed);
  return out;
}

Decision ShareProtocol::alter_offsets(RequestId id, const std::string& group_id,
                                      ShareStateWork::Offsets offsets, const Group* found,
                                      Now now) {
  auto group = found ? empty_share_group(group_id, found) : ShareGroup();
  if (!group) return rejection(id, group.error());
  ShareDraft draft(group_id, *std::move(group), now);
  // The group epoch becomes the state epoch. It rose when the last member left, which fences
  // leaders that have the old state. Without a start offset, the same epoch would count as a
  // repetition.
  if (std::ranges::any_of(offsets, [](const auto& one) { return one.second == no_offset; })) {
    draft.raise_epoch(draft.group().metadata(), {}, {.text = "its start offsets were cleared"},
                      cluster_->history());
  }
  ShareStateWork work = begin_work(draft, ShareStateWork::Kind::initialize, std::move(offsets));
  return draft.finish(id, std::move(work));
}

Decision ShareProtocol::delete_offsets(RequestId id, const std::string& group_id,
                                       const std::vector<TopicId>& topics, const Group* found,
                                       Now now) {
  auto group = empty_share_group(group_id, found);
  if (!group) return rejection(id, group.error());
  const StateLists lists(group->details());
  ShareStateWork::Offsets partitions;
  for (const TopicId& topic_id : topics) {
    const auto topic = cluster_->topic(cluster_->name_of(topic_id));
    if (!topic || !lists.names.contains(topic_id)) continue;
    for (std::int32_t index = 0; index < topic->partitions; ++index) {
      partitions[{topic_id, index}] = no_offset;
    }
  }
  ShareDraft draft(group_id, *std::move(group), now);
  ShareStateWork work = begin_work(draft, ShareStateWork::Kind::remove, std::move(partitions));
  return draft.finish(id, std::move(work));
}

Decision ShareProtocol::delete_all_offsets(RequestId id, const std::string& group_id,
                                           const Group* found, Now now) {
  const auto group = empty_share_group(group_id, found);
  if (!group) {
    Decision out;
    out.answer(id, ShareStateWork{});
    return out;
  }
  const StateLists lists(group->details());
  const auto topics = std::views::keys(lists.names);
  return delete_offsets(id, group_id, {topics.begin(), topics.end()}, found, now);
}

bool ShareProtocol::has_state(const ShareGroup& group) const {
  const auto exists = [this](const auto& row) { return !cluster_->name_of(row.topic_id).empty(); };
  return std::ranges::any_of(group.details().initialized_topics, exists) ||
         std::ranges::any_of(group.details().initializing_topics, exists);
}

void ShareProtocol::remove_deleted_topics(const std::string& id, const ShareGroup& group,
                                          std::vector<machine::Record>& records) const {
  StateLists lists(group.details());
  bool changed = false;
  for (const auto& [topic, name] : lists.names) {
    if (!cluster_->name_of(topic).empty()) continue;
    lists.remove(topic);
    changed = true;
  }
  if (!changed) return;
  records.push_back(ShareGroup::encode(id, Stored<ShareGroup::Details>{"", lists.details()}));
}

}  // namespace cairn::group
