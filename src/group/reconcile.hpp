// SPDX-License-Identifier: Apache-2.0
// Moves one member of an ExclusiveGroup a step towards its target. A step is taken only in the
// member's own request. Pure.
//
//   stable, unreleased -> unrevoked   it holds units outside its target; its epoch stays
//   unrevoked -> any                  it reports that it has released them
//   any -> unreleased                 at the target epoch; others hold part of its target
//   any -> stable                     at the target epoch, with the whole target
//
// Invariant: a member receives a unit only while no other member blocks it.
#pragma once

#include <algorithm>
#include <functional>

#include <cairn/base/mutant.hpp>
#include <cairn/group/consumer/records.hpp>
#include <cairn/group/exclusive_group.hpp>

namespace cairn::group {

/// What a member's request says.
template <class Unit>
struct MemberReport {
  std::optional<Holdings<Unit>> owned{};  // nothing: unchanged, which releases no unit
  bool subscription_changed = false;
  /// Without this function, the member subscribes to all units.
  std::function<bool(const Unit&)> is_subscribed{};
};

template <class G>
class Reconciliation {
 public:
  using Unit = typename G::Unit;
  using Assignment = typename G::Assignment;

  /// REQUIRES: the group has the member.
  Reconciliation(const G& group, std::string_view member_id, const MemberReport<Unit>& report)
      : group_(group),
        member_id_(member_id),
        report_(report),
        current_(group.assignment(member_id)) {}

  /// The member's next assignment; nothing if it stays as it is. FENCED_MEMBER_EPOCH if its stored
  /// state is unknown and it still owns units.
  Result<std::optional<Assignment>> step() const {
    bool keeps_target = false;
    if (current_.state == MemberState::stable) {
      keeps_target = current_.epoch == group_.target_epoch().assignment_epoch;
    } else if (current_.state == MemberState::unrevoked) {
      keeps_target = may_own(current_.revoking);
    } else if (current_.state != MemberState::unreleased &&
               !(report_.owned && report_.owned->empty())) {
      return fail(ErrorCode::fenced_member_epoch,
                  "The member's stored state is unknown. Release the assignment and rejoin.");
    }
    if (keeps_target && !report_.subscription_changed) return std::nullopt;
    Assignment next = keeps_target ? without_unsubscribed() : towards_target();
    if (next == current_) return std::nullopt;
    // Also if the epoch stays: a delayed request of the epoch before must not release units.
    next.previous_epoch = current_.epoch;
    return next;
  }

 private:
  bool is_subscribed(const Unit& unit) const {
    return !report_.is_subscribed || report_.is_subscribed(unit);
  }

  /// Whether the request leaves open that the member still uses one of these units.
  bool may_own(const Holdings<Unit>& units) const {
    return std::ranges::any_of(units, [this](const auto& one) {
      return !report_.owned || has_in_role(*report_.owned, one);
    });
  }

  Holdings<Unit> subscribed_target() const {
    Holdings<Unit> target;
    if constexpr (std::same_as<typename G::Target, PartitionSet>) {
      target = as_holdings(group_.target(member_id_));
    } else {
      target = group_.target(member_id_);
    }
    std::erase_if(target, [this](const auto& one) { return !is_subscribed(one.first); });
    return target;
  }

  Assignment towards_target() const {
    const Holdings<Unit> target = subscribed_target();
    Assignment next = current_;
    next.revoking.clear();
    revoke(next, [&target](const auto& held) { return !has_in_role(target, held); });
    if (!next.revoking.empty()) return next;
    next.epoch = group_.target_epoch().assignment_epoch;
    next.state = MemberState::stable;
    for (const auto& [unit, wanted] : target) {
      if (next.assigned.contains(unit)) continue;
      if (group_.is_blocked(unit, wanted.role, member_id_)) {
        next.state = MemberState::unreleased;
      } else {
        const std::int32_t since = wanted.role == Role::active ? next.epoch : 0;
        next.assigned.emplace_hint(next.assigned.end(), unit, Holding{wanted.role, since});
      }
    }
    return next;
  }

  /// Unsubscribed topics are revoked at once, before there is a new target (KAFKA-19431).
  Assignment without_unsubscribed() const {
    Assignment next = current_;
    revoke(next, [this](const auto& held) { return !is_subscribed(held.first); });
    return next;
  }

  /// Units that the request shows to be released already need no acknowledgement.
  void revoke(Assignment& next, const auto& is_revoked) const {
    std::erase_if(next.assigned, [&](const auto& held) {
      if (!is_revoked(held)) return false;
      next.revoking.insert(held);
      return true;
    });
    if (may_own(next.revoking) && !MUTANT("G1") && !MUTANT("G5")) {
      next.state = MemberState::unrevoked;
    } else {
      next.revoking.clear();
    }
  }

  const G& group_;
  std::string_view member_id_;
  const MemberReport<Unit>& report_;
  const Assignment& current_;
};

}  // namespace cairn::group
