// SPDX-License-Identifier: Apache-2.0
// ConsumerGroupHeartbeat: a member joins, reports what it owns, or leaves.
#include <ranges>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/group/consumer/protocol.hpp>

#include "draft.hpp"
#include "heartbeat_rules.hpp"
#include "reconcile.hpp"

namespace cairn::group {
namespace {

using HeartbeatRequest = ConsumerProtocol::Request;

/// The gap between the two keeps the interval from alternating; the Java client logs each change.
constexpr std::size_t becomes_large_above = 1'200, becomes_small_at = 1'000;

/// Null if the request is well-formed.
const char* why_malformed(const HeartbeatRequest& request, std::int16_t version) {
  const std::int32_t epoch = request.member_epoch;
  const bool needs_id = version >= 1 || epoch > 0 || epoch == leaving_epoch;
  if (needs_id && is_blank(request.member_id)) return "MemberId is empty.";
  if (const char* why = why_malformed_membership(request)) return why;
  if (epoch != joining_epoch) return nullptr;
  if (!request.topic_partitions || !request.topic_partitions->empty()) {
    return "A join requires an empty list of TopicPartitions.";
  }
  if (!request.subscribed_topic_names && !request.subscribed_topic_regex) {
    return "A join requires SubscribedTopicNames or SubscribedTopicRegex.";
  }
  return nullptr;
}

/// A client sends all fields after an error or a lost response, and needs its assignment again.
bool is_full(const HeartbeatRequest& request) {
  return request.rebalance_timeout_ms != -1 && request.topic_partitions &&
         (request.subscribed_topic_names || request.subscribed_topic_regex);
}

/// The previous epoch passes if the response with the current one was lost.
Result<> check_epoch(const MemberAssignment& member, std::int32_t epoch,
                     const std::optional<PartitionSet>& owned) {
  if (epoch == member.epoch) return {};
  const auto is_assigned = [&](const PartitionId& one) { return member.assigned.contains(one); };
  const bool is_previous = epoch < member.epoch && epoch == member.previous_epoch;
  if (is_previous && owned && std::ranges::all_of(*owned, is_assigned)) return {};
  return fenced_member(member.epoch, epoch);
}

/// Null fields of a heartbeat mean "unchanged".
MemberProfile updated_profile(const MemberProfile* old, const Caller& caller,
                              const HeartbeatRequest& request) {
  MemberProfile profile = old != nullptr ? *old : MemberProfile();
  if (request.instance_id) profile.instance_id = request.instance_id;
  if (request.rack_id) profile.rack_id = request.rack_id;
  if (request.server_assignor) profile.assignor = request.server_assignor;
  if (request.subscribed_topic_regex) profile.regex = *request.subscribed_topic_regex;
  if (request.rebalance_timeout_ms != -1) {
    profile.rebalance_timeout = Milliseconds(request.rebalance_timeout_ms);
  }
  if (request.subscribed_topic_names) {
    profile.topics = *request.subscribed_topic_names;
    sort_unique(profile.topics);
  }
  profile.client_id = caller.client_id;
  profile.client_host = "/" + caller.client_host;
  profile.classic.reset();
  return profile;
}

}  // namespace

Result<> ConsumerProtocol::check(const Request& request, std::int16_t version,
                                 const ConsumerConfig& config) {
  if (const char* why = why_malformed(request, version)) {
    return fail(ErrorCode::invalid_request, why);
  }
  const auto& assignor = request.server_assignor;
  if (!assignor || std::ranges::find(config.assignors, *assignor) != config.assignors.end()) {
    return {};
  }
  return fail(ErrorCode::unsupported_assignor, "the assignor is not supported",
              fmt::format("The assignor {:.100} is not supported. Set group.remote.assignor to "
                          "one of: {}.",
                          *assignor, fmt::join(config.assignors, ", ")));
}

Result<ConsumerProtocol::Response> ConsumerProtocol::heartbeat(Draft& draft, const Caller& caller,
                                                               const Request& request,
                                                               Random& random) {
  if (request.member_epoch < joining_epoch) return leave(draft, request);
  const std::string member_id =
      request.member_id.empty() ? Uuid::random(random).text() : request.member_id;
  MemberReport report;
  if (request.topic_partitions) report.owned = from_rows(*request.topic_partitions);
  TRY(admit(draft, member_id, request, report));

  const ConsumerGroup before = draft.group();
  report.subscription_changed = draft.set_member(
      member_id, updated_profile(before.members().find(member_id), caller, request));
  const std::string regex = request.subscribed_topic_regex.value_or("");
  if (!regex.empty() && !draft.group().resolved_regexes().contains(regex)) {
    TRY(draft.resolve_regex(regex, caller));
  }
  refresh_regexes(draft, caller);
  TRY(advance_member(draft, member_id, report));
  if (before.classic_members() > 0) {
    deadlines_.cancel({draft.id(), DeadlineKind::join, member_id});
    deadlines_.cancel({draft.id(), DeadlineKind::sync, member_id});
  }

  const MemberAssignment& old = before.assignment(member_id);
  const MemberAssignment& next = draft.group().assignment(member_id);
  Response response;
  response.member_id = member_id;
  response.member_epoch = next.epoch;
  response.heartbeat_interval_ms =
      static_cast<std::int32_t>(heartbeat_interval(draft, member_id).count());
  const auto assigned = std::views::keys(next.assigned);
  const bool changed =
      &old != &next && !std::ranges::equal(assigned, std::views::keys(old.assigned));
  if (changed || is_full(request) || request.member_epoch != old.epoch) {
    response.assignment = {.topic_partitions = to_rows<Response::TopicPartitions>(assigned)};
  }
  return response;
}

Result<> ConsumerProtocol::admit(Draft& draft, const std::string& member_id, const Request& request,
                                 const MemberReport& report) const {
  const ConsumerGroup& group = draft.group();
  TRY(check_size(group, member_id, request.instance_id));
  if (request.member_epoch != joining_epoch) {
    TRY(group.validate(member_id, request.instance_id));
    return check_epoch(group.assignment(member_id), request.member_epoch, report.owned);
  }
  const std::string* holder =
      request.instance_id ? group.static_member(*request.instance_id) : nullptr;
  if (holder == nullptr || *holder == member_id) return {};
  const bool has_left = group.assignment(*holder).epoch == static_leaving_epoch;
  if (!has_left && !group.members().find(*holder)->classic) return unreleased_instance();
  draft.replace_member(std::string(*holder), member_id);
  return {};
}

Result<ConsumerProtocol::Response> ConsumerProtocol::leave(Draft& draft, const Request& request) {
  TRY(draft.group().validate(request.member_id, request.instance_id));
  if (request.member_epoch == leaving_epoch) {
    draft.remove_member(request.member_id, {event_code::member_left, "it left"});
    after_removal(draft);
  } else {
    // The partitions are reserved for the member's successor until the session timeout expires.
    MemberAssignment reserved = draft.group().assignment(request.member_id);
    reserved.epoch = static_leaving_epoch;
    reserved.revoking.clear();
    for (auto& [partition, since] : reserved.assigned) since = 0;
    draft.write(AssignmentEntry{request.member_id, std::move(reserved)});
  }
  Response response;
  response.member_id = request.member_id;
  response.member_epoch = request.member_epoch;
  return response;
}

/// A rebalance advances only with heartbeats. Clients adopt the interval of every response, so a
/// shorter one speeds it up without changing the protocol.
Milliseconds ConsumerProtocol::heartbeat_interval(const Draft& draft, std::string_view member_id) {
  const Milliseconds configured = draft.times().heartbeat_interval;
  if (!config_.consumer.fast_rebalance) return configured;
  const ConsumerGroup& group = draft.group();
  bool& is_large = checks_[draft.id()].is_large;
  is_large = group.members().size() > (is_large ? becomes_small_at : becomes_large_above);
  const bool awaits_target = group.needs_targets() && (!is_large || !group.target(member_id));
  if (awaits_target || group.assignment(member_id).state != MemberState::stable) {
    return std::min(configured, interval_in_rebalance);
  }
  if (is_large || draft.times().heartbeat_interval_is_set) return configured;
  return std::min(configured, interval_of_small_group);
}

}  // namespace cairn::group
