// SPDX-License-Identifier: Apache-2.0
// The rebalance of a classic group: gather the joins, begin a generation, wait for its syncs.
#include <cairn/base/log.hpp>
#include <cairn/group/classic/protocol.hpp>
#include <cairn/group/records.hpp>

#include "replies.hpp"

namespace cairn::group {

void ClassicProtocol::loaded(Decision& out, const std::string& id, ClassicGroup& group, Now now) {
  for (const auto& [member_id, member] : group.members()) {
    arm_session(id, member_id, now, member.session_timeout);
  }
  if (group.members().size() > static_cast<std::size_t>(config_.group_max_size)) {
    prepare_rebalance(out, id, group, now, "the loaded group exceeds group.max.size");
  }
}

void ClassicProtocol::adopt(Decision& out, const std::string& id, ClassicGroup& group, Now now) {
  loaded(out, id, group, now);
  if (group.state() != GroupState::stable) return;
  prepare_rebalance(out, id, group, now, "the group was converted from a consumer group");
}

void ClassicProtocol::interrupt(Decision& out, const std::string& id, ClassicGroup& group,
                                Now now) {
  for (const auto& [member_id, unused] : group.members()) {
    Member& member = *group.find(member_id);
    if (const auto join = group.take_join(member)) {
      out.answer(*join, join_refused(ErrorCode::rebalance_in_progress, member_id));
    }
    if (const auto sync = std::exchange(member.awaiting_sync, std::nullopt)) {
      out.answer(*sync, sync_refused(ErrorCode::rebalance_in_progress));
    }
    arm_session(id, member_id, now, member.session_timeout);
  }
}

void ClassicProtocol::forget(const std::string& id) { cancel_group(deadlines_, id); }

void ClassicProtocol::expire(Decision& out, const DeadlineKey& due, ClassicGroup& group, Now now) {
  if (due.kind == DeadlineKind::session) {
    expire_session(out, due.group, group, due.member, now);
  } else if (due.kind == DeadlineKind::sync) {
    expire_sync(out, due.group, group, now);
  } else if (group.state() == GroupState::preparing_rebalance) {
    const bool initial = group.previous_state() == GroupState::empty;
    initial ? end_initial_delay(out, due.group, group, now)
            : complete_join(out, due.group, group, now);
  }
}

void ClassicProtocol::refused(Decision& out, const std::string& id, ClassicGroup& group, Now now) {
  if (replaced_) {
    put_back_replaced(id, group, now);
  } else if (group.state() == GroupState::completing_rebalance) {
    prepare_rebalance(out, id, group, now, "the assignment could not be stored");
  }
}

void ClassicProtocol::arm_session(const std::string& id, const std::string& member_id, Now now,
                                  Milliseconds timeout) {
  deadlines_.arm({id, DeadlineKind::session, member_id}, now.instant + timeout);
}

void ClassicProtocol::record(const std::string& id, const ClassicGroup& group,
                             std::string_view member_id, RebalanceReason reason, Now now) const {
  const Member* const member = group.find(member_id);
  if (member == nullptr) return;
  record_rebalance(history_, id, group.members().size() - 1,
                   RebalanceTrigger::of(member_id, member), std::move(reason), now.wall);
}

void ClassicProtocol::rebalance_or_complete(Decision& out, const std::string& id,
                                            ClassicGroup& group, Now now, std::string_view why) {
  if (group.can_rebalance()) {
    prepare_rebalance(out, id, group, now, why);
  } else {
    complete_join_if_all_joined(out, id, group, now);
  }
}

void ClassicProtocol::prepare_rebalance(Decision& out, const std::string& id, ClassicGroup& group,
                                        Now now, std::string_view why) {
  if (group.state() == GroupState::completing_rebalance) {
    fail_syncs(out, id, group, ErrorCode::rebalance_in_progress, now);
  }
  deadlines_.cancel({id, DeadlineKind::sync, ""});
  const bool first = group.state() == GroupState::empty;
  logging::info("group {} is preparing to rebalance state={} generation={} reason={}", id,
                to_string(group.state()), group.generation(), why);
  group.transition(GroupState::preparing_rebalance, now.wall);
  if (!first) return complete_join_or_wait(out, id, group, now);
  // Members of a new group start one by one: wait a little, so that it rebalances once (KIP-134).
  group.new_member_added = false;
  group.initial_delay = config_.group_initial_rebalance_delay;
  group.initial_remaining =
      std::max(group.rebalance_timeout() - group.initial_delay, Milliseconds(0));
  deadlines_.arm({id, DeadlineKind::join, ""}, now.instant + group.initial_delay);
}

void ClassicProtocol::complete_join_or_wait(Decision& out, const std::string& id,
                                            ClassicGroup& group, Now now) {
  if (group.all_joined()) return complete_join(out, id, group, now);
  deadlines_.arm({id, DeadlineKind::join, ""}, now.instant + group.rebalance_timeout());
}

void ClassicProtocol::complete_join_if_all_joined(Decision& out, const std::string& id,
                                                  ClassicGroup& group, Now now) {
  const bool initial = group.previous_state() == GroupState::empty;  // that one waits its delay out
  if (group.state() != GroupState::preparing_rebalance || initial || !group.all_joined()) return;
  complete_join(out, id, group, now);
}

void ClassicProtocol::end_initial_delay(Decision& out, const std::string& id, ClassicGroup& group,
                                        Now now) {
  if (!group.new_member_added || group.initial_remaining == Milliseconds(0)) {
    return complete_join(out, id, group, now);
  }
  group.new_member_added = false;
  const Milliseconds passed = group.initial_delay;
  group.initial_delay = std::min(config_.group_initial_rebalance_delay, group.initial_remaining);
  group.initial_remaining = std::max(group.initial_remaining - passed, Milliseconds(0));
  deadlines_.arm({id, DeadlineKind::join, ""}, now.instant + group.initial_delay);
}

void ClassicProtocol::complete_join(Decision& out, const std::string& id, ClassicGroup& group,
                                    Now now) {
  deadlines_.cancel({id, DeadlineKind::join, ""});
  for (const std::string& absent : group.not_rejoined_dynamic_members()) {
    logging::info("group {} removed member {}: it did not rejoin within the rebalance timeout", id,
                  absent);
    record(id, group, absent,
           {event_code::rebalance_timeout, "it did not rejoin within its rebalance timeout"}, now);
    remove_member(out, id, group, absent);
  }
  if (!group.elect_joined_leader() && !group.members().empty()) {
    // Only static members are left and none has come back: their sessions decide.
    deadlines_.arm({id, DeadlineKind::join, ""}, now.instant + group.rebalance_timeout());
    return;
  }
  group.begin_generation(now.wall);
  logging::info("group {} started generation {} with {} members", id, group.generation(),
                group.members().size());
  if (group.state() == GroupState::empty) {
    out.records.push_back(group_metadata_record(id, group.stored()));
  } else {
    answer_joins(out, id, group, now);
  }
}

void ClassicProtocol::answer_joins(Decision& out, const std::string& id, ClassicGroup& group,
                                   Now now) {
  for (const auto& [member_id, unused] : group.members()) {
    Member& member = *group.find(member_id);
    if (const auto request = group.take_join(member)) {
      const bool leads = group.is_leader(member_id);
      out.answer(*request, joined(group, member_id, leads ? WithMembers::yes : WithMembers::no));
    }
    arm_session(id, member_id, now, member.session_timeout);
    member.is_new = false;
    group.pending_syncs.insert(member_id);
  }
  deadlines_.arm({id, DeadlineKind::sync, ""}, now.instant + group.rebalance_timeout());
}

void ClassicProtocol::fail_syncs(Decision& out, const std::string& id, ClassicGroup& group,
                                 ErrorCode why, Now now) {
  for (const auto& [member_id, unused] : group.members()) {
    Member& member = *group.find(member_id);
    member.assignment.clear();
    const auto request = std::exchange(member.awaiting_sync, std::nullopt);
    if (!request) continue;
    out.answer(*request, sync_refused(why));
    arm_session(id, member_id, now, member.session_timeout);
  }
}

void ClassicProtocol::remove_member(Decision& out, const std::string& id, ClassicGroup& group,
                                    const std::string& member_id) {
  deadlines_.cancel({id, DeadlineKind::session, member_id});
  const auto removed = group.remove(member_id);
  if (!removed) return;
  if (removed->awaiting_join) {
    out.answer(*removed->awaiting_join, join_refused(ErrorCode::unknown_member_id));
  }
  if (removed->awaiting_sync) {
    out.answer(*removed->awaiting_sync, sync_refused(ErrorCode::unknown_member_id));
  }
}

void ClassicProtocol::expire_sync(Decision& out, const std::string& id, ClassicGroup& group,
                                  Now now) {
  if (group.pending_syncs.empty() || !group.can_rebalance() || group.state() == GroupState::empty) {
    return;
  }
  const auto late = group.pending_syncs;
  for (const std::string& member_id : late) {
    logging::info("group {} removed member {}: it did not send a SyncGroup request", id, member_id);
    record(id, group, member_id,
           {event_code::rebalance_timeout,
            "it did not send a SyncGroup request within its rebalance timeout"},
           now);
    remove_member(out, id, group, member_id);
  }
  prepare_rebalance(out, id, group, now, "members did not sync within the rebalance timeout");
}

void ClassicProtocol::expire_session(Decision& out, const std::string& id, ClassicGroup& group,
                                     const std::string& member_id, Now now) {
  if (group.pending_joins.contains(member_id)) {
    group.remove(member_id);
    return complete_join_if_all_joined(out, id, group, now);
  }
  const Member* member = group.find(member_id);
  if (!member) return;
  // Whoever waits for us is alive, save a new member: its client may be gone for good.
  if (!member->is_new && (member->awaiting_join || member->awaiting_sync)) return;
  logging::info("group {} removed member {}: its session timeout expired", id, member_id);
  record(id, group, member_id, {event_code::session_expired, "its session timeout expired"}, now);
  remove_member(out, id, group, member_id);
  if (group.state() == GroupState::empty) return;
  rebalance_or_complete(out, id, group, now, "the session of member " + member_id + " expired");
}

}  // namespace cairn::group
