// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/diagnosis/partition_verdict.hpp>
#include <cairn/metadata/handovers.hpp>

namespace cairn::diagnosis {
namespace {

/// The fewest replicas that the fullest rack can be left with.
std::size_t least_in_one_rack(const std::map<std::string, std::size_t>& brokers_by_rack,
                              std::size_t replicas) {
  for (std::size_t most = 1; most < replicas; ++most) {
    std::size_t room = 0;
    for (const auto& [rack, brokers] : brokers_by_rack) room += std::min(most, brokers);
    if (room >= replicas) return most;
  }
  return replicas;
}

}  // namespace

PartitionVerdict verdict_of(const ClusterStatus& status, const StorageStatus& storage,
                            const std::string& topic, const client::PartitionMetadata& partition) {
  PartitionVerdict verdict{.settled = partition.replicas};
  std::size_t factor = partition.replicas.size();
  const auto found = status.moves.find({topic, partition.index});
  const client::Reassignment* move = found == status.moves.end() ? nullptr : &found->second;
  if (move != nullptr) {
    for (const BrokerId id : move->adding) std::erase(verdict.settled, id);
    if (std::ranges::count(storage.directories, partition.leader, &status::Directory::broker) > 0)
      factor = metadata::settled_factor(factor, move->adding.size(), move->removing.size());
  }
  verdict.missing = missing_replicas(partition, move);
  if (const auto set = status.min_isr.find(topic); set != status.min_isr.end())
    verdict.min_isr = set->second;
  verdict.required = std::min(static_cast<std::size_t>(std::max(verdict.min_isr, 1)), factor);
  if (!verdict.missing.empty()) verdict.condition = Condition::under_replicated;
  if (partition.isr.size() < verdict.required) verdict.condition = Condition::under_min_isr;
  if (partition.leader == no_broker) verdict.condition = Condition::offline;
  return verdict;
}

OfflineCause offline_cause(const client::ClusterDescription& cluster,
                           const client::PartitionMetadata& partition,
                           std::span<const status::Candidate> candidates) {
  using enum OfflineCause::Kind;
  std::map<BrokerId, status::Candidate> eligible;
  for (const status::Candidate& one : candidates) eligible[one.broker] = one;
  for (const BrokerId member : partition.isr) eligible.try_emplace(member);
  std::vector<BrokerId> intact, replaced, running, absent;
  for (const auto& [id, one] : eligible) {
    (one.lost_directory ? replaced : intact).push_back(id);
    if (one.lost_directory) continue;
    if (std::ranges::count(cluster.brokers, id, &client::BrokerNode::id) == 0) {
      absent.push_back(id);
    } else if (one.needs_evidence && std::ranges::count(partition.offline, id) == 0) {
      running.push_back(id);
    }
  }
  if (!running.empty() && !absent.empty()) {  // ADR 0015
    return {
        awaits_second_replica,
        fmt::format("{} may have lost committed records in a crash, so the controller waits for "
                    "a second eligible replica to compare the logs; start {}{}",
                    name_all("broker", running), absent.size() == 1 ? "" : "one of ",
                    name_all("broker", absent))};
  }
  if (!intact.empty()) {
    return {awaits_eligible,
            fmt::format("only {} had all committed records and can become the leader; restore {}",
                        name_all("broker", intact), intact.size() == 1 ? "it" : "one of them")};
  }
  if (replaced.empty())
    return {unknown, "unknown: the cluster does not name a replica that was last in sync"};
  return {disk_replaced,
          fmt::format("only {} had all committed records, and that log directory has failed or was "
                      "replaced; restore it if you can. If it was replaced, start the other "
                      "replicas, and the most complete one leads",
                      name_all("broker", replaced))};
}

std::vector<RackRisk> rack_risks(const ClusterStatus& status, WholeInRack whole) {
  std::map<BrokerId, std::string> rack_of;
  std::map<std::string, std::size_t> running;
  for (const client::BrokerNode& broker : status.cluster.brokers)
    ++running[rack_of[broker.id] = broker.rack.value_or("")];
  for (const client::BrokerNode& broker : status.cluster.fenced)
    rack_of[broker.id] = broker.rack.value_or("");
  if (running.size() < 2 || running.contains("")) return {};
  std::map<std::string, std::vector<TopicPartition>> by_rack;
  for (const client::TopicMetadata& topic : status.topics) {
    for (const client::PartitionMetadata& partition : topic.partitions) {
      const PartitionVerdict verdict = verdict_of(status, status.storage, topic.name, partition);
      const std::size_t factor = verdict.settled.size();
      if (factor < verdict.required + least_in_one_rack(running, factor)) continue;
      std::map<std::string, std::size_t> held;
      for (const BrokerId id : verdict.settled) ++held[rack_of[id]];
      if (held.size() == 1 && whole == WholeInRack::intended) continue;
      for (const auto& [rack, count] : held) {
        if (!rack.empty() && factor - count < verdict.required)
          by_rack[rack].push_back({topic.name, partition.index});
      }
    }
  }
  std::vector<RackRisk> risks;
  for (auto& [rack, partitions] : by_rack) risks.push_back({rack, std::move(partitions)});
  return risks;
}

}  // namespace cairn::diagnosis
