// SPDX-License-Identifier: Apache-2.0
// A group whose members hold their units exclusively: a consumer group with partitions, or a
// streams group with tasks. It has static members and committed offsets. Owned by GroupMachine.
//
//   Empty -> Assigning         the group epoch rose, and the targets are not computed yet
//   Assigning -> Reconciling   the targets are computed
//   Reconciling -> Stable      every member has its target, at the target epoch
//
// Invariant: once all records are applied, a unit is active on at most one member.
#pragma once

#include <cairn/group/decision.hpp>
#include <cairn/group/recorded_group.hpp>

namespace cairn::group {

enum class ConsumerGroupState { empty, assigning, reconciling, stable };

/// Kafka's names: "Empty", "Assigning", "Reconciling", "Stable".
std::string_view to_string(ConsumerGroupState state);

/// Whether the member uses the classic protocol inside a consumer group.
template <class Profile>
bool is_classic(const Profile& member) {
  if constexpr (requires { member.classic; }) return member.classic.has_value();
  return false;
}

/// `Records` also names the Unit.
template <class Records, class... Keyed>
class ExclusiveGroup : public RecordedGroup<Records, Keyed...> {
  using Recorded = RecordedGroup<Records, Keyed...>;

 public:
  using Unit = typename Records::Unit;
  using typename Recorded::Assignment;
  using typename Recorded::Entry;
  using typename Recorded::Profile;

  void apply(Entry entry);

  /// Takes time linear in the number of members.
  ConsumerGroupState state() const;
  /// The member ID for a group.instance.id; null if there is none.
  const std::string* static_member(std::string_view id) const { return static_members_.find(id); }
  /// UNKNOWN_MEMBER_ID, or FENCED_INSTANCE_ID if the instance ID belongs to another member.
  Result<const Profile*> validate(std::string_view member,
                                  const std::optional<std::string>& instance_id) const;
  /// Whether another member must release the unit first. A process also has a task only once,
  /// because its members share the state directory.
  bool is_blocked(const Unit& unit, Role role, std::string_view member) const;

  // The interface for committed offsets (group.hpp).
  /// An older member epoch passes here; each partition must then pass may_use().
  Result<> may_commit(const Committer& who) const;
  bool offsets_may_expire() const { return true; }
  bool offsets_may_be_deleted() const { return true; }
  std::optional<std::int64_t> empty_since() const { return std::nullopt; }

  /// Whether a member may commit or read an offset of the unit at this epoch. An older epoch passes
  /// if the member has held the unit since then (KIP-1251). Without a unit, none does.
  Result<> may_use(std::string_view member, std::int32_t epoch,
                   const std::optional<Unit>& unit) const;

  bool operator==(const ExclusiveGroup& other) const;

 private:
  void index_profile(const Stored<Profile>& next);
  void index_holdings(const std::string& member, const Assignment& next);

  // Derived from the records.
  PersistentMap<std::string, std::string> static_members_;
  PersistentMap<Unit, std::vector<std::string>> holders_;  // sorted; also those that are revoking
};

}  // namespace cairn::group
