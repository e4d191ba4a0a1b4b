// SPDX-License-Identifier: Apache-2.0
// Members that use the classic protocol inside a consumer group. JoinGroup is their heartbeat with
// owned partitions and does not wait for other members; SyncGroup returns their assignment. Their
// generation is their member epoch, and the group has no leader.
#include <ranges>

#include <cairn/base/required.hpp>
#include <cairn/group/consumer/protocol.hpp>

#include "classic/replies.hpp"
#include "classic_format.hpp"
#include "draft.hpp"
#include "membership.hpp"

namespace cairn::group {
namespace {

constexpr std::int16_t first_join_with_known_id = 4;

/// Whether the group could still be converted to a classic one with this member in it.
bool shares_protocol(const ConsumerGroup& group, const protocol::JoinGroupRequest& request) {
  if (request.protocol_type != consumer_protocol_type) return false;
  return std::ranges::any_of(request.protocols, [&](const MemberProtocol& offered) {
    const std::size_t* count = group.classic_protocols().find(offered.name);
    return (count != nullptr ? *count : 0) == group.classic_members();
  });
}

Result<const MemberProfile*> classic_member(const ConsumerGroup& group, const auto& request) {
  TRY(const MemberProfile* member, group.validate(request.member_id, request.group_instance_id));
  if (!member->classic) {
    return fail(ErrorCode::unknown_member_id, "the member uses the consumer protocol");
  }
  if (request.generation_id != group.assignment(request.member_id).epoch) {
    return fail(ErrorCode::illegal_generation, "the generation is not the member epoch");
  }
  return member;
}

MemberProfile joined_profile(const MemberProfile* old, const Caller& caller,
                             const protocol::JoinGroupRequest& request,
                             const Subscription& subscription) {
  MemberProfile profile = old != nullptr ? *old : MemberProfile();
  take_subscription(profile, subscription);
  if (request.group_instance_id) profile.instance_id = request.group_instance_id;
  profile.client_id = caller.client_id;
  profile.client_host = "/" + caller.client_host;
  const bool has_own = request.rebalance_timeout_ms >= 0;  // version 0 has none
  profile.rebalance_timeout_ms =
      has_own ? request.rebalance_timeout_ms : request.session_timeout_ms;
  profile.classic = ClassicMembership{Milliseconds(request.session_timeout_ms), request.protocols};
  return profile;
}

}  // namespace

Decision ConsumerProtocol::join(RequestId id, const Caller& caller,
                                const protocol::JoinGroupRequest& request,
                                const ConsumerGroup& group, Now now, Random& random) {
  Decision out;
  Draft draft = open(request.group_id, group, now);
  if (auto response = join(draft, caller, request, random)) {
    out = draft.finish(id, *std::move(response));
  } else {
    out.answer(id, join_refused(response.error().code, ""));
  }
  return out;
}

Decision ConsumerProtocol::sync(RequestId id, const protocol::SyncGroupRequest& request,
                                const ConsumerGroup& group, Now now) {
  Decision out;
  Draft draft = open(request.group_id, group, now);
  if (auto response = sync(draft, request)) {
    out = draft.finish(id, *std::move(response));
  } else {
    out.answer(id, sync_refused(response.error().code));
  }
  return out;
}

Decision ConsumerProtocol::heartbeat(RequestId id, const protocol::HeartbeatRequest& request,
                                     const ConsumerGroup& group, Now now) {
  Decision out;
  Draft draft = open(request.group_id, group, now);
  out.answer(id, protocol::HeartbeatResponse{.error_code = heartbeat(draft, request)});
  out.records = draft.take_records();
  return out;
}

/// Administrators use this request too, for members of either protocol.
Decision ConsumerProtocol::leave(RequestId id, const protocol::LeaveGroupRequest& request,
                                 const ConsumerGroup& group, Now now) {
  Draft draft = open(request.group_id, group, now);
  protocol::LeaveGroupResponse response;
  for (const auto& leaving : request.members) {
    const auto& instance_id = leaving.group_instance_id;
    const std::string* holder = instance_id ? draft.group().static_member(*instance_id) : nullptr;
    const std::string member_id = leaving.member_id.empty() && holder ? *holder : leaving.member_id;
    const ErrorCode error = code_of(draft.group().validate(member_id, instance_id));
    response.members.push_back(
        {.member_id = leaving.member_id, .group_instance_id = instance_id, .error_code = error});
    if (error != ErrorCode::none) continue;
    draft.remove_member(member_id,
                        {event_code::member_left,
                         "it left; client reason: " + leaving.reason.value_or("not provided")});
  }
  if (draft.group().members().size() < group.members().size()) after_removal(draft);
  return draft.finish(id, std::move(response));
}

Result<protocol::JoinGroupResponse> ConsumerProtocol::join(
    Draft& draft, const Caller& caller, const protocol::JoinGroupRequest& request, Random& random) {
  const ConsumerGroup before = draft.group();
  const auto& instance_id = request.group_instance_id;
  const bool is_migrating = config_.consumer.may_upgrade || config_.consumer.may_downgrade;
  TRY(check_size(before, request.member_id, instance_id, "consumer", config_.consumer.max_size));
  if (!is_migrating || !shares_protocol(before, request)) {
    return fail(ErrorCode::inconsistent_group_protocol, "the group cannot accept this protocol");
  }
  protocol::JoinGroupResponse response;
  const bool is_new = request.member_id.empty();
  response.member_id = is_new ? Uuid::random(random).text() : request.member_id;
  if (is_new && !instance_id && caller.version >= first_join_with_known_id) {
    response.error_code = ErrorCode::member_id_required;
    response.protocol_name.reset();
    return response;
  }
  const auto subscription = decode_subscription(request.protocols.front().metadata);
  if (!subscription) return fail(ErrorCode::inconsistent_group_protocol, subscription.error());
  const std::string& member_id = response.member_id;
  if (instance_id && !is_new) {
    TRY(before.validate(member_id, instance_id));
  } else if (const std::string* old = instance_id ? before.static_member(*instance_id) : nullptr) {
    draft.replace_member(*old, member_id);
  }

  MemberProfile profile =
      joined_profile(draft.group().members().find(member_id), caller, request, *subscription);
  const Milliseconds rebalance_timeout(profile.rebalance_timeout_ms);
  auto report = report_of(draft, member_id, by_topic_id(subscription->owned, *cluster_));
  report.subscription_changed = draft.set_member(member_id, std::move(profile));
  TRY(advance_member(draft, member_id, report));
  deadlines_.cancel({draft.id(), DeadlineKind::join, member_id});
  arm(draft, DeadlineKind::sync, member_id, rebalance_timeout);
  response.generation_id = draft.group().assignment(member_id).epoch;
  // A static member may have replaced the last one that used the consumer protocol.
  const bool was_static = instance_id && before.static_member(*instance_id) != nullptr;
  if (was_static && draft.group().classic_members() == draft.group().members().size()) {
    const bool is_stable = draft.group().state() == ConsumerGroupState::stable;
    downgrade(draft, is_stable ? std::optional(member_id) : std::nullopt);
  }
  response.protocol_type = std::string(consumer_protocol_type);
  response.protocol_name = request.protocols.front().name;
  return response;
}

Result<protocol::SyncGroupResponse> ConsumerProtocol::sync(
    Draft& draft, const protocol::SyncGroupRequest& request) {
  const ConsumerGroup group = draft.group();
  TRY(const MemberProfile* member, classic_member(group, request));
  const std::string& name = required(member->classic).protocols.front().name;
  if ((request.protocol_type && *request.protocol_type != consumer_protocol_type) ||
      (request.protocol_name && *request.protocol_name != name)) {
    return fail(ErrorCode::inconsistent_group_protocol, "the member joined with another protocol");
  }
  const ConsumerGroup::Assignment& current = group.assignment(request.member_id);
  // A member that must release partitions learns which ones from this response.
  if (current.epoch < group.target_epoch().assignment_epoch &&
      current.state != MemberState::unrevoked) {
    return fail(ErrorCode::rebalance_in_progress, "the group has newer targets");
  }
  deadlines_.cancel({draft.id(), DeadlineKind::sync, request.member_id});
  arm_session(deadlines_, draft, request.member_id, draft.settings().session_timeout);
  protocol::SyncGroupResponse response;
  response.protocol_type = request.protocol_type;
  response.protocol_name = request.protocol_name;
  response.assignment =
      classic_assignment(std::views::keys(current.assigned), required(member->classic), *cluster_);
  return response;
}

ErrorCode ConsumerProtocol::heartbeat(Draft& draft, const protocol::HeartbeatRequest& request) {
  const auto member = classic_member(draft.group(), request);
  if (!member) return member.error().code;
  const Milliseconds rebalance_timeout((*member)->rebalance_timeout_ms);
  arm_session(deadlines_, draft, request.member_id, draft.settings().session_timeout);
  update_targets(draft);
  const auto report = report_of(draft, request.member_id, std::nullopt);
  const auto next = Reconciliation(draft.group(), request.member_id, report).step();
  const bool must_revoke =
      draft.group().assignment(request.member_id).state == MemberState::unrevoked;
  if (next && !*next && !must_revoke) return ErrorCode::none;
  if (!deadlines_.armed({draft.id(), DeadlineKind::join, request.member_id})) {
    arm(draft, DeadlineKind::join, request.member_id, rebalance_timeout);
  }
  return ErrorCode::rebalance_in_progress;
}

}  // namespace cairn::group
