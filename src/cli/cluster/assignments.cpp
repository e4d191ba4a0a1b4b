// SPDX-License-Identifier: Apache-2.0
#include "assignments.hpp"

#include <algorithm>

#include <cairn/balance/plan.hpp>

namespace cairn::cli {

Plan replicas_of(const std::vector<client::TopicMetadata>& topics) {
  Plan replicas;
  for (const auto& topic : topics) {
    for (const auto& partition : topic.partitions) {
      replicas.emplace(TopicPartition{topic.name, partition.index}, partition.replicas);
    }
  }
  return replicas;
}

Plan without_adding(Plan replicas, const Reassignments& in_progress) {
  for (const auto& [id, move] : in_progress) {
    const auto found = replicas.find(id);
    if (found == replicas.end()) continue;
    for (const BrokerId adding : move.adding) std::erase(found->second, adding);
  }
  return replicas;
}

std::vector<std::string> topics_of(const Plan& plan) {
  std::vector<std::string> topics;
  for (const auto& [id, replicas] : plan) {
    if (topics.empty() || topics.back() != id.topic) topics.push_back(id.topic);
  }
  return topics;
}

std::expected<Plan, TooFewBrokers> plan_spread(const Plan& current,
                                               std::vector<SpreadTarget> targets,
                                               std::optional<std::size_t> replication_factor) {
  const bool has_racks =
      std::ranges::all_of(targets, [](const SpreadTarget& one) { return one.rack.has_value(); });
  std::map<BrokerId, balance::Broker> brokers;
  for (SpreadTarget& target : targets) {
    brokers[target.id] = {.id = target.id,
                          .rack = has_racks ? std::move(target.rack).value_or("") : ""};
  }
  balance::Cluster cluster;
  for (const auto& [id, replicas] : current) {
    const std::size_t factor = replication_factor.value_or(replicas.size());
    if (factor > targets.size()) return std::unexpected(TooFewBrokers{id.topic, factor});
    if (cluster.topics.empty() || cluster.topics.back().name != id.topic)
      cluster.topics.push_back({.name = id.topic});
    balance::Partition& partition = cluster.topics.back().partitions.emplace_back();
    partition.index = id.partition;
    for (const BrokerId broker : replicas) {
      partition.replicas.push_back({.broker = broker});
      // As lost, its rack need not be kept.
      brokers.try_emplace(
          broker,
          balance::Broker{.id = broker, .state = balance::BrokerState::lost, .is_drained = true});
    }
  }
  for (auto& [id, broker] : brokers) cluster.brokers.push_back(std::move(broker));
  balance::Plan planned = balance::plan(
      cluster, {.receivers = {.all = true}, .replication_factor = replication_factor});
  Plan plan = current;
  for (balance::Move& move : planned.moves) plan[move.partition] = std::move(move.to);
  return plan;
}

runtime::Task<Result<client::PartitionAnswers>> start_reassignments(client::Admin& admin,
                                                                    const Plan& plan) {
  return admin.alter_reassignments(client::Placements(plan.begin(), plan.end()));
}

runtime::Task<Result<client::PartitionAnswers>> cancel_reassignments(client::Admin& admin,
                                                                     const Plan& plan) {
  client::Placements placements;
  for (const auto& [id, replicas] : plan) placements.emplace(id, std::nullopt);
  return admin.alter_reassignments(std::move(placements));
}

}  // namespace cairn::cli
