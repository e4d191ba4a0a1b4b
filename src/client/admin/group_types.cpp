// SPDX-License-Identifier: Apache-2.0
#include "group_types.hpp"

#include <cairn/protocol/messages/consumer_group_describe.hpp>
#include <cairn/protocol/messages/share_group_describe.hpp>
#include <cairn/protocol/messages/streams_group_describe.hpp>

namespace cairn::client {
namespace {

using DescribedStreams = protocol::StreamsGroupDescribeResponse;

/// Of a consumer group or a share group.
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
  const auto& group = found->groups.front();
  GroupDescription described = description_of_type(group, type);
  described.error = group.error_code;
  described.message = group.error_message.value_or(meaning_of(group.error_code));
  co_return described;
}

}  // namespace

runtime::Task<std::optional<GroupDescription>> describe_newer_type(AdminState& admin,
                                                                   std::string group) {
  using namespace protocol;
  auto found = co_await describe_as<ConsumerGroupDescribeRequest>(admin, group, "consumer");
  if (!found) found = co_await describe_as<ShareGroupDescribeRequest>(admin, group, "share");
  if (!found) found = co_await describe_as<StreamsGroupDescribeRequest>(admin, group, "streams");
  co_return found;
}

}  // namespace cairn::client
