// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/assert.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/group/consumer/group.hpp>

namespace cairn::group {
namespace {

template <class Key>
void add_count(PersistentMap<Key, std::size_t>& counts, const Key& key, int by) {
  std::size_t* const count = counts.own(key);
  ASSERT(count != nullptr || by > 0, "only what was counted is subtracted");
  if (count == nullptr) return counts.set(key, 1);
  *count += static_cast<std::size_t>(by);
  if (*count == 0) counts.erase(key);
}

/// The epoch at which the member received the partition; null if it does not hold it.
const std::int32_t* held_since(const MemberAssignment& member, const PartitionId& partition) {
  for (const HeldPartitions* held : {&member.assigned, &member.revoking}) {
    if (const auto found = held->find(partition); found != held->end()) return &found->second;
  }
  return nullptr;
}

bool has_held_since(const MemberAssignment& member, const PartitionId& partition,
                    std::int32_t epoch) {
  const std::int32_t* since = held_since(member, partition);
  return since != nullptr && *since <= epoch;
}

std::unexpected<Error> wrong_epoch(const MemberProfile& member) {
  return fail(member.classic ? ErrorCode::illegal_generation : ErrorCode::stale_member_epoch,
              "the member epoch is not the current one");
}

}  // namespace

std::string_view to_string(ConsumerGroupState state) {
  switch (state) {
    case ConsumerGroupState::empty:
      return "Empty";
    case ConsumerGroupState::assigning:
      return "Assigning";
    case ConsumerGroupState::reconciling:
      return "Reconciling";
    case ConsumerGroupState::stable:
      return "Stable";
  }
  return "Dead";
}

// ---- records ----

void ConsumerGroup::apply(ConsumerEntry entry) {
  std::visit([this](auto& one) { change(std::move(one)); }, entry);
}

void ConsumerGroup::change(ProfileEntry entry) {
  if (entry.value) count(*entry.value, 1);
  if (const MemberProfile* old = members_.find(entry.key)) {
    count(*old, -1);
    const std::string* holder = old->instance_id ? static_member(*old->instance_id) : nullptr;
    if (holder != nullptr && *holder == entry.key) static_members_.erase(*old->instance_id);
  }
  if (!entry.value) {
    // Compaction may have removed the member's other two tombstones (KAFKA-21102).
    change(AssignmentEntry{entry.key, std::nullopt});
    change(TargetEntry{entry.key, std::nullopt});
  } else if (entry.value->instance_id) {
    static_members_.set(*entry.value->instance_id, entry.key);
  }
  set_or_erase(members_, std::move(entry.key), std::move(entry.value));
}

void ConsumerGroup::count(const MemberProfile& member, int by) {
  for (const std::string& topic : member.topics) add_count(topics_, topic, by);
  if (!member.regex.empty()) add_count(regexes_, member.regex, by);
  if (member.assignor) add_count(assignors_, *member.assignor, by);
  if (!member.classic) return;
  ASSERT(classic_members_ > 0 || by > 0, "only a counted member is subtracted");
  classic_members_ += static_cast<std::size_t>(by);
  std::set<std::string> names;
  for (const auto& supported : member.classic->protocols) names.insert(supported.name);
  for (const std::string& name : names) add_count(classic_protocols_, name, by);
}

void ConsumerGroup::change(TargetEntry entry) {
  set_or_erase(targets_, std::move(entry.key), std::move(entry.value));
}

void ConsumerGroup::change(AssignmentEntry entry) {
  const auto count_missing = [this](const MemberAssignment& of, const MemberAssignment& in,
                                    int by) {
    for (const auto& [partition, since] : of.assigned) {
      if (!held_since(in, partition)) add_count(holders_, partition, by);
    }
    for (const auto& [partition, since] : of.revoking) {
      if (!held_since(in, partition) && !of.assigned.contains(partition)) {
        add_count(holders_, partition, by);
      }
    }
  };
  const MemberAssignment none;
  const MemberAssignment& next = entry.value ? *entry.value : none;
  count_missing(next, assignment(entry.key), 1);
  count_missing(assignment(entry.key), next, -1);
  set_or_erase(assignments_, std::move(entry.key), std::move(entry.value));
}

void ConsumerGroup::change(RegexEntry entry) {
  set_or_erase(resolved_, std::move(entry.key), std::move(entry.value));
}

std::vector<ConsumerEntry> ConsumerGroup::deletion() const {
  std::vector<ConsumerEntry> entries;
  for (const auto& [id, unused] : assignments_) entries.emplace_back(AssignmentEntry{id, {}});
  for (const auto& [id, unused] : targets_) entries.emplace_back(TargetEntry{id, {}});
  entries.emplace_back(TargetEpochEntry{});
  for (const auto& [id, unused] : members_) entries.emplace_back(ProfileEntry{id, {}});
  for (const auto& [regex, unused] : resolved_) entries.emplace_back(RegexEntry{regex, {}});
  entries.emplace_back(LegacyTopicsEntry{});
  entries.emplace_back(GroupEpochEntry{});
  return entries;
}

bool ConsumerGroup::operator==(const ConsumerGroup& other) const {
  return epoch_ == other.epoch_ && target_epoch_ == other.target_epoch_ &&
         has_legacy_topics_ == other.has_legacy_topics_ && same_entries(members_, other.members_) &&
         same_entries(targets_, other.targets_) && same_entries(assignments_, other.assignments_) &&
         same_entries(resolved_, other.resolved_) && same_entries(holders_, other.holders_) &&
         same_entries(static_members_, other.static_members_);
}

// ---- members and subscriptions ----

ConsumerGroupState ConsumerGroup::state() const {
  if (members_.empty()) return ConsumerGroupState::empty;
  if (needs_targets()) return ConsumerGroupState::assigning;
  for (const auto& [id, unused] : members_) {
    const MemberAssignment& member = assignment(id);
    if (member.state != MemberState::stable || member.epoch != target_epoch_.epoch) {
      return ConsumerGroupState::reconciling;
    }
  }
  return ConsumerGroupState::stable;
}

const MemberAssignment& ConsumerGroup::assignment(std::string_view member) const {
  static const MemberAssignment none;
  const MemberAssignment* found = assignments_.find(member);
  return found != nullptr ? *found : none;
}

Result<const MemberProfile*> ConsumerGroup::validate(
    std::string_view member, const std::optional<std::string>& instance_id) const {
  TRY(validate_instance(static_members_, member, instance_id));
  if (const MemberProfile* found = members_.find(member)) return found;
  return unknown_member();
}

std::set<std::string_view> ConsumerGroup::subscribed_topics() const {
  std::set<std::string_view> names;
  for (const auto& [name, unused] : topics_) names.insert(name);
  for (const auto& [regex, resolved] : resolved_) {
    names.insert(resolved.topics.begin(), resolved.topics.end());
  }
  return names;
}

bool ConsumerGroup::subscribes(const MemberProfile& member, std::string_view topic) const {
  if (std::ranges::binary_search(member.topics, topic)) return true;
  const ResolvedRegex* resolved = resolved_.find(member.regex);
  return resolved != nullptr && std::ranges::binary_search(resolved->topics, topic);
}

bool ConsumerGroup::is_subscribed(std::string_view topic) const {
  for (const auto& [regex, resolved] : resolved_) {
    if (std::ranges::binary_search(resolved.topics, topic)) return true;
  }
  return topics_.contains(topic);
}

// ---- committed offsets ----

Result<> ConsumerGroup::may_commit(const Committer& who) const {
  if (who.generation < 0 && is_empty()) return {};
  if (MUTANT("G4") && !members_.contains(who.member_id)) return {};
  TRY(const MemberProfile* member, validate(who.member_id, std::nullopt));
  if (!who.in_transaction && !member->classic && who.version < first_commit_with_member_epoch) {
    return fail(ErrorCode::unsupported_version, "a consumer group requires OffsetCommit 9");
  }
  if (who.generation > assignment(who.member_id).epoch) return wrong_epoch(*member);
  return {};
}

Result<> ConsumerGroup::may_commit_partition(const Committer& who,
                                             const PartitionId& partition) const {
  const MemberProfile* member = members_.find(who.member_id);
  const MemberAssignment& current = assignment(who.member_id);
  if (member == nullptr || who.generation == current.epoch) return {};
  if (has_held_since(current, partition, who.generation)) return {};
  return wrong_epoch(*member);
}

Result<> ConsumerGroup::may_fetch(std::string_view member_id, std::int32_t epoch,
                                  const std::optional<PartitionSet>& older_allowed) const {
  TRY(const MemberProfile* member, validate(member_id, std::nullopt));
  const MemberAssignment& current = assignment(member_id);
  if (epoch == current.epoch) return {};
  const auto is_its_own = [&](const PartitionId& partition) {
    return has_held_since(current, partition, epoch);
  };
  if (epoch < current.epoch && older_allowed && std::ranges::all_of(*older_allowed, is_its_own)) {
    return {};
  }
  return wrong_epoch(*member);
}

}  // namespace cairn::group
