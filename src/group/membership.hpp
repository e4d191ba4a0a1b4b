// SPDX-License-Identifier: Apache-2.0
// The life of a member of a consumer, share or streams group: its admission, its steps towards its
// target, its timeouts and its departure. Pure functions on a draft and the protocol's deadlines.
//
// Invariant: a deadline is checked against the group when it expires, so a decision that the log
// rejected needs no rollback.
#pragma once

#include <cairn/group/deadlines.hpp>

#include "reconcile.hpp"
#include "recorded_draft.hpp"

namespace cairn::group {

// ---- admission ----

/// The previous epoch passes, because the response with the current one may have been lost.
inline Result<> check_epoch(std::int32_t current, std::optional<std::int32_t> previous,
                            std::int32_t received) {
  if (received == current || (received < current && received == previous)) return {};
  return fenced_member(current, received);
}

/// Checks a heartbeat, or lets a static member take the place of its predecessor. Returns whether
/// it did.
template <class G>
Result<bool> admit_member(RecordedDraft<G>& draft, const std::string& member_id,
                          const auto& request,
                          const std::optional<Holdings<typename G::Unit>>& owned) {
  const G& group = draft.group();
  if (request.member_epoch != joining_epoch) {
    TRY(group.validate(member_id, request.instance_id));
    const auto& current = group.assignment(member_id);
    const auto is_assigned = [&](const auto& one) { return has_in_role(current.assigned, one); };
    const bool may_be_behind = owned && std::ranges::all_of(*owned, is_assigned);
    TRY(check_epoch(current.epoch,
                    may_be_behind ? std::optional(current.previous_epoch) : std::nullopt,
                    request.member_epoch));
    return false;
  }
  const std::string* holder =
      request.instance_id ? group.static_member(*request.instance_id) : nullptr;
  if (holder == nullptr || *holder == member_id) return false;
  const bool has_left = group.assignment(*holder).epoch == static_leaving_epoch;
  if (!has_left && !is_classic(*group.members().find(*holder))) return unreleased_instance();
  draft.replace_member(std::string(*holder), member_id);
  return true;
}

template <class G>
Result<> check_size(const G& group, std::string_view member_id,
                    const std::optional<std::string>& instance_id, std::string_view type,
                    std::int32_t max_size) {
  if (std::cmp_less(group.members().size(), max_size)) return {};
  if (group.members().contains(member_id)) return {};
  if constexpr (requires { group.static_member(""); }) {
    if (instance_id && group.static_member(*instance_id)) return {};  // KAFKA-20601
  }
  return full_group(type, max_size);
}

/// A static member's units stay reserved for its successor until the session timeout expires.
template <class G>
void reserve_for_successor(RecordedDraft<G>& draft, const std::string& member_id) {
  typename G::Assignment reserved = draft.group().assignment(member_id);
  reserved.epoch = static_leaving_epoch;
  reserved.revoking.clear();
  for (auto& [unit, holding] : reserved.assigned) holding.since = 0;
  draft.write(std::move(reserved), member_id);
}

// ---- timeouts ----

/// A classic member has the join deadline instead, and a share member releases nothing.
template <class G>
bool must_release(const G& group, std::string_view member_id) {
  if constexpr (requires { typename G::Unit; }) {
    return !group.assignment(member_id).revoking.empty() &&
           !is_classic(*group.members().find(member_id));
  }
  return false;
}

/// A classic member has its own timeout.
template <class G>
void arm_session(Deadlines& deadlines, const RecordedDraft<G>& draft, const std::string& member_id,
                 Milliseconds timeout) {
  const auto& member = *draft.group().members().find(member_id);
  if constexpr (requires { member.classic; }) {
    if (member.classic) timeout = member.classic->session_timeout;
  }
  deadlines.arm({draft.id(), DeadlineKind::session, member_id}, draft.now().instant + timeout);
}

template <class G>
void arm_revocation(Deadlines& deadlines, const RecordedDraft<G>& draft,
                    const std::string& member_id) {
  if constexpr (requires { typename G::Unit; }) {
    if (!must_release(draft.group(), member_id)) return;
    const Milliseconds timeout(draft.group().members().find(member_id)->rebalance_timeout_ms);
    deadlines.arm({draft.id(), DeadlineKind::revocation, member_id}, draft.now().instant + timeout);
  }
}

/// For a group that was loaded or converted.
template <class G>
void start_member_timers(Deadlines& deadlines, const RecordedDraft<G>& draft,
                         Milliseconds session_timeout) {
  for (const auto& [member_id, unused] : draft.group().members()) {
    if (!MUTANT("G3") && !MUTANT("G7")) arm_session(deadlines, draft, member_id, session_timeout);
    arm_revocation(deadlines, draft, member_id);
  }
}

/// Why the member of a deadline is to be removed; nothing if the deadline no longer applies.
template <class G>
std::optional<RebalanceReason> take_expiry(Deadlines& deadlines, const DeadlineKey& due,
                                           const G& group, Now now) {
  if (!group.members().contains(due.member)) return std::nullopt;
  if (due.kind == DeadlineKind::revocation && !must_release(group, due.member)) return std::nullopt;
  deadlines.arm(due, now.instant + retry_after_rejected_write);
  const auto late = [](std::string_view step) {
    return RebalanceReason{event_code::rebalance_timeout,
                           fmt::format("it did not {} within its rebalance timeout", step)};
  };
  if (due.kind == DeadlineKind::join) return late("rejoin");
  if (due.kind == DeadlineKind::sync) return late("send a SyncGroup request");
  if (due.kind == DeadlineKind::revocation) {
    return late(std::same_as<typename G::Target, PartitionSet> ? "release its partitions"
                                                               : "release its tasks");
  }
  return RebalanceReason{event_code::session_expired, "its session timeout expired"};
}

// ---- steps towards the target ----

/// Checks only what the step changes, because the member's stored state may come from Kafka.
template <class G>
void assert_valid_step(const G& group, std::string_view member_id,
                       const typename G::Assignment& next) {
  const auto& current = group.assignment(member_id);
  ASSERT(next.epoch == current.epoch ||
             (next.epoch == group.target_epoch().assignment_epoch && next.revoking.empty()),
         "a member moves only to the target epoch, and only after it has released its units");
  for (const auto& one : next.assigned) {
    ASSERT(has_in_role(current.assigned, one) ||
               !group.is_blocked(one.first, one.second.role, member_id),
           "a member receives no unit that another member blocks");
  }
}

/// Renews the member's session, and writes its next assignment if there is one.
template <class G>
Result<> advance_assignment(RecordedDraft<G>& draft, Deadlines& deadlines,
                            const std::string& member_id,
                            const MemberReport<typename G::Unit>& report,
                            Milliseconds session_timeout) {
  TRY(auto next, Reconciliation(draft.group(), member_id, report).step());
  if (!MUTANT("G2") || !deadlines.armed({draft.id(), DeadlineKind::session, member_id})) {
    arm_session(deadlines, draft, member_id, session_timeout);
  }
  if (!next) return {};
  assert_valid_step(draft.group(), member_id, *next);
  draft.write(*std::move(next), member_id);
  // Only a change of the member's own assignment restarts the timeout, not a new target.
  arm_revocation(deadlines, draft, member_id);
  return {};
}

/// Whether both have the same units in the same roles.
template <class Unit>
bool are_alike(const Holdings<Unit>& one, const Holdings<Unit>& other) {
  const auto is_same = [](const auto& a, const auto& b) {
    return a.first == b.first && a.second.role == b.second.role;
  };
  return &one == &other || std::ranges::equal(one, other, is_same);
}

}  // namespace cairn::group
