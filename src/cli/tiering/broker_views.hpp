// SPDX-License-Identifier: Apache-2.0
// What the brokers' metadata says about tiered topics and orders. One broker's metadata may lag, so
// each function asks all of them. Stateless.
#pragma once

#include <map>
#include <set>
#include <string>

#include <cairn/client/cluster.hpp>

namespace cairn::cli {

struct KnownTopics {
  std::set<std::string> tiered;
  std::map<TopicId, std::int64_t> partitions;  // the highest count
};

/// What any responding broker knows.
runtime::Task<KnownTopics> topics_on_any_broker(client::Cluster& cluster);
/// Whether every broker responds, and lacks the topic.
runtime::Task<bool> is_unknown_to_all_brokers(client::Cluster& cluster, std::string topic);
/// Counts the partitions for which no broker knows a leader. Fails if a broker does not respond,
/// or does not describe the topic.
runtime::Task<Result<std::int64_t>> count_offline_partitions(client::Cluster& cluster,
                                                             std::string topic);
/// Whether any responding broker has this value for a cluster-wide key.
runtime::Task<bool> is_set_on_any_broker(client::Cluster& cluster, std::string key,
                                         std::string value);

}  // namespace cairn::cli
