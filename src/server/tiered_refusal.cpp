// SPDX-License-Identifier: Apache-2.0
#include "tiered_refusal.hpp"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/config/remote_storage.hpp>
#include <cairn/log/names.hpp>
#include <cairn/metadata/tiering.hpp>

namespace cairn::server {

runtime::Task<bool> has_traces_of_tiering(runtime::Disk& disk, const config::ServerConfig& config) {
  if (config::remote_storage_config(config)) co_return false;
  if (config::enables_remote_storage(config)) co_return true;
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
  const auto storage = config::remote_storage_config(config);
  if (storage) co_return "";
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
      "this node holds replicas of topics with remote.storage.enable=true: {}. It has no remote "
      "storage, because {}. Serving them would delete their remote records. Configure the store "
      "that holds those records (docs/TIERED_STORAGE.md). If Cairn cannot read it: Start Kafka on "
      "these directories again, and move those replicas to other Kafka brokers; or copy the "
      "records "
      "to a topic without tiered storage and delete the tiered one; or give up the remote records "
      "with remote.storage.enable=false and remote.log.delete.on.disable=true",
      fmt::join(here, ", "), storage.error().message());
}

}  // namespace cairn::server
