// SPDX-License-Identifier: Apache-2.0
// Admin: replica sizes from DescribeLogDirs.
#include <cairn/protocol/messages/describe_log_dirs.hpp>

#include "admin_state.hpp"

namespace cairn::client {

runtime::Task<Result<ReplicaSizes>> Admin::replica_sizes(std::set<BrokerId> brokers,
                                                         Partitions partitions) {
  using Request = protocol::DescribeLogDirsRequest;
  std::map<std::string, std::vector<std::int32_t>> by_topic;
  for (const auto& partition : partitions) {
    by_topic[partition.topic].push_back(partition.partition.value());
  }
  Request request;
  auto& topics = request.topics.emplace();
  for (auto& [name, indexes] : by_topic) {
    auto& topic = topics.emplace_back();
    topic.topic = name;
    topic.partitions = std::move(indexes);
  }
  const Instant deadline = state_->cluster.api_deadline();
  CO_TRY(co_await state_->cluster.refresh(deadline));
  ReplicaSizes sizes;
  for (const BrokerId broker : brokers) {
    const auto response =
        co_await state_->cluster.call(broker, Channel::control, request, deadline);
    if (!response) continue;  // an unavailable broker is not copying
    for (const auto& directory : response->results) {
      for (const auto& topic : directory.topics) {
        for (const auto& partition : topic.partitions) {
          if (partition.is_future_key) continue;
          sizes[{topic.name, PartitionIndex(partition.partition_index)}][broker] =
              partition.partition_size;
        }
      }
    }
  }
  co_return sizes;
}

}  // namespace cairn::client
