// SPDX-License-Identifier: Apache-2.0
#include "group_types.hpp"

#include <cairn/client/group_descriptions.hpp>
#include <cairn/protocol/messages/consumer_group_describe.hpp>
#include <cairn/protocol/messages/share_group_describe.hpp>
#include <cairn/protocol/messages/streams_group_describe.hpp>

namespace cairn::client {
namespace {

using DescribedStreams = protocol::StreamsGroupDescribeResponse;

/// For a consumer group or a share group.
Partitions partitions_in(const auto& assignment, const auto&) {
  Partitions partitions;
  for (const auto& topic : assignment.topic_partitions) {
    for (const std::int32_t partition : topic.partitions) {
      partitions.push_back({topic.topic_name, PartitionIndex(partition)});
    }
  }
  return partitions;
}

/// The partitions that the active tasks read.
Partitions partitions_in(const DescribedStreams::Assignment& assignment,
                         const DescribedStreams::DescribedGroup& group) {
  Partitions partitions;
  if (!group.topology || !group.topology->subtopologies) return partitions;
  const auto& parts = *group.topology->subtopologies;
  for (const auto& tasks : assignment.active_tasks) {
    const auto part = std::ranges::find(parts, tasks.subtopology_id,
                                        &DescribedStreams::Subtopology::subtopology_id);
    if (part == parts.end()) continue;
    for (const std::int32_t index : tasks.partitions) {
      for (const auto& topic : part->source_topics)
        partitions.push_back({topic, PartitionIndex(index)});
      for (const auto& topic : part->repartition_source_topics) {
        partitions.push_back({topic.name, PartitionIndex(index)});
      }
    }
  }
  return partitions;
}

GroupDescription description_of_type(const auto& group, const char* type) {
  GroupDescription out;
  out.id = group.group_id;
  out.error = group.error_code;
  out.message = group.error_message.value_or(meaning_of(group.error_code));
  out.state = group.group_state;
  out.protocol_type = type;
  out.assignor = std::optional<std::string>(group.assignor_name).value_or("");
  out.epoch = group.group_epoch;
  out.assignment_epoch = group.assignment_epoch;
  for (const auto& member : group.members) {
    GroupMember& described = out.members.emplace_back();
    described.member_id = member.member_id;
    described.client_id = member.client_id;
    described.host = member.client_host;
    described.epoch = member.member_epoch;
    described.partitions = partitions_in(member.assignment, group);
    if constexpr (requires { member.target_assignment; }) {
      described.instance_id = member.instance_id;
      described.target = partitions_in(member.target_assignment, group);
    } else {
      described.target = described.partitions;
    }
  }
  std::ranges::sort(out.members, {}, &GroupMember::member_id);
  return out;
}

template <class Request>
runtime::Task<std::optional<GroupDescription>> describe_as(AdminState& admin, std::string id,
                                                           const char* type) {
  Request request;
  request.group_ids.push_back(id);
  const auto error_in = [](const auto& response) {
    return response.groups.empty() ? ErrorCode::group_id_not_found
                                   : response.groups.front().error_code;
  };
  const auto found = co_await admin.ask_coordinator(id, std::move(request), error_in);
  if (!found || error_in(*found) == ErrorCode::group_id_not_found ||
      error_in(*found) == ErrorCode::unsupported_version) {
    co_return std::nullopt;
  }
  co_return description_of_type(found->groups.front(), type);
}

template <class Request>
runtime::Task<Result<std::vector<GroupDescription>>> describe_batch(Cluster& cluster,
                                                                    BrokerId coordinator,
                                                                    std::vector<std::string> ids,
                                                                    const char* type,
                                                                    Instant deadline) {
  constexpr bool is_classic = std::same_as<Request, protocol::DescribeGroupsRequest>;
  Request request;
  if constexpr (is_classic) {
    request.groups = std::move(ids);
  } else {
    request.group_ids = std::move(ids);
  }
  CO_TRY(const auto response,
         co_await cluster.call(coordinator, Channel::control, std::move(request), deadline));
  std::vector<GroupDescription> out;
  for (const auto& group : response.groups) {
    if constexpr (is_classic) {
      out.push_back(classic_description(group));
    } else {
      out.push_back(description_of_type(group, type));
    }
    out.back().coordinator = coordinator;
  }
  co_return out;
}

}  // namespace

GroupDescription classic_description(
    const protocol::DescribeGroupsResponse::DescribedGroup& group) {
  GroupDescription out;
  out.id = group.group_id;
  out.error = group.error_code;
  out.message = group.error_message.value_or(meaning_of(group.error_code));
  out.state = group.group_state;
  out.protocol_type = group.protocol_type;
  out.assignor = group.protocol_data;
  for (const auto& member : group.members) {
    GroupMember described{.member_id = member.member_id,
                          .instance_id = member.group_instance_id,
                          .client_id = member.client_id,
                          .host = member.client_host,
                          .partitions = {}};
    if (group.protocol_type == group::consumer_protocol_type && !member.member_assignment.empty()) {
      if (auto assignment = group::decode_assignment(member.member_assignment)) {
        described.partitions = std::move(assignment->partitions);
      }
    }
    out.members.push_back(std::move(described));
  }
  std::ranges::sort(out.members, {}, &GroupMember::member_id);
  return out;
}

runtime::Task<Result<std::vector<GroupDescription>>> describe_groups_at(
    Cluster& cluster, BrokerId coordinator, std::string_view type, std::vector<std::string> groups,
    Instant deadline) {
  using namespace protocol;
  if (type == "consumer")
    return describe_batch<ConsumerGroupDescribeRequest>(cluster, coordinator, std::move(groups),
                                                        "consumer", deadline);
  if (type == "share")
    return describe_batch<ShareGroupDescribeRequest>(cluster, coordinator, std::move(groups),
                                                     "share", deadline);
  if (type == "streams")
    return describe_batch<StreamsGroupDescribeRequest>(cluster, coordinator, std::move(groups),
                                                       "streams", deadline);
  return describe_batch<DescribeGroupsRequest>(cluster, coordinator, std::move(groups), "",
                                               deadline);
}

runtime::Task<std::optional<GroupDescription>> describe_newer_type(AdminState& admin,
                                                                   std::string group) {
  using namespace protocol;
  auto found = co_await describe_as<ConsumerGroupDescribeRequest>(admin, group, "consumer");
  if (!found) found = co_await describe_as<ShareGroupDescribeRequest>(admin, group, "share");
  if (!found) found = co_await describe_as<StreamsGroupDescribeRequest>(admin, group, "streams");
  co_return found;
}

}  // namespace cairn::client
