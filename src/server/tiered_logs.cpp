// SPDX-License-Identifier: Apache-2.0
#include "tiered_logs.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/log/names.hpp>
#include <cairn/metadata/tiering.hpp>

namespace cairn::server {

runtime::Task<bool> has_traces_of_tiering(runtime::Disk& disk, const config::ServerConfig& config) {
  if (config::value_of(config, "remote.log.storage.system.enable") == "true") co_return true;
  for (const std::string& directory : config.log.dirs) {
    const auto entries = co_await disk.list(directory);
    if (!entries) continue;
    const bool found = std::ranges::any_of(*entries, [](const runtime::DirectoryEntry& entry) {
      return entry.name == "remote-log-index-cache" ||
             entry.name.starts_with("__remote_log_metadata-");
    });
    if (found) co_return true;
  }
  co_return false;
}

runtime::Task<std::string> why_tiered_logs_prevent_start(runtime::Disk& disk,
                                                         const config::ServerConfig& config,
                                                         const metadata::Image& image) {
  std::set<std::string, std::less<>> tiered, here;
  for (const auto& [resource, overrides] : image.configs) {
    const bool of_topic = resource.type == metadata::ResourceType::topic;
    if (of_topic && metadata::is_tiered(*overrides)) tiered.insert(resource.name);
  }
  if (tiered.empty() || !config.broker_role) co_return "";
  for (const std::string& directory : config.log.dirs) {
    const auto entries = co_await disk.list(directory);
    if (!entries) continue;
    for (const runtime::DirectoryEntry& entry : *entries) {
      const auto found = log::parse_directory_name(entry.name);
      if (!found || !tiered.contains(found->partition.topic)) continue;
      const metadata::Topic* topic = image.topic(found->partition.topic);
      const auto* partition = topic ? topic->partition(found->partition.partition) : nullptr;
      if (partition != nullptr && std::ranges::count(partition->replicas, config.node_id) > 0) {
        here.insert(topic->name);
      }
    }
  }
  if (here.empty()) co_return "";
  co_return fmt::format(
      "this node holds replicas of topics with remote.storage.enable=true: {}. Cairn has no tiered "
      "storage, and serving them would delete their remote records. Start Kafka on these "
      "directories again and do one of the following: move those replicas to other Kafka brokers; "
      "copy the records to a topic without tiered storage and delete the tiered one; or give up "
      "the remote records with remote.storage.enable=false and remote.log.delete.on.disable=true",
      fmt::join(here, ", "));
}

}  // namespace cairn::server
