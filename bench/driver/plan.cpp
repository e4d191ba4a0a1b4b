// SPDX-License-Identifier: Apache-2.0
// Measures the balancer's planner on a synthetic cluster. No server is involved.
#include <cmath>
#include <random>

#include <fmt/format.h>

#include <cairn/balance/plan.hpp>

#include "common/measure.hpp"
#include "options.hpp"

namespace cairn::bench {
namespace {

constexpr int planned_racks = 4, planned_factor = 3, partitions_per_topic = 30;

/// Three replicas in three of four racks. The last fifth of the brokers is new and empty.
balance::Cluster grown_cluster(int brokers, std::int32_t partitions) {
  balance::Cluster cluster;
  for (int id = 0; id < brokers; ++id) {
    cluster.brokers.push_back({.id = BrokerId(id),
                               .rack = fmt::to_string(id % planned_racks),
                               .directories = {{.total_bytes = std::int64_t{8} << 40}}});
  }
  std::mt19937_64 random(static_cast<std::uint64_t>(brokers));
  std::uniform_int_distribution<int> in_rack(0, brokers * 4 / 5 / planned_racks - 1);
  std::lognormal_distribution<double> size(std::log(50e6), 1.5);
  for (std::int32_t i = 0; i < partitions; ++i) {
    if (i % partitions_per_topic == 0) cluster.topics.push_back({.name = fmt::format("t{}", i)});
    balance::Partition& partition = cluster.topics.back().partitions.emplace_back();
    partition.index = PartitionIndex(i % partitions_per_topic);
    partition.bytes = static_cast<std::int64_t>(size(random));
    for (int replica = 0; replica < planned_factor; ++replica) {
      const int id = in_rack(random) * planned_racks + (i + replica) % planned_racks;
      partition.replicas.push_back(
          {.broker = BrokerId(id), .directory = 0, .bytes = partition.bytes});
      cluster.brokers[static_cast<std::size_t>(id)].directories[0].log_bytes += partition.bytes;
    }
  }
  return cluster;
}

}  // namespace

void measure_plan(const Options& options) {
  const balance::Cluster cluster = grown_cluster(options.brokers, options.partitions);
  const double before = own_cpu();
  const balance::Plan plan = balance::plan(cluster, {.receivers = {.all = true}});
  const double seconds = own_cpu() - before;
  double mean = 0, furthest = 0;
  for (const balance::BrokerLoad& load : plan.after)
    mean += static_cast<double>(load.bytes) / options.brokers;
  for (const balance::BrokerLoad& load : plan.after)
    furthest = std::max(furthest, std::abs(static_cast<double>(load.bytes) / mean - 1));
  Row("plan")
      .number("seconds", seconds)
      .number("moves", static_cast<double>(plan.moves.size()))
      .number("bytes_deviation", furthest)
      .print();
}

}  // namespace cairn::bench
