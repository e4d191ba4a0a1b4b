// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/metadata/disk_conditions.hpp>
#include <cairn/metadata/handovers.hpp>
#include <cairn/metadata/log_reports.hpp>
#include <cairn/metadata/partitions.hpp>

#include "wire.hpp"

namespace cairn::metadata {
namespace {

using log::DiskCondition;
using log::DiskState;
using Features = decltype(Broker::features);

/// Followed by the directory's ID. The range begins at the state, and its width is the latency.
constexpr std::string_view condition_prefix = "cairn.directory.";
/// Distinguishes a report from the registration of a new process.
constexpr std::string_view report_marker = "cairn.directory.report";
constexpr std::chrono::milliseconds longest_latency{30'000};

bool is_healthy(const DiskCondition& condition) { return condition.state == DiskState::healthy; }

Features with_conditions(Features features, const DiskConditions& conditions) {
  std::erase_if(features, [](const auto& one) { return one.first.starts_with(condition_prefix); });
  for (const auto& [directory, condition] : conditions) {
    const auto state = static_cast<std::int16_t>(condition.state);
    const auto latency = std::min(condition.latency, longest_latency).count();
    features[std::string(condition_prefix) + directory.text()] = {
        .min = state, .max = static_cast<std::int16_t>(state + latency)};
  }
  return features;
}

DiskConditions conditions_in(const Features& features) {
  DiskConditions conditions;
  for (auto at = features.lower_bound(condition_prefix);
       at != features.end() && at->first.starts_with(condition_prefix); ++at) {
    const auto directory = Uuid::parse(std::string_view(at->first).substr(condition_prefix.size()));
    const FeatureRange range = at->second;
    const bool is_known = range.min >= 0 && range.min <= static_cast<int>(DiskState::failed);
    if (!directory || !is_known || range.max < range.min) continue;
    conditions[*directory] = {.state = static_cast<DiskState>(range.min),
                              .latency = std::chrono::milliseconds(range.max - range.min)};
  }
  return conditions;
}

/// The conditions of all directories. Before metadata.version 17 a registration lists none.
std::vector<DiskCondition> all_conditions(const Broker& broker) {
  std::vector<DiskCondition> all;
  for (const auto& [directory, condition] : disk_conditions(broker)) {
    const bool is_online = broker.has_directory(directory);
    if (is_online) all.push_back(condition);
  }
  all.resize(std::max({all.size(), broker.log_dirs.size(), std::size_t{1}}));
  return all;
}

/// A slow or stalled disk publishes a low latency as soon as it responds again.
bool is_better_disk(const DiskCondition& target, const DiskCondition& own) {
  if (MUTANT("D5")) return true;
  if (!is_healthy(target) || target.latency >= log::suspect_latency) return false;
  if (own.state == DiskState::stalled) return own.latency >= log::suspect_latency;
  if (own.state != DiskState::slow) return true;
  return own.latency >= log::slow_flush_floor &&
         own.latency >= target.latency * log::slow_flush_factor;
}

/// The in-sync replicas on better disks, in the order of the replicas.
std::vector<BrokerId> better_replicas(const Image& image, const Partition& partition, BrokerId id) {
  std::vector<BrokerId> better;
  const DiskCondition own = disk_condition(image, partition, id);
  if (is_healthy(own) || MUTANT("D4")) return better;
  for (const BrokerId other : partition.replicas) {
    if (other != id && partition.in_isr(other) && image.is_active(other) &&
        is_better_disk(disk_condition(image, partition, other), own)) {
      better.push_back(other);
    }
  }
  return better;
}

/// Calls `visit` for each partition with a leader, with a function that begins its change.
template <class Visit>
void for_each_led_partition(const Image& image, const config::ServerConfig& server, Visit visit) {
  const auto acceptable = [&image](BrokerId id) { return image.is_active(id); };
  for (const auto& entry : image.topics) {
    const Topic& topic = *entry.second;
    std::optional<PartitionChange::Rules> rules;
    const auto rules_of_topic = [&]() -> const PartitionChange::Rules& {
      if (!rules) rules = partition_rules(image, server, topic, acceptable);
      return *rules;
    };
    for (const auto& [index, partition] : topic.partitions) {
      if (partition.leader != no_broker) visit(topic, index, partition, rules_of_topic);
    }
  }
}

}  // namespace

bool reports_disks(const Image& image, BrokerId broker) {
  const Broker* found = image.broker(broker);
  return found != nullptr && found->features.contains(disk_reports_feature.name);
}

bool accepts_disk_reports(const Image& image, BrokerId controller) {
  const auto* found = image.controllers.find(controller);
  // Controllers register only from metadata.version 3.7 on.
  if (found == nullptr) return reports_disks(image, controller);
  return std::ranges::any_of(found->features,
                             [](const auto& one) { return one.name == disk_reports_feature.name; });
}

DiskConditions disk_conditions(const Broker& broker) { return conditions_in(broker.features); }

DiskCondition disk_condition(const Image& image, const Partition& partition, BrokerId replica) {
  const Broker* broker = image.broker(replica);
  if (broker == nullptr) return {};
  const DiskConditions conditions = disk_conditions(*broker);
  if (conditions.empty()) return {};
  const DirectoryId directory = partition.directory_of(replica);
  if (directory.is_reserved() && broker->log_dirs.size() <= 1) return all_conditions(*broker)[0];
  const auto found = conditions.find(directory);
  return found == conditions.end() ? DiskCondition() : found->second;
}

std::optional<std::chrono::milliseconds> peer_latency(const Image& image, BrokerId self) {
  std::vector<std::chrono::milliseconds> latencies;
  for (const auto& [id, broker] : image.brokers) {
    if (id == self || !broker.active() || !reports_disks(image, id)) continue;
    for (const DiskCondition& condition : all_conditions(broker)) {
      latencies.push_back(condition.latency);
    }
  }
  if (latencies.empty()) return std::nullopt;
  std::ranges::sort(latencies);
  return latencies[latencies.size() / 2];
}

bool has_stalled_disk(const DiskConditions& conditions) {
  return std::ranges::any_of(
      conditions, [](const auto& one) { return one.second.state == DiskState::stalled; });
}

bool has_unhealthy_disk(const Broker& broker) {
  return !std::ranges::all_of(all_conditions(broker), is_healthy);
}

bool has_healthy_disk(const Broker& broker) {
  return std::ranges::any_of(all_conditions(broker), is_healthy);
}

bool is_excluded_from_isr(const Image& image, const Partition& partition,
                          const std::vector<BrokerId>& isr, BrokerId replica,
                          std::int32_t min_isr) {
  if (is_healthy(disk_condition(image, partition, replica)) || MUTANT("D4")) return false;
  std::vector<BrokerId> healthy;
  std::ranges::copy_if(isr, std::back_inserter(healthy), [&](BrokerId id) {
    return image.is_active(id) && is_healthy(disk_condition(image, partition, id));
  });
  return are_enough_in_sync(partition, healthy, min_isr) || MUTANT("D5");
}

protocol::BrokerRegistrationRequest condition_report(const Broker& broker,
                                                     const std::string& cluster_id,
                                                     const DiskConditions& conditions) {
  protocol::BrokerRegistrationRequest request;
  request.broker_id = broker.id.value();
  request.cluster_id = cluster_id;
  request.incarnation_id = broker.incarnation;
  request.rack = broker.rack;
  request.log_dirs = broker.log_dirs;
  request.previous_broker_epoch = broker.epoch.value();
  for (const Endpoint& endpoint : broker.endpoints) {
    request.listeners.push_back({.name = endpoint.listener,
                                 .host = endpoint.host,
                                 .port = endpoint.port,
                                 .security_protocol = endpoint.security_protocol});
  }
  Features features = with_conditions(broker.features, conditions);
  features[std::string(report_marker)] = {};
  for (const auto& [name, range] : features) {
    request.features.push_back(
        {.name = name, .min_supported_version = range.min, .max_supported_version = range.max});
  }
  return request;
}

bool is_condition_report(const protocol::BrokerRegistrationRequest& request) {
  return std::ranges::any_of(request.features,
                             [](const auto& one) { return one.name == report_marker; });
}

std::optional<Broker> with_reported_conditions(const Broker& broker,
                                               const protocol::BrokerRegistrationRequest& report) {
  Features reported;
  for (const auto& feature : report.features) {
    reported[feature.name] = {.min = feature.min_supported_version,
                              .max = feature.max_supported_version};
  }
  const DiskConditions conditions = conditions_in(reported);
  if (conditions == disk_conditions(broker)) return std::nullopt;
  Broker amended = broker;
  amended.features = with_conditions(broker.features, conditions);
  return amended;
}

std::vector<Record> leave_unhealthy_disks(const Image& image, const config::ServerConfig& server,
                                          BrokerId id) {
  std::vector<Record> records;
  const auto visit = [&](const Topic& topic, PartitionIndex index, const Partition& partition,
                         const auto& rules) {
    if (!partition.in_isr(id)) return;
    const std::vector<BrokerId> better = better_replicas(image, partition, id);
    if (better.empty()) return;
    const BrokerId leader = partition.leader == id ? better.front() : partition.leader;
    PartitionChange change(topic.id, index, partition, rules());
    change.set_leader(leader);
    const bool has_enough = are_enough_in_sync(partition, better, rules().min_isr);
    // A leader that does not know the conditions would add the replica again at once.
    if ((has_enough || MUTANT("D5")) && reports_disks(image, leader)) {
      change.set_target_isr(without(partition.isr, {id}));
    }
    if (auto record = change.build()) records.push_back(*std::move(record));
  };
  for_each_led_partition(image, server, visit);
  return records;
}

RestoredLeaders restore_leaders(const Image& image, const config::ServerConfig& server,
                                BrokerId id) {
  RestoredLeaders restored;
  std::vector<PartitionId> handovers;
  const auto visit = [&](const Topic& topic, PartitionIndex index, const Partition& partition,
                         const auto& rules) {
    if (partition.replicas.front() != id || partition.leader == id) return;
    PartitionChange change(topic.id, index, partition, rules());
    std::optional<Record> record = change.set_election(Election::preferred).build();
    if (record && !needs_handover(image, partition, *record))
      return restored.records.push_back(*std::move(record));
    if (record) handovers.emplace_back(topic.id, index);
    restored.complete = false;
  };
  for_each_led_partition(image, server, visit);
  if (auto order = order_handovers(image, handovers)) restored.records.push_back(*std::move(order));
  return restored;
}

}  // namespace cairn::metadata
