// SPDX-License-Identifier: Apache-2.0
// The broker's settings for consumer groups (KIP-848), as typed values. Those that a group's
// own configuration can override are in group_settings.hpp. Owner: ServerConfig.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace cairn::config {

struct ConsumerGroupConfig {
  bool enabled;  // by group.coordinator.rebalance.protocols
  std::int32_t max_size;
  std::vector<std::string> assignors;          // "uniform" or "range"; not empty
  std::vector<std::string> ignored_assignors;  // Java classes
  bool may_upgrade, may_downgrade;
  std::chrono::milliseconds regex_refresh_interval;
  bool fast_rebalance;
};

}  // namespace cairn::config
