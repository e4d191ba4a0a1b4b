// SPDX-License-Identifier: Apache-2.0
// ConsumerGroupHeartbeat: a member joins, reports what it owns, or leaves.
#include <ranges>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/group/consumer/protocol.hpp>

#include "draft.hpp"
#include "membership.hpp"

namespace cairn::group {
namespace {

using HeartbeatRequest = ConsumerProtocol::Request;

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

/// Null fields of a heartbeat mean "unchanged".
MemberProfile updated_profile(const MemberProfile* old, const Caller& caller,
                              const HeartbeatRequest& request) {
  MemberProfile profile = old != nullptr ? *old : MemberProfile();
  if (request.instance_id) profile.instance_id = request.instance_id;
  if (request.rack_id) profile.rack_id = request.rack_id;
  if (request.server_assignor) profile.assignor = request.server_assignor;
  if (request.subscribed_topic_regex) profile.regex = *request.subscribed_topic_regex;
  if (request.rebalance_timeout_ms != -1) {
    profile.rebalance_timeout_ms = request.rebalance_timeout_ms;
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
  auto report =
      report_of(draft, member_id,
                request.topic_partitions.transform([](auto& rows) { return from_rows(rows); }));
  TRY(check_size(draft.group(), member_id, request.instance_id, "consumer",
                 config_.consumer.max_size));
  TRY(admit_member(draft, member_id, request, report.owned));

  const ConsumerGroup before = draft.group();
  report.subscription_changed = draft.set_member(
      member_id, updated_profile(before.members().find(member_id), caller, request));
  const std::string regex = request.subscribed_topic_regex.value_or("");
  if (!regex.empty() && !draft.group().resolved_regexes().contains(regex)) {
    TRY(const auto offset, draft.resolve_regex(regex, caller));
    if (offset != cluster_->topics_offset()) checks_[draft.id()].regex_offset.reset();
  }
  refresh_regexes(draft, caller);
  TRY(advance_member(draft, member_id, report));
  if (before.classic_members() > 0) {
    deadlines_.cancel({draft.id(), DeadlineKind::join, member_id});
    deadlines_.cancel({draft.id(), DeadlineKind::sync, member_id});
  }

  const ConsumerGroup::Assignment& old = before.assignment(member_id);
  const ConsumerGroup::Assignment& next = draft.group().assignment(member_id);
  Response response;
  response.member_id = member_id;
  response.member_epoch = next.epoch;
  response.heartbeat_interval_ms =
      static_cast<std::int32_t>(heartbeat_interval(draft, member_id).count());
  if (!are_alike(next.assigned, old.assigned) || is_full(request) ||
      request.member_epoch != old.epoch) {
    response.assignment = {.topic_partitions =
                               to_rows<Response::TopicPartitions>(std::views::keys(next.assigned))};
  }
  return response;
}

Result<ConsumerProtocol::Response> ConsumerProtocol::leave(Draft& draft, const Request& request) {
  TRY(draft.group().validate(request.member_id, request.instance_id));
  if (request.member_epoch == leaving_epoch) {
    draft.remove_member(request.member_id, {event_code::member_left, "it left"});
    after_removal(draft);
  } else {
    reserve_for_successor(draft, request.member_id);
  }
  Response response;
  response.member_id = request.member_id;
  response.member_epoch = request.member_epoch;
  return response;
}

Milliseconds ConsumerProtocol::heartbeat_interval(const Draft& draft, std::string_view member_id) {
  if (!config_.consumer.fast_rebalance) return draft.settings().heartbeat_interval;
  const ConsumerGroup& group = draft.group();
  bool& is_large = checks_[draft.id()].is_large;
  is_large = is_large_group(group.members().size(), is_large);
  const bool awaits_target = group.needs_targets() && (!is_large || !group.has_target(member_id));
  if (awaits_target || group.assignment(member_id).state != MemberState::stable) {
    return fast_interval(draft.settings(), Pace::rebalancing);
  }
  return fast_interval(draft.settings(), is_large ? Pace::large_group : Pace::small_group);
}

}  // namespace cairn::group
