// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>

#include <cairn/base/text.hpp>
#include <cairn/config/deletion_settings.hpp>
#include <cairn/config/remote_storage.hpp>
#include <cairn/config/topic_config.hpp>

#include "values.hpp"

namespace cairn::config {

namespace {

/// Reads a topic's key: the override, else the broker's value by synonym, else the default.
class TopicValues {
 public:
  TopicValues(const ServerConfig& server, const Overrides& overrides)
      : broker_(server), overrides_(overrides) {}

  std::string text(std::string_view key) const {
    const auto* option = find(Scope::topic, key);
    const auto found = overrides_.find(key);
    if (found != overrides_.end()) {
      if (check_value(*option, found->second)) return canonical(*option, found->second);
      if (const auto substitute = substitute_for_invalid(Scope::topic, key, found->second)) {
        return std::string(*substitute);
      }
    }
    if (!option->synonyms.empty()) {
      // The first synonym of a topic's key stands for the broker's whole chain.
      if (auto value = broker_.find(synonyms_of(*option).front().name)) return *value;
    }
    return option->default_value != nullptr ? option->default_value : "";
  }
  std::int64_t int64(std::string_view key) const {
    return text::parse_integer(text(key)).value_or(0);
  }
  std::int32_t int32(std::string_view key) const { return static_cast<std::int32_t>(int64(key)); }
  double float64(std::string_view key) const { return text::parse_double(text(key)).value_or(0); }
  bool flag(std::string_view key) const { return text(key) == "true"; }
  Milliseconds ms(std::string_view key) const { return Milliseconds(int64(key)); }

 private:
  Values broker_;
  const Overrides& overrides_;
};

CompressionType compression_of(std::string_view name) {
  constexpr std::array<std::pair<std::string_view, CompressionType>, 5> names = {
      {{"uncompressed", CompressionType::uncompressed},
       {"gzip", CompressionType::gzip},
       {"snappy", CompressionType::snappy},
       {"lz4", CompressionType::lz4},
       {"zstd", CompressionType::zstd}}};
  for (const auto& [word, type] : names) {
    if (word == name) return type;
  }
  return CompressionType::producer;
}

/// "*" or "partition:broker,...".
ThrottledReplicas throttled_of(std::string_view value) {
  ThrottledReplicas replicas;
  for (const std::string& element : split_list(value)) {
    if (element == "*") {
      replicas.all = true;
      continue;
    }
    const auto parts = text::split(element, ':');
    const auto partition = text::number<std::int32_t>(parts.front());
    const auto broker = text::number<std::int32_t>(parts.back());
    if (parts.size() == 2 && partition && broker) replicas.pairs.emplace_back(*partition, *broker);
  }
  return replicas;
}

/// Checks the limits of a tiered topic in one unit: "ms" or "bytes". The messages are Kafka's.
std::expected<void, ConfigError> check_tiered_limits(const TopicValues& values,
                                                     std::string_view unit) {
  const std::string total_key = fmt::format("retention.{}", unit);
  const std::string local_key = "local." + total_key;
  const std::string lag_key = fmt::format("remote.copy.lag.{}", unit);
  const std::int64_t total = values.int64(total_key), local = values.int64(local_key);
  const auto reject = [&](const std::string& key, const std::string& why) {
    return std::unexpected(
        ConfigError{.message = fmt::format("Invalid value {} for configuration {}: {}",
                                           values.text(key), key, why)});
  };
  if (total >= 0 && local == -1)
    return reject(local_key,
                  fmt::format("Value must not be -1 as {} value is set as {}.", total_key, total));
  if (total >= 0 && local > total)
    return reject(local_key, fmt::format("Value must not be more than {} property value: {}",
                                         total_key, total));
  const std::int64_t effective = local == -2 ? total : local;
  if (effective >= 0 && values.int64(lag_key) > effective)
    return reject(lag_key, fmt::format("Value must not exceed {} (effective value: {})", local_key,
                                       effective));
  if (values.flag("remote.log.copy.disable") && effective != total) {
    return std::unexpected(ConfigError{
        .message = fmt::format("When `remote.log.copy.disable` is set to true, the `{}` and `{}` "
                               "must be set to the identical value because there will be no more "
                               "logs copied to the remote storage.",
                               local_key, total_key)});
  }
  return {};
}

}  // namespace

TopicTiering topic_tiering(const ServerConfig& server, const Overrides& overrides) {
  const TopicValues values(server, overrides);
  const auto local = [&](const std::string& total_key) {
    const std::int64_t own = values.int64("local." + total_key);
    return own == -2 ? std::max<std::int64_t>(values.int64(total_key), -1) : own;
  };
  TopicTiering tiering{.is_enabled = values.flag("remote.storage.enable"),
                       .is_copy_disabled = values.flag("remote.log.copy.disable"),
                       .deletes_on_disable = values.flag("remote.log.delete.on.disable"),
                       .local_retention_ms = local("retention.ms"),
                       .local_retention_bytes = local("retention.bytes"),
                       .copy_lag_ms = values.int64("remote.copy.lag.ms"),
                       .copy_lag_bytes = values.int64("remote.copy.lag.bytes")};
  if (tiering.copy_lag_ms == -1) tiering.copy_lag_ms = tiering.local_retention_ms;
  if (tiering.copy_lag_bytes == -1) tiering.copy_lag_bytes = tiering.local_retention_bytes;
  return tiering;
}

std::expected<void, ConfigError> check_tiered_topic(const ServerConfig& server,
                                                    const Overrides& overrides) {
  const TopicValues values(server, overrides);
  if (!values.flag("remote.storage.enable")) return {};
  if (std::ranges::count(split_list(values.text("cleanup.policy")), "compact") > 0) {
    return std::unexpected(
        ConfigError{.message = "Remote log storage only supports topics with cleanup.policy=delete "
                               "or cleanup.policy being an empty list."});
  }
  if (auto valid = check_tiered_limits(values, "bytes"); !valid) return valid;
  return check_tiered_limits(values, "ms");
}

bool ThrottledReplicas::contains(std::int32_t partition, std::int32_t broker) const {
  return all || std::ranges::find(pairs, std::pair(partition, broker)) != pairs.end();
}

TopicConfig topic_config(const ServerConfig& server, const Overrides& overrides) {
  const TopicValues values(server, overrides);
  TopicConfig topic;
  const auto policy = split_list(values.text("cleanup.policy"));
  topic.cleanup_delete = std::ranges::find(policy, "delete") != policy.end();
  topic.cleanup_compact = std::ranges::find(policy, "compact") != policy.end();
  const auto retention = values.ms("retention.ms");
  topic.retention = retention.count() < 0 ? std::nullopt : std::optional(retention);
  const auto retention_bytes = values.int64("retention.bytes");
  topic.retention_bytes = retention_bytes < 0 ? std::nullopt : std::optional(retention_bytes);
  topic.file_delete_delay = values.ms("file.delete.delay.ms");

  topic.segment_bytes = values.int32("segment.bytes");
  const auto internal_segment_bytes = values.int32("internal.segment.bytes");
  if (internal_segment_bytes > 0) topic.segment_bytes = internal_segment_bytes;
  topic.segment_age = values.ms("segment.ms");
  topic.segment_jitter = values.ms("segment.jitter.ms");
  topic.segment_index_bytes = values.int32("segment.index.bytes");
  topic.index_interval_bytes = values.int32("index.interval.bytes");
  topic.preallocate = values.flag("preallocate");

  topic.flush_messages = values.int64("flush.messages");
  topic.flush_interval = values.ms("flush.ms");
  topic.min_insync_replicas = values.int32("min.insync.replicas");
  topic.unclean_leader_election = values.flag("unclean.leader.election.enable");
  topic.throttled_leaders = throttled_of(values.text("leader.replication.throttled.replicas"));
  topic.throttled_followers = throttled_of(values.text("follower.replication.throttled.replicas"));

  topic.max_message_bytes = values.int32("max.message.bytes");
  topic.max_decompressed_message_bytes = values.int32("max.decompressed.message.bytes");
  topic.compression = compression_of(values.text("compression.type"));
  topic.gzip_level = values.int32("compression.gzip.level");
  topic.lz4_level = values.int32("compression.lz4.level");
  topic.zstd_level = values.int32("compression.zstd.level");
  topic.timestamp_type = values.text("message.timestamp.type") == "LogAppendTime"
                             ? TimestampType::log_append_time
                             : TimestampType::create_time;
  topic.timestamp_before_max = values.ms("message.timestamp.before.max.ms");
  topic.timestamp_after_max = values.ms("message.timestamp.after.max.ms");

  topic.min_cleanable_dirty_ratio = values.float64("min.cleanable.dirty.ratio");
  topic.min_compaction_lag = values.ms("min.compaction.lag.ms");
  topic.max_compaction_lag = values.ms("max.compaction.lag.ms");
  topic.delete_retention = values.ms("delete.retention.ms");
  topic.is_importing = !values.text(import_key).empty();
  return topic;
}

}  // namespace cairn::config
