// SPDX-License-Identifier: Apache-2.0
#include "near_replica.hpp"

#include <algorithm>
#include <tuple>

#include "handlers/admin/topic_view.hpp"

namespace cairn::broker {

BrokerId near_replica(const partition::Partition& partition, Offset offset, std::string_view rack,
                      const metadata::Image& image, std::string_view listener) {
  const replication::LeaderState* state = partition.leader_state();
  if (state == nullptr) return no_broker;
  const auto is_near = [&](BrokerId id) {
    return reachable(image, id, listener) != nullptr && image.broker(id)->rack == rack;
  };
  if (is_near(partition.leader())) return no_broker;
  std::tuple best(no_offset, Instant{}, no_broker);
  for (const BrokerId id : state->leadership().isr) {
    const replication::FollowerProgress* follower = state->follower(id);
    if (follower == nullptr || !is_near(id)) continue;
    if (follower->log_start() > offset || follower->log_end() < offset) continue;
    best = std::max(best, std::tuple(follower->log_end(), follower->last_caught_up(), id));
  }
  return std::get<BrokerId>(best);
}

}  // namespace cairn::broker
