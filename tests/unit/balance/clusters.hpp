// SPDX-License-Identifier: Apache-2.0
// Clusters for the planner, and what a plan does to them. Brokers are numbered from 1, and begin
// with one directory. Owner: a test.
#pragma once

#include <algorithm>
#include <map>

#include <cairn/balance/plan.hpp>

namespace cairn::balance::testing {

inline constexpr std::int64_t mib = std::int64_t{1} << 20, gib = mib << 10;
inline const Goals even_all{.receivers = {.all = true}, .directories = {.all = true}};

inline Goals filling(int id) {
  const BrokerSet joined{.ids = {BrokerId(id)}};
  return {.receivers = joined, .directories = joined};
}

inline void add_broker(Cluster& cluster, std::string rack = "", std::int64_t disk = 1'000 * gib) {
  cluster.brokers.push_back({.id = BrokerId(static_cast<int>(cluster.brokers.size()) + 1),
                             .rack = std::move(rack),
                             .directories = {{.path = "/a", .total_bytes = disk}}});
}

inline Cluster brokers(int count) {
  Cluster cluster;
  for (int i = 0; i < count; ++i) add_broker(cluster);
  return cluster;
}

inline Broker& broker(Cluster& cluster, int id) {
  return cluster.brokers.at(static_cast<std::size_t>(id) - 1);
}

inline Partition& add_partition(Cluster& cluster, const std::string& topic,
                                const std::vector<int>& replicas, std::int64_t bytes = 0) {
  if (cluster.topics.empty() || cluster.topics.back().name != topic)
    cluster.topics.push_back({.name = topic});
  auto& partitions = cluster.topics.back().partitions;
  Partition partition{.index = PartitionIndex(static_cast<int>(partitions.size())), .bytes = bytes};
  for (const int id : replicas)
    partition.replicas.push_back({.broker = BrokerId(id), .directory = 0, .bytes = bytes});
  return partitions.emplace_back(std::move(partition));
}

/// Three replicas on the brokers 1 to 3, with the leaders in turn.
inline void add_striped(Cluster& cluster, const std::string& topic,
                        const std::vector<std::int64_t>& sizes) {
  for (int i = 0; const std::int64_t bytes : sizes) {
    add_partition(cluster, topic, {i % 3 + 1, (i + 1) % 3 + 1, (i + 2) % 3 + 1}, bytes);
    ++i;
  }
}

inline Partition& partition_of(Cluster& cluster, const TopicPartition& id) {
  return std::ranges::find(cluster.topics, id.topic, &Topic::name)
      ->partitions.at(static_cast<std::size_t>(id.partition.value()));
}

inline std::int16_t directory_of(Cluster& cluster, BrokerId id, const std::string& path) {
  const auto& directories = broker(cluster, id.value()).directories;
  const auto found = std::ranges::find(directories, path, &Directory::path);
  return static_cast<std::int16_t>(found == directories.end() ? 0 : found - directories.begin());
}

inline void apply(Cluster& cluster, const Move& move) {
  Partition& partition = partition_of(cluster, move.partition);
  std::vector<Replica> replicas;
  for (const BrokerId id : move.to) {
    const auto kept = std::ranges::find(partition.replicas, id, &Replica::broker);
    const auto transfer = std::ranges::find(move.transfers, id, &Transfer::to);
    replicas.push_back(kept != partition.replicas.end()
                           ? *kept
                           : Replica{.broker = id,
                                     .directory = directory_of(cluster, id, transfer->path),
                                     .bytes = partition.bytes});
  }
  partition.replicas = std::move(replicas);
}

inline void apply(Cluster& cluster, const Plan& plan) {
  for (const Move& move : plan.moves) apply(cluster, move);
  for (const DirectoryMove& move : plan.directory_moves) {
    auto& replicas = partition_of(cluster, move.partition).replicas;
    std::ranges::find(replicas, move.broker, &Replica::broker)->directory =
        directory_of(cluster, move.broker, move.to);
  }
}

inline std::vector<std::int64_t> column(const std::vector<BrokerLoad>& loads,
                                        std::int64_t BrokerLoad::* member) {
  std::vector<std::int64_t> values;
  for (const BrokerLoad& load : loads) values.push_back(load.*member);
  return values;
}

/// The largest distance from the mean, as a fraction of it.
inline double deviation(const std::vector<std::int64_t>& values) {
  double mean = 0, most = 0;
  for (const std::int64_t value : values)
    mean += static_cast<double>(value) / static_cast<double>(values.size());
  for (const std::int64_t value : values)
    most = std::max(most, std::abs(static_cast<double>(value) - mean) / mean);
  return most;
}

}  // namespace cairn::balance::testing
