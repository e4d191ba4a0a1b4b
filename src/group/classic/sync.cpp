// SPDX-License-Identifier: Apache-2.0
// SyncGroup, Heartbeat and LeaveGroup.
#include <map>

#include <fmt/format.h>

#include <cairn/base/log.hpp>
#include <cairn/group/classic/protocol.hpp>
#include <cairn/group/records.hpp>

#include "replies.hpp"

namespace cairn::group {
namespace {

bool contradicts(const std::optional<std::string>& requested,
                 const std::optional<std::string>& is) {
  return requested && requested != is;
}

ErrorCode check_sync(const ClassicGroup& group, const protocol::SyncGroupRequest& request) {
  if (const auto valid = group.validate(request.member_id, request.group_instance_id); !valid) {
    return valid.error().code;
  }
  if (request.generation_id != group.generation()) return ErrorCode::illegal_generation;
  if (contradicts(request.protocol_type, group.protocol_type()) ||
      contradicts(request.protocol_name, group.protocol())) {
    return ErrorCode::inconsistent_group_protocol;
  }
  return ErrorCode::none;
}

}  // namespace

void ClassicProtocol::sync(Decision& out, RequestId id, const protocol::SyncGroupRequest& request,
                           ClassicGroup& group) {
  const auto refuse = [&](ErrorCode why) { out.answer(id, sync_refused(why)); };
  const ErrorCode wrong = check_sync(group, request);
  if (wrong != ErrorCode::none) return refuse(wrong);
  if (group.state() == GroupState::empty) return refuse(ErrorCode::unknown_member_id);
  if (group.state() == GroupState::preparing_rebalance) {
    return refuse(ErrorCode::rebalance_in_progress);
  }
  Member& member = *group.find(request.member_id);
  group.pending_syncs.erase(member.id);
  if (group.pending_syncs.empty()) deadlines_.cancel({request.group_id, DeadlineKind::sync, ""});
  if (group.state() == GroupState::stable) {
    return out.answer(id, synced(group, member), When::once_committed);
  }
  if (const auto displaced = std::exchange(member.awaiting_sync, id)) {
    out.answer(*displaced, sync_refused(ErrorCode::rebalance_in_progress));
  }
  if (group.is_leader(member.id)) {
    store_assignment(out, group, request);
  } else if (group.assignment_logged_at) {
    out.answer(id, synced(group, member), When::once_committed);
  }
}

/// Each waiting member gets its assignment once the record is committed, or an empty one if the
/// leader omitted it. If another rebalance begins first, the members get that error instead.
void ClassicProtocol::store_assignment(Decision& out, ClassicGroup& group,
                                       const protocol::SyncGroupRequest& request) {
  std::map<std::string_view, const Bytes*> assignments;
  for (const auto& one : request.assignments) assignments[one.member_id] = &one.assignment;
  for (const auto& [member_id, unused] : group.members()) {
    Member& member = *group.find(member_id);
    const auto found = assignments.find(member_id);
    member.assignment = found == assignments.end() ? Bytes() : *found->second;
  }
  out.records.push_back(group_metadata_record(request.group_id, group.stored()));
  for (const auto& [member_id, member] : group.members()) {
    if (!member.awaiting_sync) continue;
    out.answer(*member.awaiting_sync, synced(group, member), When::once_committed);
  }
}

/// The assignment is committed. The waiting members have their responses, and their sessions depend
/// on heartbeats again.
void ClassicProtocol::settle(const std::string& id, ClassicGroup& group, Now now) {
  group.transition(GroupState::stable, now.wall);
  logging::info("group {} is stable generation={} leader={} members={}", id, group.generation(),
                group.leader().value_or(""), group.members().size());
  for (const auto& [member_id, unused] : group.members()) {
    Member& member = *group.find(member_id);
    if (!std::exchange(member.awaiting_sync, std::nullopt)) continue;
    arm_session(id, member_id, now, member.session_timeout);
  }
}

ErrorCode ClassicProtocol::heartbeat(const protocol::HeartbeatRequest& request,
                                     const ClassicGroup& group, Now now) {
  const auto valid = group.validate(request.member_id, request.group_instance_id);
  if (!valid) return valid.error().code;
  if (request.generation_id != group.generation()) return ErrorCode::illegal_generation;
  if (group.state() == GroupState::empty) return ErrorCode::unknown_member_id;
  arm_session(request.group_id, request.member_id, now,
              group.find(request.member_id)->session_timeout);
  return group.state() == GroupState::preparing_rebalance ? ErrorCode::rebalance_in_progress
                                                          : ErrorCode::none;
}

void ClassicProtocol::heard(const std::string& id, const ClassicGroup& group,
                            const std::string& member_id, Now now) {
  const Member* member = group.find(member_id);
  if (member == nullptr || group.state() == GroupState::completing_rebalance) return;
  arm_session(id, member_id, now, member->session_timeout);
}

ErrorCode ClassicProtocol::leave_one(Decision& out, ClassicGroup& group,
                                     const std::string& group_id, const std::string& member_id,
                                     const std::optional<std::string>& instance_id) {
  if (member_id.empty()) {
    // An administrator removes a static member by its instance id alone (KIP-345).
    const std::string* current = instance_id ? group.static_member(*instance_id) : nullptr;
    if (!current) return ErrorCode::unknown_member_id;
    remove_member(out, group_id, group, std::string(*current));
    return ErrorCode::none;
  }
  if (!group.pending_joins.contains(member_id)) {
    const auto valid = group.validate(member_id, instance_id);
    if (!valid) return valid.error().code;
  }
  remove_member(out, group_id, group, member_id);
  return ErrorCode::none;
}

protocol::LeaveGroupResponse ClassicProtocol::leave(Decision& out,
                                                    const protocol::LeaveGroupRequest& request,
                                                    ClassicGroup& group, Now now) {
  protocol::LeaveGroupResponse reply;
  std::string reasons;
  for (const auto& leaver : request.members) {
    auto& one = reply.members.emplace_back();
    one.member_id = leaver.member_id;
    one.group_instance_id = leaver.group_instance_id;
    if (group.validate(leaver.member_id, leaver.group_instance_id)) {
      const std::string text = "it left; client reason: " + leaver.reason.value_or("not provided");
      record(request.group_id, group, leaver.member_id, {event_code::member_left, text}, now);
    }
    one.error_code =
        leave_one(out, group, request.group_id, leaver.member_id, leaver.group_instance_id);
    if (one.error_code != ErrorCode::none) continue;
    reasons += fmt::format(" {} ({})", leaver.group_instance_id.value_or(leaver.member_id),
                           leaver.reason.value_or("not provided"));
  }
  if (!reasons.empty() && group.state() != GroupState::empty) {
    rebalance_or_complete(out, request.group_id, group, now, "members left:" + reasons);
  }
  return reply;
}

}  // namespace cairn::group
