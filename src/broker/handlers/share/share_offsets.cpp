// SPDX-License-Identifier: Apache-2.0
// DescribeShareGroupOffsets (key 90), versions 0-1, AlterShareGroupOffsets (91) and
// DeleteShareGroupOffsets (92). 90 version 1: the lag (KIP-1226). Clients send them to the group
// coordinator, which queries the share coordinators.
#include <cairn/coordinator/group_coordinator.hpp>

#include "handlers/error_fields.hpp"
#include "handlers/serve_concurrently.hpp"
#include "leader_calls.hpp"
#include "share.hpp"

namespace cairn::broker {
namespace {

using ShareOffsets = protocol::DescribeShareGroupOffsetsResponse;
using GroupOffsets = ShareOffsets::DescribeShareGroupOffsetsResponseGroup;
using TopicOffsets = ShareOffsets::DescribeShareGroupOffsetsResponseTopic;
using PartitionOffset = ShareOffsets::DescribeShareGroupOffsetsResponsePartition;
using RequestedOffsets =
    protocol::DescribeShareGroupOffsetsRequest::DescribeShareGroupOffsetsRequestGroup;
using group::GroupMachine, group::ShareStateWork, machine::Now, machine::RequestId;
using GroupInput = coordinator::GroupCoordinator::Input;

const Error no_such_partition{ErrorCode::unknown_topic_or_partition,
                              "The topic or partition does not exist."};

Result<> check_share_request(const Broker& broker, const std::string& group) {
  TRY(check_share_groups(broker));
  if (group.empty()) return fail(ErrorCode::invalid_group_id, "The group ID is empty.");
  return {};
}

runtime::Task<Result<Offset>> end_offset_of(Broker& broker, TopicPartition partition,
                                            Instant deadline) {
  constexpr std::int64_t latest = -1;
  protocol::ListOffsetsRequest request{.replica_id = -1};
  request.topics.push_back({.name = partition.topic});
  request.topics.back().partitions.push_back(
      {.partition_index = partition.partition.value(), .timestamp = latest});
  CO_TRY(const auto response,
         co_await call_leader(broker, partition, std::move(request), deadline));
  for (const auto& topic : response.topics) {
    for (const auto& result : topic.partitions) {
      if (result.error_code == ErrorCode::none) co_return Offset(result.offset);
      co_return fail(result.error_code, "The partition's leader did not report its end offset.");
    }
  }
  co_return fail(ErrorCode::network_exception, "The partition's leader sent no result.");
}

runtime::Task<> describe_share_offset(Broker& broker, const std::string& group,
                                      const TopicOffsets& topic, PartitionOffset& row,
                                      Instant deadline) {
  share::StateRequest request{share::StateOperation::summarize,
                              {group, topic.topic_id, row.partition_index}};
  const auto state = co_await broker.shares->call(std::move(request), deadline);
  if (!state) {
    // As in Kafka, a partition that does not exist has no offset rather than an error.
    if (state.error().code == ErrorCode::coordinator_not_available) set_error(row, state.error());
    co_return;
  }
  row.start_offset = state->start.value();
  row.leader_epoch = state->leader_epoch.value();
  if (state->start == no_offset || state->complete_count < 0) co_return;
  const TopicPartition partition{topic.topic_name, PartitionIndex(row.partition_index)};
  const auto end = co_await end_offset_of(broker, partition, deadline);
  if (!end) co_return set_error(row, end.error());
  row.lag = std::max<std::int64_t>(*end - state->start - state->complete_count, 0);
}

/// Adds a row without an offset for each partition to describe.
runtime::Task<Result<>> list_share_partitions(Broker& broker, const RequestedOffsets& request,
                                              std::vector<TopicOffsets>& topics) {
  CO_TRY(check_share_request(broker, request.group_id));
  const auto add = [&topics](const std::string& name, TopicId id, const auto& partitions) {
    topics.push_back({.topic_name = name, .topic_id = id});
    for (const std::int32_t index : partitions) {
      topics.back().partitions.push_back({.partition_index = index, .start_offset = -1});
    }
  };
  if (request.topics) {
    for (const auto& named : *request.topics) {
      const metadata::Topic* topic = broker.image()->topic(named.topic_name);
      add(named.topic_name, topic ? topic->id : TopicId(), named.partitions);
    }
    co_return Result<>{};
  }
  GroupInput input = [group = request.group_id](GroupMachine& machine, RequestId id, Now, Random&) {
    return machine.share().list_state(id, machine.find(group));
  };
  CO_TRY(const auto listed,
         co_await broker.groups.decide<ShareStateWork>(request.group_id, std::move(input)));
  std::map<TopicId, std::vector<std::int32_t>> by_topic;
  for (const auto& [partition, unused] : listed.offsets)
    by_topic[partition.topic].push_back(partition.index);
  for (const auto& [id, partitions] : by_topic) {
    if (const metadata::Topic* topic = broker.image()->topic(id)) add(topic->name, id, partitions);
  }
  co_return Result<>{};
}

runtime::Task<GroupOffsets> describe_share_offsets(Broker& broker, const RequestedOffsets& request,
                                                   Instant deadline) {
  GroupOffsets described{.group_id = request.group_id};
  const auto listed = co_await list_share_partitions(broker, request, described.topics);
  if (!listed) set_error(described, listed.error());
  std::vector<std::pair<const TopicOffsets*, PartitionOffset*>> rows;
  for (TopicOffsets& topic : described.topics) {
    if (topic.topic_id.is_zero()) continue;
    for (PartitionOffset& row : topic.partitions) rows.emplace_back(&topic, &row);
  }
  const auto describe = [&](const auto& row) {
    return describe_share_offset(broker, request.group_id, *row.first, *row.second, deadline);
  };
  co_await serve_concurrently(broker, rows, describe);
  co_return described;
}

}  // namespace

runtime::Task<ShareOffsets> handle(Broker& broker, const RequestContext& context,
                                   protocol::DescribeShareGroupOffsetsRequest request) {
  const Instant began = broker.now();
  ShareOffsets response;
  for (const RequestedOffsets& group : request.groups) {
    auto described =
        co_await describe_share_offsets(broker, group, began + std::chrono::seconds(10));
    response.groups.push_back(std::move(described));
  }
  context.note_wait(broker.now() - began);
  co_return response;
}

runtime::Task<protocol::AlterShareGroupOffsetsResponse> handle(
    Broker& broker, const RequestContext&, protocol::AlterShareGroupOffsetsRequest request) {
  using Response = protocol::AlterShareGroupOffsetsResponse;
  const std::string& group = request.group_id;
  if (const auto valid = check_share_request(broker, group); !valid) {
    co_return failure<Response>(valid.error());
  }
  Response response;
  ShareStateWork::Offsets offsets;
  for (const auto& named : request.topics) {
    const metadata::Topic* topic = broker.image()->topic(named.topic_name);
    response.responses.push_back(
        {.topic_name = named.topic_name, .topic_id = topic ? topic->id : TopicId()});
    for (const auto& one : named.partitions) {
      auto& row = response.responses.back().partitions.emplace_back();
      row.partition_index = one.partition_index;
      if (topic == nullptr || topic->partition(PartitionIndex(one.partition_index)) == nullptr) {
        set_error(row, no_such_partition);
      } else if (Offset(one.start_offset) < no_offset) {
        set_error(row, {ErrorCode::invalid_request, "The start offset is below -1."});
      } else {
        offsets[{topic->id, one.partition_index}] = Offset(one.start_offset);
      }
    }
  }
  GroupInput input = [group, offsets = std::move(offsets)](GroupMachine& machine, RequestId id,
                                                           Now now, Random&) {
    return machine.share().alter_offsets(id, group, offsets, machine.find(group), now);
  };
  auto work = co_await broker.groups.decide<ShareStateWork>(group, std::move(input));
  if (!work) co_return failure<Response>(work.error());
  const auto failures = co_await perform_share_work(broker, *std::move(work));
  if (!failures) co_return failure<Response>(failures.error());
  // The group records a topic's partitions only together, so one failure counts for all of them.
  for (auto& topic : response.responses) {
    const auto failed = failures->lower_bound({topic.topic_id, 0});
    if (failed == failures->end() || failed->first.topic != topic.topic_id) continue;
    for (auto& row : topic.partitions) {
      if (row.error_code == ErrorCode::none) set_error(row, failed->second);
    }
  }
  co_return response;
}

runtime::Task<protocol::DeleteShareGroupOffsetsResponse> handle(
    Broker& broker, const RequestContext&, protocol::DeleteShareGroupOffsetsRequest request) {
  using Response = protocol::DeleteShareGroupOffsetsResponse;
  const std::string& group = request.group_id;
  if (const auto valid = check_share_request(broker, group); !valid) {
    co_return failure<Response>(valid.error());
  }
  Response response;
  if (request.topics.empty()) co_return response;
  std::vector<TopicId> topics;
  for (const auto& named : request.topics) {
    const metadata::Topic* topic = broker.image()->topic(named.topic_name);
    topics.push_back(topic ? topic->id : TopicId());
    response.responses.push_back({.topic_name = named.topic_name});
  }
  GroupInput input = [group, topics](GroupMachine& machine, RequestId id, Now now, Random&) {
    return machine.share().delete_offsets(id, group, topics, machine.find(group), now);
  };
  const auto work = co_await broker.groups.decide<ShareStateWork>(group, std::move(input));
  if (!work) co_return failure<Response>(work.error());
  const auto failures = co_await perform_share_work(broker, *work);
  if (!failures) co_return failure<Response>(failures.error());
  for (std::size_t i = 0; i < topics.size(); ++i) {
    auto& row = response.responses[i];
    const auto failed = failures->lower_bound({topics[i], 0});
    if (topics[i].is_zero()) {
      set_error(row, no_such_partition);
    } else if (!work->offsets.contains({topics[i], 0})) {
      set_error(row,
                {ErrorCode::unknown_topic_or_partition, "The group has no offsets for the topic."});
    } else {
      row.topic_id = topics[i];
      if (failed != failures->end() && failed->first.topic == topics[i])
        set_error(row, failed->second);
    }
  }
  co_return response;
}

}  // namespace cairn::broker
