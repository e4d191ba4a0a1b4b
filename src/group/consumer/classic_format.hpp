// SPDX-License-Identifier: Apache-2.0
// Converts between a consumer group's partitions, which have topic IDs, and the subscriptions and
// assignments of its classic members, which have topic names. Unknown topics are left out. Pure.
#pragma once

#include <cairn/group/consumer/cluster_view.hpp>
#include <cairn/group/consumer/records.hpp>
#include <cairn/group/consumer_protocol.hpp>

namespace cairn::group {

inline PartitionSet by_topic_id(const std::vector<TopicPartition>& partitions,
                                const ClusterView& cluster) {
  PartitionSet found;
  for (const auto& [name, index] : partitions) {
    if (const auto topic = cluster.topic(name)) found.push_back({topic->id, index.value()});
  }
  sort_unique(found);
  return found;
}

/// Encoded in the version of the member's subscription. All versions have the same fields.
Bytes classic_assignment(const auto& partitions, const ClassicMembership& member,
                         const ClusterView& cluster) {
  Assignment assignment;
  for (const PartitionId& partition : partitions) {
    const std::string_view name = cluster.name_of(partition.topic);
    if (name.empty()) continue;
    assignment.partitions.push_back({std::string(name), PartitionIndex(partition.index)});
  }
  Bytes bytes = encode_assignment(assignment);
  const Bytes& subscription = member.protocols.front().metadata;
  if (subscription.size() >= sizeof(std::int16_t)) {
    store_big_endian(bytes.data(), std::min(load_big_endian<std::int16_t>(bytes.data()),
                                            load_big_endian<std::int16_t>(subscription.data())));
  }
  return bytes;
}

inline void take_subscription(MemberProfile& profile, const Subscription& subscription) {
  profile.topics = subscription.topics;
  sort_unique(profile.topics);
  profile.regex.clear();  // KAFKA-19720
  if (subscription.rack && !subscription.rack->empty()) profile.rack_id = subscription.rack;
}

}  // namespace cairn::group
