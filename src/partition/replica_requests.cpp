// SPDX-License-Identifier: Apache-2.0
#include "replica_requests.hpp"

#include <cairn/metadata/flushing.hpp>
#include <cairn/partition/repairs.hpp>
#include <cairn/replication/early_fetch.hpp>

namespace cairn::partition {
namespace {

bool fetch_has_broker_epoch(const metadata::Image& image) {
  return fetch_version(image.metadata_version()) >= 15;
}

}  // namespace

protocol::FetchRequest replica_fetch_request(const metadata::Image& image, BrokerId self,
                                             const replication::FetcherSession::Request& asked) {
  protocol::FetchRequest request;
  if (fetch_has_broker_epoch(image)) {
    const metadata::Broker* registered = image.broker(self);
    request.replica_state = {
        .replica_id = self.value(),
        .replica_epoch = registered == nullptr ? -1 : registered->epoch.value()};
  } else {
    request.replica_id = self.value();
  }
  request.session_id = asked.session_id;
  request.session_epoch = asked.session_epoch;
  for (const auto& [key, wish] : asked.partitions) {
    if (request.topics.empty() || request.topics.back().topic_id != key.topic) {
      request.topics.emplace_back().topic_id = key.topic;
    }
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition = key.partition.value();
    partition.current_leader_epoch = wish.current_leader_epoch.value();
    partition.fetch_offset = wish.fetch_offset.value();
    partition.last_fetched_epoch = wish.last_fetched_epoch.value();
    partition.log_start_offset = wish.log_start.value();
    partition.partition_max_bytes = wish.max_bytes;
    if (wish.durable != no_offset) replication::set_durable_offset(partition, wish.durable);
  }
  for (const replication::ReplicaKey& key : asked.forgotten) {
    auto& forgotten = request.forgotten_topics_data;
    if (forgotten.empty() || forgotten.back().topic_id != key.topic) {
      forgotten.emplace_back().topic_id = key.topic;
    }
    forgotten.back().partitions.push_back(key.partition.value());
  }
  return request;
}

protocol::FetchRequest comparing_fetch_request(const replication::ReplicaKey& key, Offset offset,
                                               std::int16_t version) {
  constexpr std::int16_t first_with_replica_state = 15;
  constexpr std::int32_t max_bytes = 1 << 20;
  protocol::FetchRequest request;
  if (version >= first_with_replica_state) {
    request.replica_state.replica_id = debugging_replica_id;
  } else {
    request.replica_id = debugging_replica_id;
  }
  request.max_bytes = max_bytes;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = key.topic;
  auto& wanted = topic.partitions.emplace_back();
  wanted.partition = key.partition.value();
  wanted.fetch_offset = offset.value();
  wanted.partition_max_bytes = max_bytes;
  return request;
}

bool accepts_early_fetches(const metadata::Image& image, BrokerId leader) {
  const metadata::Broker* registered = image.broker(leader);
  return registered != nullptr && fetch_has_broker_epoch(image) &&
         registered->features.contains(metadata::early_fetch_feature.name);
}

std::int16_t fetch_version(std::int16_t level) {
  if (level >= 27) return 18;
  if (level >= 21) return 17;
  if (level >= 19) return 16;
  if (level >= 10) return 15;
  return level >= 9 ? 14 : 13;
}

std::int16_t list_offsets_version(std::int16_t level) {
  if (level >= 29) return 11;
  if (level >= 25) return 10;
  if (level >= 21) return 9;
  return level >= 9 ? 8 : 7;
}

}  // namespace cairn::partition
