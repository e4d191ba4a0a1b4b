// SPDX-License-Identifier: Apache-2.0
#include "assignments.hpp"

#include <algorithm>

#include <fmt/format.h>

#include <cairn/metadata/balancer_state.hpp>
#include <cairn/metadata/disk_conditions.hpp>
#include <cairn/metadata/snapshot.hpp>
#include <cairn/metadata/tiering.hpp>

#include "wire.hpp"

namespace cairn::metadata {
namespace {

/// No directory of the broker takes new replicas (KIP-1066).
bool all_cordoned(const Broker& broker) {
  if (!broker.cordoned_log_dirs || broker.log_dirs.empty()) return false;
  return std::ranges::all_of(broker.log_dirs, [&](const DirectoryId& directory) {
    return std::ranges::find(*broker.cordoned_log_dirs, directory) !=
           broker.cordoned_log_dirs->end();
  });
}

}  // namespace

std::optional<std::string> to_message(const ApiError& error) {
  if (error.message.empty()) return std::nullopt;
  return error.message;
}

std::vector<UsableBroker> usable_brokers(const Image& image) {
  std::vector<UsableBroker> brokers;
  const std::set<BrokerId> drained = drained_brokers(image);
  for (const auto& [id, broker] : image.brokers) {
    if (all_cordoned(broker) || drained.contains(id)) continue;
    // Without a broker that is restarting, a new partition could lack its rack for good.
    brokers.push_back({id, broker.rack, broker.fenced || broker.in_controlled_shutdown});
  }
  // Like a fenced broker, one without a healthy disk gets a replica only if no other can.
  const auto is_good = [&image](const UsableBroker& one) {
    return !one.fenced && has_healthy_disk(*image.broker(one.id));
  };
  if (std::ranges::any_of(brokers, is_good)) {
    for (UsableBroker& one : brokers) one.fenced = !is_good(one);
  }
  return brokers;
}

ApiError check_assignment(const Image& image, const std::vector<BrokerId>& replicas,
                          std::optional<std::size_t> replication_factor,
                          const std::vector<BrokerId>& held) {
  constexpr auto code = ErrorCode::invalid_replica_assignment;
  if (replicas.empty()) {
    return error(code, "The manual partition assignment includes an empty replica list.");
  }
  std::vector<BrokerId> sorted = replicas;
  std::ranges::sort(sorted);
  const std::set<BrokerId> drained = drained_brokers(image);
  for (std::size_t i = 0; i < sorted.size(); ++i) {
    const Broker* broker = image.broker(sorted[i]);
    // A partition that has lost several replicas can replace them one at a time.
    const bool is_held = std::ranges::find(held, sorted[i]) != held.end();
    if (broker == nullptr && !is_held) {
      return error(code, fmt::format("The manual partition assignment includes broker {}, but no "
                                     "such broker is registered.",
                                     sorted[i]));
    }
    if (!is_held && (all_cordoned(*broker) || drained.contains(sorted[i]))) {
      return error(code, fmt::format("The manual partition assignment includes broker {}, but all "
                                     "its log directories are cordoned.",
                                     sorted[i]));
    }
    if (i > 0 && sorted[i] == sorted[i - 1]) {
      return error(code, fmt::format("The manual partition assignment includes the broker {} more "
                                     "than once.",
                                     sorted[i]));
    }
  }
  if (replication_factor && *replication_factor != replicas.size()) {
    return error(code, fmt::format("The manual partition assignment includes a partition with {} "
                                   "replica(s), but this is not consistent with previous "
                                   "partitions, which have {} replica(s).",
                                   replicas.size(), *replication_factor));
  }
  return {};
}

ApiError check_alive(const Image& image, const std::vector<BrokerId>& replicas,
                     std::int32_t partition) {
  if (std::ranges::any_of(replicas, [&](BrokerId id) { return image.is_active(id); })) return {};
  return error(ErrorCode::invalid_replica_assignment,
               fmt::format("All brokers specified in the manual partition assignment for partition "
                           "{} are fenced or in controlled shutdown.",
                           partition));
}

Placed place_partitions(const Image& image, std::int32_t count, std::int16_t replication_factor,
                        Placing& placing, const Topic* growing) {
  const bool needs_store = growing != nullptr && is_tiered(image, growing->name);
  std::vector<UsableBroker> brokers =
      needs_store ? brokers_for_tiering(image) : usable_brokers(image);
  const auto refused = [&](std::string why) {
    return Placed{error(ErrorCode::invalid_replication_factor,
                        fmt::format("Unable to replicate the partition {} time(s): {}",
                                    replication_factor, why)),
                  {}};
  };
  if (std::ranges::all_of(brokers, &UsableBroker::fenced)) {
    return refused("All brokers are currently fenced, or have all their log directories cordoned.");
  }
  if (brokers.size() < static_cast<std::size_t>(replication_factor)) {
    return refused(
        fmt::format("The target replication factor of {} cannot be reached because only "
                    "{} broker(s) are registered or some brokers have all their log directories "
                    "cordoned.",
                    replication_factor, brokers.size()));
  }
  auto placed =
      place(std::move(brokers), count, replication_factor, placing.random, placing.loads, growing);
  if (!placed) return refused(placed.error().why);
  for (const Assignment& replicas : *placed) placing.loads.add(replicas);
  return {{}, *std::move(placed)};
}

DirectoryId default_directory(const Image& image, BrokerId id) {
  const Broker* broker = image.broker(id);
  if (broker == nullptr || broker->log_dirs.empty()) return migrating_directory;
  return broker->log_dirs.size() == 1 ? broker->log_dirs.front() : unassigned_directory;
}

Record new_partition(const Image& image, const TopicId& topic, PartitionIndex index,
                     const std::vector<BrokerId>& replicas) {
  Partition partition;
  partition.replicas = replicas;
  for (const BrokerId id : replicas) {
    if (image.is_active(id)) partition.isr.push_back(id);
    partition.directories.push_back(default_directory(image, id));
  }
  partition.leader = partition.isr.empty() ? no_broker : partition.isr.front();
  return to_record(topic, index, partition, image.metadata_version());
}

}  // namespace cairn::metadata
