// SPDX-License-Identifier: Apache-2.0
// The ACLs of consumer, share and streams groups. Assignments and topologies reveal topics, so
// DESCRIBE on those is required too. Regular expressions are filtered by the coordinator, which
// matches them.
#include <set>

#include <cairn/group/streams/topology.hpp>

#include "permits.hpp"

namespace cairn::broker {

using namespace protocol;

namespace {

using TopicNames = std::set<std::string_view>;
constexpr auto no_group_access = ErrorCode::group_authorization_failed;

bool may_see_topics(const Access& access, const TopicNames& topics) {
  return std::ranges::all_of(topics, [&](std::string_view topic) {
    return access.may(AclOperation::describe, AclResource::topic, topic);
  });
}

TopicNames topics_in(const std::optional<std::vector<std::string>>& names) {
  return names ? TopicNames(names->begin(), names->end()) : TopicNames();
}

TopicNames topics_in(const ConsumerGroupDescribeResponse::DescribedGroup& group) {
  TopicNames topics;
  for (const auto& member : group.members) {
    for (const auto* assignment : {&member.assignment, &member.target_assignment}) {
      for (const auto& topic : assignment->topic_partitions) topics.insert(topic.topic_name);
    }
  }
  return topics;
}

TopicNames topics_in(const ShareGroupDescribeResponse::DescribedGroup& group) {
  TopicNames topics;
  for (const auto& member : group.members) {
    for (const auto& topic : member.assignment.topic_partitions) topics.insert(topic.topic_name);
  }
  return topics;
}

TopicNames topics_in(const StreamsGroupDescribeResponse::DescribedGroup& group) {
  TopicNames topics;
  if (group.topology && group.topology->subtopologies) {
    group::for_each_topic(*group.topology->subtopologies,
                          [&topics](const std::string& name) { topics.insert(name); });
  }
  return topics;
}

template <class Request>
PermitFor<Request> permit_heartbeat(const Access& access, const Request& request,
                                    const TopicNames& topics) {
  if (!access.may(on_group<Request>, AclResource::group, request.group_id)) {
    return {.rejection = typename Request::Response{.error_code = no_group_access}};
  }
  if (may_see_topics(access, topics)) return {};
  return {.rejection = typename Request::Response{.error_code = topic_denied}};
}

template <class Request>
PermitFor<Request> permit_description(const Access& access, Request& request) {
  const auto denied = take_out(request.group_ids, [&](const std::string& group) {
    return access.may(on_group<Request>, AclResource::group, group);
  });
  const bool shows_operations = request.include_authorized_operations;
  return {.amend = [access, denied, shows_operations](typename Request::Response& response) {
    for (auto& group : response.groups) {
      if (!may_see_topics(access, topics_in(group))) {
        group = {.error_code = topic_denied,
                 .error_message =
                     "The group consumes topics that the client is not authorized to describe.",
                 .group_id = group.group_id};
      } else if (shows_operations && group.error_code == ErrorCode::none) {
        group.authorized_operations = access.operations(AclResource::group, group.group_id);
      }
    }
    for (const std::string& group : denied) {
      response.groups.push_back({.error_code = no_group_access, .group_id = group});
    }
  }};
}

template <class Request>
PermitFor<Request> permit_share_session(const Access& access, const Request& request) {
  if (!request.group_id || access.may(on_group<Request>, AclResource::group, *request.group_id)) {
    return {};
  }
  return refuse_whole<Request>(no_group_access);
}

/// Removes and returns the topics on which the caller lacks the request's operation.
template <class Request>
auto denied_topics(const Access& access, auto& topics) {
  return take_out(topics, [&](const auto& topic) {
    return access.may(on_topic<Request>, AclResource::topic, topic.topic_name);
  });
}

}  // namespace

PermitFor<ConsumerGroupHeartbeatRequest> authorize(const Access& access,
                                                   ConsumerGroupHeartbeatRequest& request,
                                                   std::int16_t) {
  return permit_heartbeat(access, request, topics_in(request.subscribed_topic_names));
}

PermitFor<ShareGroupHeartbeatRequest> authorize(const Access& access,
                                                ShareGroupHeartbeatRequest& request, std::int16_t) {
  return permit_heartbeat(access, request, topics_in(request.subscribed_topic_names));
}

PermitFor<StreamsGroupHeartbeatRequest> authorize(const Access& access,
                                                  StreamsGroupHeartbeatRequest& request,
                                                  std::int16_t) {
  TopicNames topics;
  if (request.topology) {
    group::for_each_topic(request.topology->subtopologies,
                          [&topics](const std::string& name) { topics.insert(name); });
  }
  return permit_heartbeat(access, request, topics);
}

PermitFor<StreamsGroupTopologyDescriptionUpdateRequest> authorize(
    const Access& access, StreamsGroupTopologyDescriptionUpdateRequest& request, std::int16_t) {
  return permit_heartbeat(access, request, {});
}

PermitFor<ConsumerGroupDescribeRequest> authorize(const Access& access,
                                                  ConsumerGroupDescribeRequest& request,
                                                  std::int16_t) {
  return permit_description(access, request);
}

PermitFor<ShareGroupDescribeRequest> authorize(const Access& access,
                                               ShareGroupDescribeRequest& request, std::int16_t) {
  return permit_description(access, request);
}

PermitFor<StreamsGroupDescribeRequest> authorize(const Access& access,
                                                 StreamsGroupDescribeRequest& request,
                                                 std::int16_t) {
  return permit_description(access, request);
}

PermitFor<ShareFetchRequest> authorize(const Access& access, ShareFetchRequest& request,
                                       std::int16_t) {
  return permit_share_session(access, request);
}

PermitFor<ShareAcknowledgeRequest> authorize(const Access& access, ShareAcknowledgeRequest& request,
                                             std::int16_t) {
  return permit_share_session(access, request);
}

/// Named topics that the caller may not describe get an error. If all topics are requested, such
/// topics are omitted.
PermitFor<DescribeShareGroupOffsetsRequest> authorize(const Access& access,
                                                      DescribeShareGroupOffsetsRequest& request,
                                                      std::int16_t) {
  using Request = DescribeShareGroupOffsetsRequest;
  const auto denied_groups = take_out(request.groups, [&](const auto& group) {
    return access.may(on_group<Request>, AclResource::group, group.group_id);
  });
  std::vector<std::vector<Request::DescribeShareGroupOffsetsRequestTopic>> denied;  // by group
  for (auto& group : request.groups) {
    denied.emplace_back();
    if (group.topics) denied.back() = denied_topics<Request>(access, *group.topics);
  }
  return {.amend = [access, denied_groups, denied](Request::Response& response) {
    for (std::size_t i = 0; i < response.groups.size(); ++i) {
      auto& topics = response.groups[i].topics;
      std::erase_if(topics, [&](const auto& topic) {
        return !access.might(on_topic<Request>, AclResource::topic, topic.topic_name);
      });
      for (const auto& topic : denied[i]) {
        topics.push_back({.topic_name = topic.topic_name});
        for (const std::int32_t index : topic.partitions) {
          topics.back().partitions.push_back({.partition_index = index,
                                              .start_offset = -1,
                                              .error_code = topic_denied,
                                              .error_message = denial_text(topic_denied)});
        }
      }
    }
    for (const auto& group : denied_groups) {
      response.groups.push_back({.group_id = group.group_id, .error_code = no_group_access});
    }
  }};
}

PermitFor<AlterShareGroupOffsetsRequest> authorize(const Access& access,
                                                   AlterShareGroupOffsetsRequest& request,
                                                   std::int16_t) {
  using Request = AlterShareGroupOffsetsRequest;
  if (!access.may(on_group<Request>, AclResource::group, request.group_id)) {
    return refuse_whole<Request>(no_group_access);
  }
  return {.amend = [denied = denied_topics<Request>(access, request.topics)](
                       Request::Response& response) {
    for (const auto& topic : denied) {
      response.responses.push_back({.topic_name = topic.topic_name});
      for (const auto& one : topic.partitions) {
        response.responses.back().partitions.push_back(
            {.partition_index = one.partition_index,
             .error_code = topic_denied,
             .error_message = denial_text(topic_denied)});
      }
    }
  }};
}

PermitFor<DeleteShareGroupOffsetsRequest> authorize(const Access& access,
                                                    DeleteShareGroupOffsetsRequest& request,
                                                    std::int16_t) {
  using Request = DeleteShareGroupOffsetsRequest;
  if (!access.may(on_group<Request>, AclResource::group, request.group_id)) {
    return refuse_whole<Request>(no_group_access);
  }
  return {.amend = [denied = denied_topics<Request>(access, request.topics)](
                       Request::Response& response) {
    for (const auto& topic : denied) {
      response.responses.push_back({.topic_name = topic.topic_name,
                                    .error_code = topic_denied,
                                    .error_message = denial_text(topic_denied)});
    }
  }};
}

}  // namespace cairn::broker
