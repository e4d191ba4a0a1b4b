// SPDX-License-Identifier: Apache-2.0
// When the high watermark waits for a follower that is about to join the ISR. Invariant: the leader
// does not throttle a follower for which it waits, because producers would wait with it.
#pragma once

#include <algorithm>

#include <cairn/replication/leader_state.hpp>

namespace cairn::partition {

/// A throttled follower also pauses by itself, and counts only while it does not.
inline replication::IsrRules joining_rules(replication::IsrRules rules, bool is_throttled) {
  if (is_throttled) rules.max_lag = std::min<Duration>(rules.max_lag, std::chrono::seconds(1));
  return rules;
}

}  // namespace cairn::partition
