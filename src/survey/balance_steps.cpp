// SPDX-License-Identifier: Apache-2.0
// The facts about the placement of replicas.
#include <algorithm>

#include <cairn/balance/cluster_builder.hpp>
#include <cairn/survey/surveyor.hpp>

#include "inquiry.hpp"

namespace cairn::survey {
namespace {

balance::Topic topic_to_balance(const client::TopicMetadata& topic, const Reassignments& moves,
                                const std::set<BrokerId>& live) {
  balance::Topic result{.name = topic.name, .id = topic.id};
  for (const client::PartitionMetadata& partition : topic.partitions) {
    balance::Partition one{.index = partition.index, .has_leader = partition.leader != no_broker};
    std::vector<BrokerId> replicas = partition.replicas;
    if (const auto move = moves.find({topic.name, partition.index}); move != moves.end()) {
      one.hold = balance::Hold::moving;
      replicas = move->second.replicas;
      for (const BrokerId id : move->second.removing) std::erase(replicas, id);
    }
    for (const BrokerId id : replicas) {
      one.replicas.push_back(
          {.broker = id,
           .is_in_sync = std::ranges::count(partition.isr, id) > 0,
           .is_offline = live.contains(id) && std::ranges::count(partition.offline, id) > 0});
    }
    result.partitions.push_back(std::move(one));
  }
  return result;
}

void mark_corrupt_sources(const diagnosis::Facts& facts, balance::Cluster& cluster) {
  for (const auto& [id, broker] : facts.brokers) {
    for (const status::DamagedReplica& replica : broker.report.damaged_replicas) {
      const client::PartitionMetadata* state = facts.partition(replica.partition);
      if (replica.first_corrupt == no_offset || state == nullptr) continue;
      if (state->isr != std::vector{id}) continue;
      auto& partitions =
          std::ranges::find(cluster.topics, replica.partition.topic, &balance::Topic::name)
              ->partitions;
      std::ranges::find(partitions, state->index, &balance::Partition::index)->corrupt_source = id;
    }
  }
}

/// What the controller's round waits for, and no response of Kafka's shows.
void mark_waits_of_round(const diagnosis::Facts& facts, const balance::Status& status,
                         balance::Cluster& cluster) {
  if (status.mode != balance::Mode::on || !status.state.has_round()) return;
  for (balance::Broker& broker : cluster.brokers) {
    if (broker.state != balance::BrokerState::live) continue;
    broker.awaits_report = status.state.unreported.contains(broker.id);
    if (broker.awaits_report) broker.accepts = false;
    const auto settling = status.state.settling.find(broker.id);
    if (settling != status.state.settling.end()) {
      broker.state = balance::BrokerState::starting;
      if (settling->second > status.settings.settle) broker.extended_settle = settling->second;
    }
    for (balance::Directory& directory : broker.directories) {
      const status::Directory* const health = facts.broker(broker.id)->health_of(directory.path);
      if (health != nullptr && health->state != log::DiskState::healthy) directory.set_unhealthy();
    }
  }
}

}  // namespace

void finish_balance(Inquiry& inquiry) {
  const diagnosis::ClusterStatus& status = inquiry.facts.status;
  if (inquiry.log_dirs.empty() || status.is_as_last_known()) return;
  balance::Cluster cluster;
  std::set<BrokerId> live;
  for (const auto* brokers : {&status.cluster.brokers, &status.cluster.fenced}) {
    for (const client::BrokerNode& broker : *brokers) {
      // Without its directories, the planner knows neither its room nor its cordon.
      const bool responds = inquiry.log_dirs.contains(broker.id);
      if (responds) live.insert(broker.id);
      cluster.brokers.push_back(
          {.id = broker.id,
           .rack = broker.rack.value_or(""),
           .state = responds ? balance::BrokerState::live : balance::BrokerState::down,
           .accepts = responds});
    }
  }
  for (const client::TopicMetadata& topic : status.topics) {
    cluster.topics.push_back(topic_to_balance(topic, status.moves, live));
    if (!inquiry.balancer.contains(balance::tiered_entry(topic.id))) continue;
    for (balance::Partition& one : cluster.topics.back().partitions)
      one.hold = balance::Hold::tiered;
  }
  mark_corrupt_sources(inquiry.facts, cluster);
  balance::ClusterBuilder builder(std::move(cluster));
  for (const auto& [id, response] : inquiry.log_dirs) builder.add_directories(id, response);
  diagnosis::BalanceFacts facts{.status = balance::Status::decode(inquiry.balancer)};
  inquiry.facts.status.awaits_share = facts.status.state.awaits_share();
  facts.cluster = std::move(builder).finish(facts.status);
  mark_waits_of_round(inquiry.facts, facts.status, facts.cluster);
  inquiry.facts.balance = std::move(facts);
}

runtime::Task<Result<std::vector<std::string>>> query_hidden_topics(
    client::Admin& admin, const diagnosis::ClusterStatus& status) {
  Inquiry inquiry{admin.cluster()};
  CO_TRY(co_await inquiry.cluster.refresh(inquiry.cluster.api_deadline()));
  std::set<std::string> unlisted;
  for (const client::BrokerNode& broker : status.cluster.brokers) {
    inquiry.facts.brokers[broker.id] = {};
    CO_TRY(co_await add_directories(inquiry, broker.id));
    for (const auto& directory : inquiry.log_dirs[broker.id].results) {
      for (const auto& topic : directory.topics) unlisted.insert(topic.name);
    }
  }
  for (const client::TopicMetadata& topic : status.topics) unlisted.erase(topic.name);
  std::vector<std::string> hidden;
  if (unlisted.empty()) co_return hidden;
  std::vector<std::string> names(unlisted.begin(), unlisted.end());
  CO_TRY(const auto topics, co_await admin.describe_topics(std::move(names)));
  for (const client::TopicMetadata& topic : topics) {
    if (topic.error == ErrorCode::topic_authorization_failed) hidden.push_back(topic.name);
  }
  co_return hidden;
}

}  // namespace cairn::survey
