// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/metadata/disk_conditions.hpp>
#include <cairn/metadata/load_reports.hpp>
#include <cairn/metadata/reassignments.hpp>
#include <cairn/metadata/tiering.hpp>

#include "wire.hpp"

namespace cairn::metadata {
namespace {

/// Kafka numbers its tags from zero.
constexpr std::uint32_t log_dirs_tag = 10'000, moves_directories_tag = 10'001;
constexpr std::int16_t log_dirs_version = 5;

balance::Partition partition_to_balance(const Image& image, PartitionIndex index,
                                        const Partition& partition, BrokerId only) {
  balance::Partition result{.index = index, .has_leader = partition.leader != no_broker};
  if (is_reassigning(partition)) result.hold = balance::Hold::moving;
  for (const BrokerId id : partition.replicas) {
    if (contains(partition.removing_replicas, id) || (only != no_broker && id != only)) continue;
    const Broker* broker = image.broker(id);
    result.replicas.push_back(
        {.broker = id,
         .is_in_sync = partition.in_isr(id),
         .is_offline = broker != nullptr && !broker->has_directory(partition.directory_of(id))});
  }
  return result;
}

}  // namespace

void LoadReport::set_log_dirs(const protocol::DescribeLogDirsResponse& response) {
  log_dirs = protocol::encode(response, log_dirs_version);
}

protocol::DescribeLogDirsResponse LoadReport::decode_log_dirs() const {
  return protocol::decode<protocol::DescribeLogDirsResponse>(log_dirs, log_dirs_version)
      .value_or(protocol::DescribeLogDirsResponse());
}

protocol::AssignReplicasToDirsRequest to_request(const LoadReport& report) {
  protocol::AssignReplicasToDirsRequest request{.broker_id = report.broker.value(),
                                                .broker_epoch = report.epoch.value()};
  for (const DirectoryId& id : report.directories) request.directories.push_back({.id = id});
  request.unknown_tags.push_back({log_dirs_tag, report.log_dirs});
  if (report.moves_directories) request.unknown_tags.push_back({moves_directories_tag, {}});
  return request;
}

bool is_load_report(const protocol::AssignReplicasToDirsRequest& request) {
  return std::ranges::count(request.unknown_tags, log_dirs_tag, &protocol::UnknownTag::tag) > 0;
}

LoadReport to_load_report(const protocol::AssignReplicasToDirsRequest& request) {
  LoadReport report{.broker = BrokerId(request.broker_id),
                    .epoch = BrokerEpoch(request.broker_epoch)};
  for (const auto& directory : request.directories) report.directories.push_back(directory.id);
  for (const protocol::UnknownTag& tag : request.unknown_tags) {
    if (tag.tag == log_dirs_tag) report.log_dirs = tag.data;
    report.moves_directories |= tag.tag == moves_directories_tag;
  }
  return report;
}

std::vector<balance::Topic> topics_to_balance(const Image& image, BrokerId only) {
  std::vector<balance::Topic> topics;
  const bool moves_tiered = all_brokers_have_remote_storage(image);
  for (const auto& [name, id] : image.topic_ids) {
    balance::Topic topic{.name = name, .id = id};
    const bool tiered = !moves_tiered && is_tiered(image, name);
    for (const auto& [index, partition] : image.topic(id)->partitions) {
      balance::Partition one = partition_to_balance(image, index, partition, only);
      if (tiered) one.hold = balance::Hold::tiered;
      if (!one.replicas.empty()) topic.partitions.push_back(std::move(one));
    }
    if (!topic.partitions.empty()) topics.push_back(std::move(topic));
  }
  return topics;
}

void add_directory_facts(const Image& image, balance::Cluster& cluster) {
  std::map<DirectoryId, std::int16_t> positions;
  for (balance::Broker& broker : cluster.brokers) {
    const Broker* registered = image.broker(broker.id);
    if (registered == nullptr) continue;
    const DiskConditions conditions = disk_conditions(*registered);
    std::int16_t position = 0;
    for (balance::Directory& directory : broker.directories) {
      const auto condition = conditions.find(directory.id);
      if (condition != conditions.end() && condition->second.state != log::DiskState::healthy)
        directory.set_unhealthy();
      if (!directory.id.is_reserved()) positions[directory.id] = position;
      ++position;
    }
  }
  for (balance::Topic& topic : cluster.topics) {
    for (balance::Partition& partition : topic.partitions) {
      for (balance::Replica& replica : partition.replicas) {
        if (replica.directory >= 0) continue;
        const auto found = positions.find(
            image.partition(topic.id, partition.index)->directory_of(replica.broker));
        if (found != positions.end()) replica.directory = found->second;
      }
    }
  }
}

}  // namespace cairn::metadata
