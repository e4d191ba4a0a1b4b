// SPDX-License-Identifier: Apache-2.0
// Admin: brokers, moves of replicas, elections. The quorum is in admin_quorum.cpp.
#include <algorithm>

#include <cairn/protocol/messages/alter_partition_reassignments.hpp>
#include <cairn/protocol/messages/describe_cluster.hpp>
#include <cairn/protocol/messages/elect_leaders.hpp>
#include <cairn/protocol/messages/list_partition_reassignments.hpp>
#include <cairn/protocol/messages/unregister_broker.hpp>

#include "admin_state.hpp"

namespace cairn::client {

namespace {

/// The request's entry for a topic; partitions come in order of topics.
template <class Topic>
Topic& topic_of(std::vector<Topic>& topics, std::string Topic::* name, const std::string& wanted) {
  if (topics.empty() || topics.back().*name != wanted) topics.emplace_back().*name = wanted;
  return topics.back();
}

}  // namespace

runtime::Task<Result<ClusterDescription>> Admin::describe_cluster() {
  constexpr std::int16_t first_with_fenced = 2;
  auto& cluster = state_->cluster;
  const Instant deadline = cluster.api_deadline();
  CO_TRY(auto peer, co_await cluster.any_peer(deadline));
  protocol::DescribeClusterRequest request;
  const auto version = peer->common_version(protocol::DescribeClusterRequest::api_key,
                                            protocol::DescribeClusterRequest::versions);
  ClusterDescription out;
  if (!version) {  // before Kafka 2.8 there is no such request, and nobody is fenced
    CO_TRY(co_await cluster.refresh(deadline));
    out.cluster_id = cluster.metadata().cluster_id();
    out.controller = cluster.metadata().controller();
    for (const auto& [id, node] : cluster.metadata().brokers()) out.brokers.push_back(node);
    co_return out;
  }
  request.include_fenced_brokers = *version >= first_with_fenced;
  CO_TRY(auto response, co_await peer->call_by(std::move(request), *version, deadline));
  if (response.error_code != ErrorCode::none)
    co_return std::unexpected(error_of(response.error_code));
  out.cluster_id = response.cluster_id;
  out.controller = BrokerId(response.controller_id);
  for (const auto& broker : response.brokers) {
    const runtime::Endpoint endpoint{broker.host, static_cast<std::uint16_t>(broker.port)};
    (broker.is_fenced ? out.fenced : out.brokers)
        .push_back({BrokerId(broker.broker_id), endpoint, broker.rack});
  }
  std::ranges::sort(out.brokers, {}, &BrokerNode::id);
  std::ranges::sort(out.fenced, {}, &BrokerNode::id);
  co_return out;
}

runtime::Task<Result<Answered>> Admin::unregister_broker(BrokerId id) {
  protocol::UnregisterBrokerRequest request;
  request.broker_id = id.value();
  CO_TRY(const auto response, co_await state_->ask_controller(std::move(request)));
  co_return AdminState::answered(fmt::format("{}", id), response.error_code,
                                 response.error_message);
}

runtime::Task<Result<PartitionAnswers>> Admin::alter_reassignments(Placements placements) {
  using Request = protocol::AlterPartitionReassignmentsRequest;
  Request request;
  request.timeout_ms = state_->timeout_ms();
  for (const auto& [partition, replicas] : placements) {
    auto& topic = topic_of(request.topics, &Request::ReassignableTopic::name, partition.topic);
    auto& asked = topic.partitions.emplace_back();
    asked.partition_index = partition.partition.value();
    if (!replicas) continue;
    asked.replicas.emplace();
    for (const auto replica : *replicas) asked.replicas->push_back(replica.value());
  }
  CO_TRY(const auto response, co_await state_->ask_controller(std::move(request)));
  if (response.error_code != ErrorCode::none) {
    co_return std::unexpected(error_of(response.error_code));
  }
  PartitionAnswers out;
  for (const auto& topic : response.responses) {
    for (const auto& answer : topic.partitions) {
      out.insert(AdminState::answered(topic.name, answer.partition_index, answer.error_code,
                                      answer.error_message));
    }
  }
  co_return out;
}

runtime::Task<Result<std::map<TopicPartition, Reassignment>>> Admin::list_reassignments() {
  protocol::ListPartitionReassignmentsRequest request;
  request.timeout_ms = state_->timeout_ms();
  request.topics = std::nullopt;
  CO_TRY(const auto response, co_await state_->ask_controller(std::move(request)));
  if (response.error_code != ErrorCode::none) {
    co_return std::unexpected(error_of(response.error_code));
  }
  std::map<TopicPartition, Reassignment> out;
  for (const auto& topic : response.topics) {
    for (const auto& move : topic.partitions) {
      out.emplace(TopicPartition{topic.name, PartitionIndex(move.partition_index)},
                  Reassignment{.replicas = broker_ids(move.replicas),
                               .adding = broker_ids(move.adding_replicas),
                               .removing = broker_ids(move.removing_replicas)});
    }
  }
  co_return out;
}

runtime::Task<Result<PartitionAnswers>> Admin::elect_leaders(Election election,
                                                             std::optional<Partitions> partitions) {
  using Request = protocol::ElectLeadersRequest;
  Request request;
  request.timeout_ms = state_->timeout_ms();
  request.election_type = static_cast<std::int8_t>(election);
  request.topic_partitions = std::nullopt;
  if (partitions) {
    std::ranges::sort(*partitions);
    auto& topics = request.topic_partitions.emplace();
    for (const auto& partition : *partitions) {
      topic_of(topics, &Request::TopicPartitions::topic, partition.topic)
          .partitions.push_back(partition.partition.value());
    }
  }
  CO_TRY(const auto response, co_await state_->ask_controller(std::move(request)));
  if (response.error_code != ErrorCode::none) {
    co_return std::unexpected(error_of(response.error_code));
  }
  PartitionAnswers out;
  for (const auto& topic : response.replica_election_results) {
    for (const auto& answer : topic.partition_result) {
      out.insert(AdminState::answered(topic.topic, answer.partition_id, answer.error_code,
                                      answer.error_message));
    }
  }
  co_return out;
}

}  // namespace cairn::client
