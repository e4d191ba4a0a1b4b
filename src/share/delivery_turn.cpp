// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstdint>

#include <cairn/share/delivery_turn.hpp>

namespace cairn::share {

DeliveryTurn delivery_turn(const ShareKey& key, std::int32_t partitions, WallTime now) {
  // The pause between two turns outlasts the fetches that a member has sent to other brokers, which
  // wait 500 ms by default.
  constexpr std::int64_t turn_ms = 1'000, open_ms = 300;
  // Small topics leave turns for the group's other topics, which begin at other positions.
  constexpr std::int64_t least_turns = 8;
  const std::int64_t turns = std::max<std::int64_t>(partitions, least_turns);
  const auto first = static_cast<std::int64_t>(key.topic.low % least_turns);
  const std::int64_t cycle_ms = turns * turn_ms;
  const std::int64_t begin_ms = (first + key.partition) % turns * turn_ms;
  const std::int64_t since_ms = (to_timestamp(now) % cycle_ms + cycle_ms - begin_ms) % cycle_ms;
  const bool is_open = since_ms < open_ms;
  return {is_open, std::chrono::milliseconds((is_open ? open_ms : cycle_ms) - since_ms)};
}

}  // namespace cairn::share
