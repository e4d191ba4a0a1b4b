// SPDX-License-Identifier: Apache-2.0
// What a member of a consumer group or a streams group holds. A unit is a partition or a task.
// Plain values.
#pragma once

#include <cstdint>
#include <map>

namespace cairn::group {

inline constexpr std::int32_t first_group_epoch = 1;
/// Values of MemberEpoch in a heartbeat. The last one is also stored.
inline constexpr std::int32_t joining_epoch = 0, leaving_epoch = -1, static_leaving_epoch = -2;

/// A partition is always active.
enum class Role : std::uint8_t { active, standby, warmup };

struct Holding {
  Role role = Role::active;
  std::int32_t since = 0;  // the member epoch at which an active unit was assigned (KIP-1251)

  bool operator==(const Holding&) const = default;
};

/// A member has a unit in at most one role.
template <class Unit>
using Holdings = std::map<Unit, Holding>;

/// Whether `holdings` has the unit in the same role.
template <class Unit>
bool has_in_role(const Holdings<Unit>& holdings, const typename Holdings<Unit>::value_type& one) {
  const auto found = holdings.find(one.first);
  return found != holdings.end() && found->second.role == one.second.role;
}

/// Transitions are described in src/group/reconcile.hpp. A newer Kafka may store other values.
enum class MemberState : std::int8_t { stable = 0, unrevoked = 1, unreleased = 2 };

template <class Unit>
struct MemberAssignment {
  std::int32_t epoch = joining_epoch;
  std::int32_t previous_epoch = joining_epoch;
  MemberState state = MemberState::stable;
  Holdings<Unit> assigned{};
  Holdings<Unit> revoking{};  // disjoint from `assigned`; the member has not released them yet

  /// Null if the member neither has the unit assigned nor is releasing it.
  const Holding* find(const Unit& unit) const {
    for (const Holdings<Unit>* held : {&assigned, &revoking}) {
      if (const auto found = held->find(unit); found != held->end()) return &found->second;
    }
    return nullptr;
  }

  bool operator==(const MemberAssignment&) const = default;
};

}  // namespace cairn::group
