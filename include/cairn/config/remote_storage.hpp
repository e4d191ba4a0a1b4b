// SPDX-License-Identifier: Apache-2.0
// The settings of tiered storage (KIP-405): the store, the node's limits, and those of a topic. The
// store is named by cairn.remote.storage.url, or by the rsm.config.* keys of Aiven's plug-in.
// Values; pure.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <cairn/base/result.hpp>
#include <cairn/config/server_config.hpp>

namespace cairn::config {

inline constexpr std::string_view remote_url_key = "cairn.remote.storage.url";
inline constexpr std::string_view remote_enable_key = "remote.log.storage.system.enable";
inline constexpr std::string_view remote_claim_key = "cairn.remote.storage.claim";
inline constexpr std::string_view remote_rebuild_key = "cairn.remote.storage.rebuild";
inline constexpr std::string_view remote_replace_key = "cairn.remote.storage.metadata.replace";
inline constexpr std::string_view remote_metadata_topic = "__remote_log_metadata";

struct S3Location {
  std::string bucket = {};
  std::string region = {}, endpoint = {};  // empty: from the environment, else AWS's
  std::optional<bool> path_style = {};     // unset: true if there is an endpoint
  std::string access_key_id = {}, secret_access_key = {};
  std::string ca_file = {};
  bool uses_instance_metadata = false;
  std::size_t part_bytes = std::size_t{8} << 20;
};

struct FolderLocation {
  std::string path;
};

struct RemoteStorageConfig {
  std::variant<S3Location, FolderLocation> location;
  std::string prefix = {};  // of every key; no slash is added
  std::size_t memory_bytes = 0;
  std::int32_t metadata_partitions = 50;
  std::optional<std::int16_t> metadata_replication_factor = {}, metadata_min_isr = {};

  /// "s3://bucket/prefix" or "file:///path", without secrets.
  std::string url() const;
};

/// The error says why this node has no remote storage: it is disabled, a setting is wrong, or it
/// needs a plug-in or a format that Cairn lacks.
Result<RemoteStorageConfig> remote_storage_config(const ServerConfig& server);
/// A store from its URL alone.
Result<RemoteStorageConfig> store_of_url(std::string_view url);
/// The part of that check which needs no rsm.config.* key, whose values Kafka hides.
Result<> check_remote_plugins(const ServerConfig& server);
/// Whether the configuration enables tiered storage, usable or not.
bool enables_remote_storage(const ServerConfig& server);
/// The plug-in keys that are set and have no effect.
std::vector<std::string> idle_plugin_keys(const ServerConfig& server);

/// Most of these can change while the node runs.
struct RemoteLimits {
  std::chrono::milliseconds task_interval{30'000}, fetch_wait{500}, list_offsets_timeout{30'000};
  std::int64_t copy_bytes_per_second = INT64_MAX, fetch_bytes_per_second = INT64_MAX;
  std::int32_t concurrent_copies = 10;
  bool follower_starts_at_last_tiered = false;
  /// The operator's orders, which `cairn tiering` sets.
  std::int64_t claim = 0;
  std::string rebuild = {};
};
RemoteLimits remote_limits(const ServerConfig& server);

/// Limits are effective values: -1 is unlimited, and none refers to another.
struct TopicTiering {
  bool is_enabled = false;
  bool is_copy_disabled = false;
  bool deletes_on_disable = false;
  std::int64_t local_retention_ms = -1, local_retention_bytes = -1;
  std::int64_t copy_lag_ms = 0, copy_lag_bytes = -1;

  bool copies() const { return is_enabled && !is_copy_disabled; }
};
TopicTiering topic_tiering(const ServerConfig& server, const Overrides& overrides);

}  // namespace cairn::config
