// SPDX-License-Identifier: Apache-2.0
// The settings of one consumer, share or streams group as typed values. A group's own configuration
// overrides the broker's, within the broker's bounds. Plain values with Kafka's defaults.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include <cairn/config/option.hpp>

namespace cairn::config {

struct ServerConfig;

struct MembershipSettings {
  std::chrono::milliseconds session_timeout{45'000};
  std::chrono::milliseconds heartbeat_interval{5'000};
  bool heartbeat_interval_is_set = false;  // by the operator, for the broker or the group
  std::chrono::milliseconds assignment_interval{1'000};
  std::int32_t max_size = std::numeric_limits<std::int32_t>::max();
};

struct ShareGroupSettings {
  MembershipSettings membership;
  std::chrono::milliseconds initialize_retry_interval{30'000};
  std::chrono::milliseconds lock_duration{30'000};
  std::int16_t delivery_count_limit = 5;
  std::int32_t max_record_locks = 2'000;
  bool is_fair = false;  // cairn.group.share.fair.enable
  bool reads_committed = false;
  bool may_renew = true;
  /// share.auto.offset.reset: how far back a new group starts. Nothing is latest, max() earliest.
  std::optional<std::chrono::milliseconds> reset_age;
  std::string dead_letter_topic;  // empty: none
  bool copies_dead_letters = false;
};

struct StreamsGroupSettings {
  MembershipSettings membership;
  std::chrono::milliseconds initial_rebalance_delay{3'000};
  std::chrono::milliseconds task_offset_interval{60'000};
  std::int64_t acceptable_recovery_lag = 10'000;
  std::int32_t standby_replicas = 0;
  std::vector<std::string> rack_aware_tags;
};

MembershipSettings consumer_group_settings(const ServerConfig& server, const Overrides& own);
ShareGroupSettings share_group_settings(const ServerConfig& server, const Overrides& own);
StreamsGroupSettings streams_group_settings(const ServerConfig& server, const Overrides& own);

/// Of the broker as a whole.
struct ShareBrokerSettings {
  std::int32_t max_sessions = 2'000;
  std::int32_t topic_partitions = 50;
  std::int16_t topic_replication_factor = 3;
  std::int16_t topic_min_isr = 2;
  std::int32_t topic_segment_bytes = 0;
  std::int32_t topic_compression_codec = 0;
  std::int32_t load_buffer_size = 0;
  std::int32_t updates_per_snapshot = 500;
  std::chrono::milliseconds write_timeout{5'000};
  std::chrono::milliseconds cold_snapshot_interval{300'000};
  std::chrono::milliseconds prune_interval{300'000};
  std::string dead_letter_prefix;
  bool creates_dead_letter_topics = false;
};

ShareBrokerSettings share_broker_settings(const ServerConfig& server);

/// Whether group.coordinator.rebalance.protocols names the streams protocol.
bool has_streams_protocol(const ServerConfig& server);

}  // namespace cairn::config
