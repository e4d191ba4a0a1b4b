// SPDX-License-Identifier: Apache-2.0
#include "fetch_partitions.hpp"

#include <cairn/replication/early_fetch.hpp>

namespace cairn::broker {

using replication::FetchKey;

FetchPartitions partitions_of(const protocol::FetchRequest& request, TopicsBy by,
                              const partition::PartitionTable& table) {
  const auto key_of = [&](const TopicId& id, const std::string& name, std::int32_t index) {
    if (by == TopicsBy::name) return FetchKey{{}, name, PartitionIndex(index)};
    const std::string* known = table.name_of(id);
    return FetchKey{id, known == nullptr ? std::string() : *known, PartitionIndex(index)};
  };
  FetchPartitions all;
  std::size_t count = 0;
  for (const auto& topic : request.topics) count += topic.partitions.size();
  all.named.reserve(count);
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      all.named.push_back({.key = key_of(topic.topic_id, topic.topic, partition.partition),
                           .max_bytes = partition.partition_max_bytes,
                           .fetch_offset = Offset(partition.fetch_offset),
                           .current_leader_epoch = Epoch(partition.current_leader_epoch),
                           .last_fetched_epoch = Epoch(partition.last_fetched_epoch),
                           .follower_log_start = Offset(partition.log_start_offset),
                           .follower_durable = replication::durable_offset_of(partition)});
    }
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (const std::int32_t index : topic.partitions) {
      all.forgotten.push_back(key_of(topic.topic_id, topic.topic, index));
    }
  }
  return all;
}

}  // namespace cairn::broker
