// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/assert.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>
#include <cairn/group/consumer/group.hpp>
#include <cairn/group/streams/group.hpp>

namespace cairn::group {
namespace {

constexpr std::int16_t first_commit_with_member_epoch = 9;  // a version of OffsetCommit

std::unexpected<Error> wrong_epoch(const auto& member) {
  return fail(is_classic(member) ? ErrorCode::illegal_generation : ErrorCode::stale_member_epoch,
              "the member epoch is not the current one");
}

template <class Profile>
bool are_of_one_process(const Profile* one, const Profile* other) {
  if constexpr (requires { one->process_id; }) {
    return one != nullptr && other != nullptr && one->process_id == other->process_id;
  }
  return false;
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

template <class Records, class... Keyed>
void ExclusiveGroup<Records, Keyed...>::apply(Entry entry) {
  if (const auto* next = std::get_if<Stored<Assignment>>(&entry)) {
    const Assignment none;
    index_holdings(next->member, next->value ? *next->value : none);
  } else if (const auto* profile = std::get_if<Stored<Profile>>(&entry)) {
    index_profile(*profile);
  }
  Recorded::apply(std::move(entry));
}

template <class Records, class... Keyed>
void ExclusiveGroup<Records, Keyed...>::index_profile(const Stored<Profile>& next) {
  const Profile* const old = this->members().find(next.member);
  const std::string* holder = old && old->instance_id ? static_member(*old->instance_id) : nullptr;
  if (holder != nullptr && *holder == next.member)
    static_members_.erase(required(old->instance_id));
  if (!next.value) {
    index_holdings(next.member, Assignment());
  } else if (next.value->instance_id) {
    static_members_.set(*next.value->instance_id, next.member);
  }
}

template <class Records, class... Keyed>
void ExclusiveGroup<Records, Keyed...>::index_holdings(const std::string& member,
                                                       const Assignment& next) {
  const auto for_each_missing = [](const Assignment& of, const Assignment& in, const auto& visit) {
    for (const auto& [unit, unused] : of.assigned) {
      if (!in.find(unit)) visit(unit);
    }
    for (const auto& [unit, unused] : of.revoking) {
      if (!in.find(unit) && !of.assigned.contains(unit)) visit(unit);
    }
  };
  const Assignment& before = this->assignment(member);
  for_each_missing(before, next, [&](const Unit& unit) {
    std::vector<std::string>* const holders = holders_.own(unit);
    ASSERT(holders != nullptr && std::erase(*holders, member) == 1, "every held unit is indexed");
    if (holders->empty()) holders_.erase(unit);
  });
  for_each_missing(next, before, [&](const Unit& unit) {
    std::vector<std::string>* const holders = holders_.own(unit);
    if (holders == nullptr) return holders_.set(unit, {member});
    holders->insert(std::ranges::lower_bound(*holders, member), member);
  });
}

template <class Records, class... Keyed>
bool ExclusiveGroup<Records, Keyed...>::operator==(const ExclusiveGroup& other) const {
  return Recorded::operator==(other) && same_entries(holders_, other.holders_) &&
         same_entries(static_members_, other.static_members_);
}

// ---- members ----

template <class Records, class... Keyed>
ConsumerGroupState ExclusiveGroup<Records, Keyed...>::state() const {
  if (this->is_empty()) return ConsumerGroupState::empty;
  if (this->needs_targets()) return ConsumerGroupState::assigning;
  for (const auto& [id, unused] : this->members()) {
    const Assignment& member = this->assignment(id);
    if (member.state != MemberState::stable ||
        member.epoch != this->target_epoch().assignment_epoch) {
      return ConsumerGroupState::reconciling;
    }
  }
  return ConsumerGroupState::stable;
}

template <class Records, class... Keyed>
auto ExclusiveGroup<Records, Keyed...>::validate(
    std::string_view member, const std::optional<std::string>& instance_id) const
    -> Result<const Profile*> {
  const std::string* const holder = instance_id ? static_member(*instance_id) : nullptr;
  if (instance_id && holder == nullptr) {
    return fail(ErrorCode::unknown_member_id, "No member has this group.instance.id.");
  }
  if (holder != nullptr && *holder != member) {
    return fail(ErrorCode::fenced_instance_id, "Another member now uses this group.instance.id.");
  }
  if (const Profile* found = this->members().find(member)) return found;
  return unknown_member();
}

template <class Records, class... Keyed>
bool ExclusiveGroup<Records, Keyed...>::is_blocked(const Unit& unit, Role role,
                                                   std::string_view member) const {
  const std::vector<std::string>* const holders = holders_.find(unit);
  return holders != nullptr && std::ranges::any_of(*holders, [&](const std::string& holder) {
           // A member does not wait for a unit that it has just released itself (KAFKA-19449).
           if (holder == member) return false;
           const bool is_active = this->assignment(holder).find(unit)->role == Role::active;
           return (role == Role::active && is_active) ||
                  are_of_one_process(this->members().find(holder), this->members().find(member));
         });
}

// ---- committed offsets ----

template <class Records, class... Keyed>
Result<> ExclusiveGroup<Records, Keyed...>::may_commit(const Committer& who) const {
  if (who.generation < 0 && this->is_empty()) return {};
  if (MUTANT("G4") && !this->members().contains(who.member_id)) return {};
  TRY(const Profile* member, validate(who.member_id, std::nullopt));
  if (!who.in_transaction && !is_classic(*member) && who.version < first_commit_with_member_epoch) {
    return fail(ErrorCode::unsupported_version, "the group requires OffsetCommit 9");
  }
  if (who.generation > this->assignment(who.member_id).epoch) return wrong_epoch(*member);
  return {};
}

template <class Records, class... Keyed>
Result<> ExclusiveGroup<Records, Keyed...>::may_use(std::string_view member, std::int32_t epoch,
                                                    const std::optional<Unit>& unit) const {
  const Profile* const profile = this->members().find(member);
  const Assignment& current = this->assignment(member);
  if (profile == nullptr || epoch == current.epoch) return {};
  const Holding* const held = unit && epoch < current.epoch ? current.find(*unit) : nullptr;
  if (held != nullptr && held->role == Role::active && held->since <= epoch) return {};
  return wrong_epoch(*profile);
}

template class ExclusiveGroup<ConsumerRecords, ResolvedRegex>;
template class ExclusiveGroup<StreamsRecords>;

}  // namespace cairn::group
