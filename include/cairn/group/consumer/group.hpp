// SPDX-License-Identifier: Apache-2.0
// A consumer group (KIP-848): the sum of its records. Its maps are persistent, so a copy is cheap,
// and a request is decided on a copy (src/group/consumer/draft.hpp). Owned by GroupMachine.
//
//   Empty -> Assigning      the group epoch rose, and the targets are not computed yet
//   Assigning -> Reconciling   the targets are computed
//   Reconciling -> Stable   every member has its target, at the target epoch
//
// Invariant: apply() accepts every subsequence of records that log compaction can leave. Once all
// are applied, a partition is held by at most one member.
#pragma once

#include <set>

#include <cairn/group/consumer/records.hpp>
#include <cairn/group/decision.hpp>
#include <cairn/group/member_maps.hpp>

namespace cairn::group {

inline constexpr std::int16_t first_commit_with_member_epoch = 9;  // a version of OffsetCommit

enum class ConsumerGroupState { empty, assigning, reconciling, stable };

/// Kafka's names: "Empty", "Assigning", "Reconciling", "Stable".
std::string_view to_string(ConsumerGroupState state);

class ConsumerGroup {
 public:
  template <class Value>
  using ByName = PersistentMap<std::string, Value>;
  using Counts = ByName<std::size_t>;  // members; never 0

  void apply(ConsumerEntry entry);
  /// The tombstones that delete the group, in the order that Kafka can load.
  std::vector<ConsumerEntry> deletion() const;

  const GroupEpoch& epoch() const { return epoch_; }
  const TargetEpoch& target_epoch() const { return target_epoch_; }
  bool needs_targets() const { return epoch_.epoch > target_epoch_.epoch; }
  bool has_legacy_topics() const { return has_legacy_topics_; }
  /// Takes time linear in the number of members.
  ConsumerGroupState state() const;

  const ByName<MemberProfile>& members() const { return members_; }
  /// Null if no target has been computed for the member.
  const PartitionSet* target(std::string_view member) const { return targets_.find(member); }
  const MemberAssignment& assignment(std::string_view member) const;
  /// The member ID for a group.instance.id; null if there is none.
  const std::string* static_member(std::string_view id) const { return static_members_.find(id); }
  /// UNKNOWN_MEMBER_ID, or FENCED_INSTANCE_ID if the instance ID belongs to another member.
  Result<const MemberProfile*> validate(std::string_view member,
                                        const std::optional<std::string>& instance_id) const;
  /// Whether a member has the partition assigned, or has not released it yet.
  bool is_held(const PartitionId& partition) const { return holders_.contains(partition); }

  const ByName<ResolvedRegex>& resolved_regexes() const { return resolved_; }
  const Counts& regexes() const { return regexes_; }
  const Counts& assignors() const { return assignors_; }
  const Counts& classic_protocols() const { return classic_protocols_; }
  std::size_t classic_members() const { return classic_members_; }
  /// By name or by a regular expression. The views are valid until the group changes.
  std::set<std::string_view> subscribed_topics() const;
  bool subscribes(const MemberProfile& member, std::string_view topic) const;

  // The interface for committed offsets (../group.hpp).
  bool is_empty() const { return members_.empty(); }
  /// An older member epoch passes here; each partition must then pass may_commit_partition().
  Result<> may_commit(const Committer& who) const;
  bool offsets_may_expire() const { return true; }
  bool offsets_may_be_deleted() const { return true; }
  std::optional<std::int64_t> empty_since() const { return std::nullopt; }
  bool is_subscribed(std::string_view topic) const;

  /// Accepts an older epoch if the member has held the partition since then (KIP-1251).
  Result<> may_commit_partition(const Committer& who, const PartitionId& partition) const;
  /// The same rule for reading offsets. Without `older_allowed`, only the current epoch passes.
  Result<> may_fetch(std::string_view member, std::int32_t epoch,
                     const std::optional<PartitionSet>& older_allowed) const;

  bool operator==(const ConsumerGroup& other) const;

 private:
  void change(GroupEpochEntry entry) { epoch_ = entry.value.value_or(GroupEpoch()); }
  void change(LegacyTopicsEntry entry) { has_legacy_topics_ = entry.value.has_value(); }
  void change(TargetEpochEntry entry) { target_epoch_ = entry.value.value_or(TargetEpoch()); }
  void change(ProfileEntry entry);
  void change(TargetEntry entry);
  void change(AssignmentEntry entry);
  void change(RegexEntry entry);
  void count(const MemberProfile& member, int by);

  GroupEpoch epoch_;
  TargetEpoch target_epoch_;
  bool has_legacy_topics_ = false;
  ByName<MemberProfile> members_;
  ByName<PartitionSet> targets_;
  ByName<MemberAssignment> assignments_;
  ByName<ResolvedRegex> resolved_;

  // Derived from the above.
  ByName<std::string> static_members_;
  PersistentMap<PartitionId, std::size_t> holders_;  // above 1 only while a compacted log loads
  Counts topics_, regexes_, assignors_, classic_protocols_;
  std::size_t classic_members_ = 0;
};

}  // namespace cairn::group
