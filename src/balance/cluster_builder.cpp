// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/balance/cluster_builder.hpp>
#include <cairn/balance/volume_tags.hpp>

namespace cairn::balance {

ClusterBuilder::ClusterBuilder(Cluster cluster) : cluster_(std::move(cluster)) {
  for (Topic& topic : cluster_.topics) topics_.emplace(topic.name, &topic);
}

Partition* ClusterBuilder::find_partition(std::string_view topic, PartitionIndex index) {
  const auto found = topics_.find(topic);
  if (found == topics_.end()) return nullptr;
  auto& partitions = found->second->partitions;
  const auto partition = std::ranges::lower_bound(partitions, index, {}, &Partition::index);
  return partition == partitions.end() || partition->index != index ? nullptr : &*partition;
}

void ClusterBuilder::add_directories(BrokerId id, const protocol::DescribeLogDirsResponse& response,
                                     std::span<const DirectoryId> ids) {
  const auto broker = std::ranges::find(cluster_.brokers, id, &Broker::id);
  if (broker == cluster_.brokers.end()) return;
  for (const auto& result : response.results) {
    if (result.error_code != ErrorCode::none) {
      offline_.insert({id, result.log_dir});
      continue;
    }
    const std::size_t index = broker->directories.size();
    Directory directory{.path = result.log_dir,
                        .id = index < ids.size() ? ids[index] : DirectoryId(),
                        .total_bytes = std::max<std::int64_t>(result.total_bytes, 0),
                        .accepts = !result.is_cordoned,
                        .volume = volume_of(result),
                        .freeing_bytes = freeing_bytes_of(result)};
    for (const auto& topic : result.topics) {
      for (const auto& log : topic.partitions) {
        directory.log_bytes += log.partition_size;
        Partition* partition = find_partition(topic.name, PartitionIndex(log.partition_index));
        if (partition == nullptr) continue;
        partition->bytes = std::max(partition->bytes, log.partition_size);
        const auto replica = std::ranges::find(partition->replicas, id, &Replica::broker);
        if (replica == partition->replicas.end()) continue;
        // A move between directories counts as done, like one between brokers.
        if (!replica->is_changing_directory) replica->directory = static_cast<std::int16_t>(index);
        replica->is_changing_directory |= log.is_future_key;
        replica->bytes = std::max(replica->bytes, log.partition_size);
      }
    }
    const std::int64_t used =
        directory.total_bytes - std::max<std::int64_t>(result.usable_bytes, 0);
    directory.other_bytes = std::max<std::int64_t>(used - directory.log_bytes, 0);
    broker->directories.push_back(std::move(directory));
  }
}

Cluster ClusterBuilder::finish(const Status& status) && {
  const Settings& settings = status.settings;
  std::set<BrokerId> unlisted = status.state.lost;
  for (const Drain& drain : settings.drains) unlisted.insert(drain.broker);
  for (const Broker& broker : cluster_.brokers) unlisted.erase(broker.id);
  for (const BrokerId id : unlisted) {
    cluster_.brokers.push_back({.id = id, .state = BrokerState::down, .accepts = false});
  }
  for (Broker& broker : cluster_.brokers) {
    broker.is_drained = settings.drains_broker(broker.id);
    if (broker.state == BrokerState::down && status.state.lost.contains(broker.id))
      broker.state = BrokerState::lost;
    for (Directory& directory : broker.directories) {
      directory.is_drained = settings.drains.contains({broker.id, directory.path});
    }
    broker.has_lost_directory |= std::ranges::any_of(offline_, [&](const Drain& offline) {
      return offline.broker == broker.id && settings.drains.contains(offline);
    });
  }
  for (Topic& topic : cluster_.topics) {
    const bool is_excluded = settings.excludes(topic.name);
    for (Partition& partition : topic.partitions) {
      if (status.state.is_manual({topic.id, partition.index}))
        partition.hold = std::max(partition.hold, Hold::manual);
      if (is_excluded) partition.hold = std::max(partition.hold, Hold::excluded);
    }
  }
  return std::move(cluster_);
}

}  // namespace cairn::balance
