// SPDX-License-Identifier: Apache-2.0
// The settings a group machine decides by, as plain values in Kafka's words and defaults. The actor
// fills them from the server's configuration.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

namespace cairn::group {

using Milliseconds = std::chrono::milliseconds;

/// Of consumer groups (KIP-848). Settings that a group can override come from the ClusterView.
struct ConsumerConfig {
  std::int32_t max_size = std::numeric_limits<std::int32_t>::max();
  std::vector<std::string> assignors{"uniform", "range"};  // not empty; the first is the default
  bool may_upgrade = true, may_downgrade = true;           // group.consumer.migration.policy
  Milliseconds regex_refresh_interval{600'000};
  bool fast_rebalance = true;  // cairn.group.consumer.fast.rebalance.enable
};

struct GroupConfig {
  Milliseconds group_min_session_timeout{6'000};
  Milliseconds group_max_session_timeout{1'800'000};
  Milliseconds group_initial_rebalance_delay{3'000};
  std::int32_t group_max_size = std::numeric_limits<std::int32_t>::max();
  std::int32_t offset_metadata_max_bytes = 4'096;
  Milliseconds offsets_retention{std::chrono::minutes(10'080)};
  Milliseconds offsets_retention_check_interval{600'000};
  Milliseconds new_member_join_timeout{300'000};  // Kafka's constant: a first join nobody waits for
  ConsumerConfig consumer = {};
};

}  // namespace cairn::group
