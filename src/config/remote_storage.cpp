// SPDX-License-Identifier: Apache-2.0
// Reads the location of the store and the node's limits.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/config/remote_storage.hpp>

#include "values.hpp"

namespace cairn::config {
namespace {

constexpr std::string_view aiven_package = "io.aiven.kafka.tieredstorage.";
constexpr std::string_view url_forms =
    "use s3://BUCKET/PREFIX, optionally with ?region=REGION&endpoint=https://HOST, or file:///PATH";

/// The rsm.config.* and rlmm.config.* keys. It remembers which were read.
class PluginKeys {
 public:
  explicit PluginKeys(const ServerConfig& server) : settings_(server.settings) {}

  std::string text(const std::string& key) {
    read_.insert(key);
    const Setting* setting = settings_.find(key);
    return setting == nullptr ? "" : std::string(text::trim(setting->value));
  }

  Result<std::optional<bool>> flag(const std::string& key) {
    const std::string value = text(key);
    const std::optional<bool> parsed = text::parse_boolean(value);
    if (!value.empty() && !parsed) return invalid(fmt::format("{} must be true or false", key));
    return parsed;
  }

  template <class Number>
  Result<std::optional<Number>> number(const std::string& key, Number least) {
    const std::string value = text(key);
    const std::optional<Number> parsed = text::number<Number>(value);
    if (value.empty() || parsed >= least) return parsed;
    return invalid(fmt::format("{} must be a whole number of at least {}", key, least));
  }

  std::vector<std::string> unread() const {
    std::vector<std::string> keys;
    for (const auto& [key, setting] : settings_.all()) {
      if (is_plugin_key(key) && !read_.contains(key)) keys.push_back(key);
    }
    return keys;
  }

 private:
  const StaticConfig& settings_;
  std::set<std::string> read_;
};

Result<> check_s3_location(const S3Location& s3) {
  const auto is_name = [](std::string_view name) {
    return name.find_first_not_of(
               "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") == name.npos;
  };
  if (s3.bucket.empty() || !is_name(s3.bucket))
    return invalid("the bucket name must consist of letters, digits, dots and hyphens");
  // AWS reserves these suffixes for directory buckets and their access points.
  if (s3.bucket.ends_with("--x-s3") || s3.bucket.ends_with("--xa-s3")) {
    return invalid(fmt::format(
        "{} is a directory bucket (S3 Express One Zone), which Cairn does not support; use a "
        "general purpose bucket",
        s3.bucket));
  }
  if (!is_name(s3.region)) return invalid("the region must be a name such as eu-west-1");
  const bool is_http = s3.endpoint.starts_with("https://") || s3.endpoint.starts_with("http://");
  if (!s3.endpoint.empty() && (!is_http || s3.endpoint.find_first_of("@? ") != s3.endpoint.npos))
    return invalid("the endpoint must have the form https://HOST:PORT or http://HOST:PORT");
  if (s3.access_key_id.empty() != s3.secret_access_key.empty())
    return invalid("set both the access key ID and the secret access key, or neither");
  return {};
}

Result<> read_url_parameter(std::string_view parameter, S3Location& s3) {
  const std::size_t equals = std::min(parameter.find('='), parameter.size());
  const std::string_view name = parameter.substr(0, equals);
  const std::string_view value = parameter.substr(std::min(equals + 1, parameter.size()));
  if (name == "region" && !value.empty()) {
    s3.region = value;
  } else if (name == "endpoint" && !value.empty()) {
    s3.endpoint = value;
  } else if (name == "path.style" && text::parse_boolean(value)) {
    s3.path_style = text::parse_boolean(value);
  } else {
    return invalid("the URL's parameters are region=NAME, endpoint=URL and path.style=true|false");
  }
  return {};
}

Result<RemoteStorageConfig> read_url(std::string_view url) {
  constexpr std::string_view file_scheme = "file://", s3_scheme = "s3://";
  if (url.starts_with("file:///"))
    return RemoteStorageConfig{FolderLocation{std::string(url.substr(file_scheme.size()))}};
  if (!url.starts_with(s3_scheme)) return invalid(url_forms);
  url.remove_prefix(s3_scheme.size());
  S3Location s3;
  if (const std::size_t query = url.find('?'); query != url.npos) {
    for (const std::string_view parameter : text::split(url.substr(query + 1), '&')) {
      TRY(read_url_parameter(parameter, s3));
    }
    url = url.substr(0, query);
  }
  const std::size_t slash = std::min(url.find('/'), url.size());
  s3.bucket = url.substr(0, slash);
  std::string prefix(url.substr(std::min(slash + 1, url.size())));
  if (!prefix.empty() && !prefix.ends_with('/')) prefix += '/';
  return RemoteStorageConfig{std::move(s3), std::move(prefix)};
}

Result<S3Location> read_aiven_s3(PluginKeys& keys) {
  constexpr std::size_t smallest_part = std::size_t{5} << 20, largest_part = std::size_t{32} << 20;
  S3Location s3{.bucket = keys.text("rsm.config.storage.s3.bucket.name"),
                .region = keys.text("rsm.config.storage.s3.region"),
                .endpoint = keys.text("rsm.config.storage.s3.endpoint.url"),
                .access_key_id = keys.text("rsm.config.storage.aws.access.key.id"),
                .secret_access_key = keys.text("rsm.config.storage.aws.secret.access.key")};
  TRY(s3.path_style, keys.flag("rsm.config.storage.s3.path.style.access.enabled"));
  TRY(const auto part,
      keys.number("rsm.config.storage.s3.multipart.upload.part.size", smallest_part));
  s3.part_bytes = std::min(part.value_or(s3.part_bytes), largest_part);
  if (s3.bucket.empty()) return invalid("rsm.config.storage.s3.bucket.name is not set");
  return s3;
}

Result<RemoteStorageConfig> read_aiven_keys(const ServerConfig& server, PluginKeys& keys) {
  RemoteStorageConfig config{.location = {}, .prefix = keys.text("rsm.config.key.prefix")};
  const std::string backend = keys.text("rsm.config.storage.backend.class");
  if (backend == fmt::format("{}storage.s3.S3Storage", aiven_package)) {
    TRY(config.location, read_aiven_s3(keys));
  } else if (backend == fmt::format("{}storage.filesystem.FileSystemStorage", aiven_package)) {
    const std::string root = keys.text("rsm.config.storage.root");
    if (root.empty()) return invalid("rsm.config.storage.root is not set");
    config.location = FolderLocation{server.absolute_paths({root}).front()};
  } else {
    return invalid(fmt::format(
        "rsm.config.storage.backend.class is \"{}\", and Cairn supports only the backends "
        "S3Storage and FileSystemStorage",
        backend));
  }
  return config;
}

Result<> check_plugins(const Values& values, PluginKeys& keys) {
  const std::string plugin = values.text("remote.log.storage.manager.class.name");
  if (!plugin.empty() && plugin != fmt::format("{}RemoteStorageManager", aiven_package)) {
    return invalid(fmt::format(
        "remote.log.storage.manager.class.name is {}, and Cairn reads only the objects of Aiven's "
        "plug-in",
        plugin));
  }
  const std::string metadata = values.text("remote.log.metadata.manager.class.name");
  if (!metadata.ends_with(".TopicBasedRemoteLogMetadataManager")) {
    return invalid(fmt::format(
        "remote.log.metadata.manager.class.name is {}, and Cairn reads only the topic {}", metadata,
        remote_metadata_topic));
  }
  TRY(const auto encrypts, keys.flag("rsm.config.encryption.enabled"));
  if (encrypts == true) {
    return invalid(
        "rsm.config.encryption.enabled is true, and Cairn cannot read or write encrypted segments");
  }
  const std::string format = text::lower(keys.text("rsm.config.segment.format"));
  if (!format.empty() && format != "kafka") {
    return invalid(fmt::format(
        "rsm.config.segment.format is {}, and Cairn reads only the format kafka", format));
  }
  for (const std::string& key : keys.unread()) {
    if (!key.contains(".sse.") && !key.contains(".kms.")) continue;
    return invalid(fmt::format(
        "{} requests encryption, which Cairn does not apply; enable the bucket's default "
        "encryption and remove the key",
        key));
  }
  return {};
}

Result<> read_metadata_topic(PluginKeys& keys, RemoteStorageConfig& config) {
  const std::string prefix = "rlmm.config.remote.log.metadata.topic.";
  TRY(const auto partitions, keys.number<std::int32_t>(prefix + "num.partitions", 1));
  config.metadata_partitions = partitions.value_or(config.metadata_partitions);
  TRY(config.metadata_replication_factor,
      keys.number<std::int16_t>(prefix + "replication.factor", 1));
  TRY(config.metadata_min_isr, keys.number<std::int16_t>(prefix + "min.isr", 1));
  return {};
}

Result<RemoteStorageConfig> read_remote_storage(const ServerConfig& server, PluginKeys& keys) {
  const Values values(server);
  const std::string url = values.text(remote_url_key);
  if (!enables_remote_storage(server)) {
    return invalid(url.empty() ? fmt::format("{} is not set", remote_url_key)
                               : fmt::format("{} is false", remote_enable_key));
  }
  TRY(check_plugins(values, keys));
  if (url.empty() && values.text("remote.log.storage.manager.class.name").empty())
    return invalid(fmt::format("{} is not set", remote_url_key));
  TRY(RemoteStorageConfig config, url.empty() ? read_aiven_keys(server, keys) : read_url(url));
  if (auto* s3 = std::get_if<S3Location>(&config.location)) {
    if (s3->access_key_id.empty() && s3->secret_access_key.empty()) {
      s3->access_key_id = values.text("cairn.remote.storage.access.key.id");
      s3->secret_access_key = values.text("cairn.remote.storage.secret.access.key");
    }
    s3->ca_file = values.text("cairn.remote.storage.ca.location");
    s3->uses_instance_metadata = values.flag("cairn.remote.storage.instance.metadata.enable");
    TRY(check_s3_location(*s3));
  }
  config.memory_bytes = static_cast<std::size_t>(values.int64("cairn.remote.storage.cache.bytes"));
  TRY(read_metadata_topic(keys, config));
  return config;
}

}  // namespace

std::string RemoteStorageConfig::url() const {
  if (const auto* s3 = std::get_if<S3Location>(&location))
    return fmt::format("s3://{}/{}", s3->bucket, prefix);
  return fmt::format("file://{}{}{}", std::get<FolderLocation>(location).path,
                     prefix.empty() ? "" : "/", prefix);
}

Result<RemoteStorageConfig> remote_storage_config(const ServerConfig& server) {
  PluginKeys keys(server);
  return read_remote_storage(server, keys);
}

Result<RemoteStorageConfig> store_of_url(std::string_view url) {
  TRY(RemoteStorageConfig config, read_url(url));
  if (const auto* s3 = std::get_if<S3Location>(&config.location)) {
    TRY(check_s3_location(*s3));
  }
  return config;
}

Result<> check_remote_plugins(const ServerConfig& server) {
  PluginKeys keys(server);
  return check_plugins(Values(server), keys);
}

bool enables_remote_storage(const ServerConfig& server) {
  return Values(server).flag(remote_enable_key);
}

std::vector<std::string> idle_plugin_keys(const ServerConfig& server) {
  PluginKeys keys(server);
  return read_remote_storage(server, keys) ? keys.unread() : PluginKeys(server).unread();
}

RemoteLimits remote_limits(const ServerConfig& server) {
  // A longer time would overflow the clock.
  constexpr std::chrono::milliseconds longest = std::chrono::days(365);
  const Values values(server);
  return {.task_interval = std::min(values.ms("remote.log.manager.task.interval.ms"), longest),
          .fetch_wait = values.ms("remote.fetch.max.wait.ms"),
          .list_offsets_timeout =
              std::min(values.ms("remote.list.offsets.request.timeout.ms"), longest),
          .copy_bytes_per_second = values.int64("remote.log.manager.copy.max.bytes.per.second"),
          .fetch_bytes_per_second = values.int64("remote.log.manager.fetch.max.bytes.per.second"),
          .concurrent_copies = values.int32("remote.log.manager.copier.thread.pool.size"),
          .follower_starts_at_last_tiered = values.flag("follower.fetch.last.tiered.offset.enable"),
          .claim = values.int64(remote_claim_key),
          .rebuild = values.text(remote_rebuild_key)};
}

}  // namespace cairn::config
