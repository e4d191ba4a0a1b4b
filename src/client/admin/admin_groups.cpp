// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/protocol/messages/delete_groups.hpp>
#include <cairn/protocol/messages/describe_groups.hpp>
#include <cairn/protocol/messages/list_groups.hpp>
#include <cairn/protocol/messages/offset_delete.hpp>

#include "admin_state.hpp"
#include "consumer/group_offsets.hpp"
#include "group_types.hpp"

namespace cairn::client {

namespace {

// Long enough for a healthy broker to respond, and for a failed broker's groups to move.
constexpr Duration first_listing_timeout = seconds(2);

runtime::Task<Result<std::vector<GroupListing>>> list_on_all_brokers(Cluster& cluster,
                                                                     Duration attempt_timeout) {
  CO_TRY(co_await cluster.refresh(cluster.now() + attempt_timeout));
  std::vector<BrokerId> brokers;
  for (const auto& [id, node] : cluster.metadata().brokers()) brokers.push_back(id);
  std::vector<GroupListing> out;
  for (const BrokerId broker : brokers) {
    CO_TRY(auto response,
           co_await cluster.call(broker, Channel::control, protocol::ListGroupsRequest{},
                                 cluster.now() + attempt_timeout));
    if (response.error_code != ErrorCode::none) {
      co_return std::unexpected(error_of(response.error_code));
    }
    for (const auto& group : response.groups) {
      out.push_back({.id = group.group_id,
                     .protocol_type = group.protocol_type,
                     .state = group.group_state,
                     .type = group.group_type,
                     .coordinator = broker});
    }
  }
  std::ranges::sort(out, {}, &GroupListing::id);
  co_return out;
}

}  // namespace

/// If one broker fails, queries all brokers again: its groups may have moved to a broker that has
/// already responded.
runtime::Task<Result<std::vector<GroupListing>>> Admin::list_groups() {
  auto& cluster = state_->cluster;
  const Instant deadline = cluster.api_deadline();
  Backoff backoff(cluster.options());
  for (Duration attempt_timeout = first_listing_timeout;; attempt_timeout *= 2) {
    auto listed =
        co_await list_on_all_brokers(cluster, std::min(attempt_timeout, deadline - cluster.now()));
    if (listed || !passes(listed.error().code)) co_return listed;
    if (!co_await cluster.pause(backoff, deadline)) co_return listed;
  }
}

runtime::Task<Result<std::vector<GroupDescription>>> Admin::describe_groups(
    std::vector<std::string> groups) {
  std::vector<GroupDescription> out;
  for (const auto& id : groups) {
    CO_TRY(const BrokerId coordinator,
           co_await state_->cluster.find_coordinator(CoordinatorKind::group, id,
                                                     state_->cluster.api_deadline()));
    protocol::DescribeGroupsRequest request;
    request.groups.push_back(id);
    const auto error_in = [](const auto& response) {
      return response.groups.empty() ? ErrorCode::none : response.groups.front().error_code;
    };
    CO_TRY(auto response, co_await state_->ask_coordinator(id, std::move(request), error_in));
    for (const auto& group : response.groups) out.push_back(classic_description(group));
    if (error_in(response) == ErrorCode::group_id_not_found) {
      auto found = co_await describe_newer_type(*state_, id);
      if (found) out.back() = *std::move(found);
    }
    if (!response.groups.empty()) out.back().coordinator = coordinator;
  }
  co_return out;
}

runtime::Task<Result<std::vector<Answered>>> Admin::delete_groups(std::vector<std::string> groups) {
  std::vector<Answered> out;
  for (const auto& id : groups) {
    protocol::DeleteGroupsRequest request;
    request.groups_names.push_back(id);
    const auto error_in = [](const protocol::DeleteGroupsResponse& response) {
      return response.results.empty() ? ErrorCode::none : response.results.front().error_code;
    };
    CO_TRY(auto response, co_await state_->ask_coordinator(id, std::move(request), error_in));
    for (const auto& result : response.results) {
      out.push_back(AdminState::answered(result.group_id, result.error_code, std::nullopt));
    }
  }
  co_return out;
}

runtime::Task<Result<CommittedOffsets>> Admin::group_offsets(std::string group) {
  CoordinatorLink link(state_->cluster, std::move(group));
  co_return co_await fetch_offsets(link, std::nullopt, state_->cluster.api_deadline());
}

runtime::Task<Result<std::map<TopicPartition, ErrorCode>>> Admin::alter_group_offsets(
    std::string group, CommittedOffsets offsets) {
  CoordinatorLink link(state_->cluster, group);
  GroupMetadata without_member;
  without_member.group_id = std::move(group);
  co_return co_await commit_offsets(link, std::move(without_member), std::move(offsets),
                                    state_->cluster.api_deadline());
}

runtime::Task<Result<std::map<TopicPartition, ErrorCode>>> Admin::delete_group_offsets(
    std::string group, Partitions partitions) {
  protocol::OffsetDeleteRequest request;
  request.group_id = group;
  std::ranges::sort(partitions);
  for (const auto& partition : partitions) {
    if (request.topics.empty() || request.topics.back().name != partition.topic) {
      request.topics.emplace_back().name = partition.topic;
    }
    request.topics.back().partitions.emplace_back().partition_index = partition.partition.value();
  }
  const auto error_in = [](const auto& response) { return response.error_code; };
  CO_TRY(const auto response,
         co_await state_->ask_coordinator(std::move(group), std::move(request), error_in));
  if (response.error_code != ErrorCode::none) {
    co_return std::unexpected(error_of(response.error_code));
  }
  std::map<TopicPartition, ErrorCode> out;
  for (const auto& topic : response.topics) {
    for (const auto& result : topic.partitions) {
      out[{topic.name, PartitionIndex(result.partition_index)}] = result.error_code;
    }
  }
  co_return out;
}

}  // namespace cairn::client
