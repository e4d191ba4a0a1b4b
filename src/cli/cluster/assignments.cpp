// SPDX-License-Identifier: Apache-2.0
#include "assignments.hpp"

#include <algorithm>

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
  Spread spread(std::move(targets));
  Plan plan;
  for (auto first = current.begin(); first != current.end();) {
    const std::string& topic = first->first.topic;
    std::vector<Replicas> partitions;
    for (auto at = first; at != current.end() && at->first.topic == topic; ++at) {
      partitions.push_back(at->second);
    }
    auto placed = spread.place(partitions, replication_factor);
    if (!placed) {
      const std::size_t most = std::ranges::max(partitions, {}, &Replicas::size).size();
      return std::unexpected(TooFewBrokers{topic, replication_factor.value_or(most)});
    }
    for (Replicas& replicas : *placed) plan.emplace((first++)->first, std::move(replicas));
  }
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
