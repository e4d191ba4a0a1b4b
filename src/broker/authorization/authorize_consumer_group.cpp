// SPDX-License-Identifier: Apache-2.0
// The ACLs of consumer groups (KIP-848). Assignments reveal topics, so DESCRIBE on those is
// required too. Regular expressions are filtered by the coordinator, which matches them.
#include <set>

#include "permits.hpp"

namespace cairn::broker {

using namespace protocol;

namespace {

bool may_see_topics_of(const Access& access,
                       const ConsumerGroupDescribeResponse::DescribedGroup& group) {
  std::set<std::string_view> topics;
  for (const auto& member : group.members) {
    for (const auto* assignment : {&member.assignment, &member.target_assignment}) {
      for (const auto& topic : assignment->topic_partitions) topics.insert(topic.topic_name);
    }
  }
  return std::ranges::all_of(topics, [&](std::string_view topic) {
    return access.may(AclOperation::describe, AclResource::topic, topic);
  });
}

}  // namespace

PermitFor<ConsumerGroupHeartbeatRequest> authorize(const Access& access,
                                                   ConsumerGroupHeartbeatRequest& request,
                                                   std::int16_t) {
  using Request = ConsumerGroupHeartbeatRequest;
  const auto may_see = [&](const std::string& topic) {
    return access.may(on_topic<Request>, AclResource::topic, topic);
  };
  const auto& topics = request.subscribed_topic_names;
  if (!access.may(on_group<Request>, AclResource::group, request.group_id)) {
    return {.refusal = Request::Response{.error_code = ErrorCode::group_authorization_failed}};
  }
  if (topics && !std::ranges::all_of(*topics, may_see)) {
    return {.refusal = Request::Response{.error_code = topic_denied}};
  }
  return {};
}

PermitFor<ConsumerGroupDescribeRequest> authorize(const Access& access,
                                                  ConsumerGroupDescribeRequest& request,
                                                  std::int16_t) {
  const auto denied = take_out(request.group_ids, [&](const std::string& group) {
    return access.may(on_group<ConsumerGroupDescribeRequest>, AclResource::group, group);
  });
  const bool shows_operations = request.include_authorized_operations;
  return {.amend = [access, denied, shows_operations](ConsumerGroupDescribeResponse& response) {
    for (auto& group : response.groups) {
      if (!may_see_topics_of(access, group)) {
        group = {.error_code = topic_denied,
                 .error_message =
                     "The group consumes topics that the client is not authorized to describe.",
                 .group_id = group.group_id};
      } else if (shows_operations && group.error_code == ErrorCode::none) {
        group.authorized_operations = access.operations(AclResource::group, group.group_id);
      }
    }
    for (const std::string& group : denied) {
      response.groups.push_back(
          {.error_code = ErrorCode::group_authorization_failed, .group_id = group});
    }
  }};
}

}  // namespace cairn::broker
