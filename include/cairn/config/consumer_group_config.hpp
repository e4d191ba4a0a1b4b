// SPDX-License-Identifier: Apache-2.0
// The broker's settings for consumer groups (KIP-848), as typed values. A group's own
// configuration can override the three Bounded ones. Owner: ServerConfig.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace cairn::config {

struct ConsumerGroupConfig {
  struct Bounded {
    std::chrono::milliseconds value, min,
        max;  // a group's own configuration may choose between min and max
  };
  bool enabled;  // by group.coordinator.rebalance.protocols
  Bounded session_timeout, heartbeat_interval, assignment_interval;
  bool heartbeat_interval_is_set;
  std::int32_t max_size;
  std::vector<std::string> assignors;          // "uniform" or "range"; not empty
  std::vector<std::string> ignored_assignors;  // Java classes
  bool may_upgrade, may_downgrade;
  std::chrono::milliseconds regex_refresh_interval;
  bool fast_rebalance;
};

}  // namespace cairn::config
