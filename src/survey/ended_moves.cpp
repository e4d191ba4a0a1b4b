// SPDX-License-Identifier: Apache-2.0
#include "ended_moves.hpp"

#include <algorithm>
#include <map>

namespace cairn::survey {
namespace {

using Suspects = std::map<TopicPartition, client::PartitionMetadata*>;

void add_suspects(diagnosis::ClusterStatus& status, client::TopicMetadata& topic,
                  Suspects& suspects) {
  const auto runs = [&status](BrokerId id) {
    return std::ranges::count(status.cluster.brokers, id, &client::BrokerNode::id) > 0;
  };
  std::size_t fewest = SIZE_MAX;
  for (const client::PartitionMetadata& one : topic.partitions)
    fewest = std::min(fewest, one.replicas.size());
  for (client::PartitionMetadata& one : topic.partitions) {
    if (one.leader == no_broker || one.replicas.size() <= std::min(fewest, one.isr.size()))
      continue;
    TopicPartition id{topic.name, one.index};
    if (!status.moves.contains(id) && std::ranges::all_of(one.replicas, runs))
      suspects[std::move(id)] = &one;
  }
}

}  // namespace

runtime::Task<bool> settle_ended_moves(diagnosis::ClusterStatus& status, client::Admin& admin) {
  Suspects suspects;
  std::vector<std::string> names;
  for (client::TopicMetadata& topic : status.topics) {
    const std::size_t before = suspects.size();
    add_suspects(status, topic, suspects);
    if (suspects.size() > before) names.push_back(topic.name);
  }
  if (names.empty() || status.is_as_last_known()) co_return false;
  const auto topics = co_await admin.describe_topics(std::move(names));
  if (!topics) co_return false;
  for (const client::TopicMetadata& topic : *topics) {
    for (const client::PartitionMetadata& now : topic.partitions) {
      const auto found = suspects.find({topic.name, now.index});
      if (found == suspects.end() || now.replicas.size() >= found->second->replicas.size())
        continue;
      *found->second = now;
      suspects.erase(found);
    }
  }
  co_return !suspects.empty();
}

runtime::Task<> await_ended_moves(diagnosis::ClusterStatus& status, client::Admin& admin) {
  using std::chrono::milliseconds;
  for (Duration pause = milliseconds(15); pause < milliseconds(500); pause *= 2) {
    if (!co_await settle_ended_moves(status, admin)) co_return;
    if (!co_await admin.cluster().shard().clock().sleep_for(pause)) co_return;
  }
  co_await settle_ended_moves(status, admin);
}

}  // namespace cairn::survey
