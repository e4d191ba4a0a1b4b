// SPDX-License-Identifier: Apache-2.0
#include "sync_check.hpp"

#include <algorithm>

#include <cairn/base/display.hpp>

namespace cairn::server {

std::string why_metadata_is_behind(const controller::QuorumStatus& quorum,
                                   const config::ServerConfig& config) {
  if (quorum.leader == no_broker) return "the node has no contact with an active controller";
  if (config.controller_role && config.quorum.auto_join && !quorum.votes)
    return "the controller is not a voter yet";
  return {};
}

std::string why_replicas_are_behind(const metadata::Image& image, BrokerId self) {
  if (image.broker(self) == nullptr) return "the broker is not registered";
  if (!image.is_active(self)) return "the broker is fenced";
  std::int64_t behind = 0;
  TopicPartition first;
  for (const auto& [id, topic] : image.topics) {
    for (const auto& [index, partition] : topic->partitions) {
      // Without a leader there is nothing to follow. The old replicas of a move stay until it ends.
      if (partition.leader == no_broker || !partition.has_replica(self) || partition.in_isr(self) ||
          std::ranges::count(partition.adding_replicas, self) > 0)
        continue;
      if (behind++ == 0) first = {topic->name, index};
    }
  }
  if (behind == 0) return {};
  return fmt::format("{} outside the ISR, such as {}", counted(behind, "replica"), first);
}

}  // namespace cairn::server
