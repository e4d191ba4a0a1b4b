// SPDX-License-Identifier: Apache-2.0
#include "replica_removal.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/config/deletion_settings.hpp>
#include <cairn/log/names.hpp>

namespace cairn::partition {

using metadata::ResourceType;
using runtime::Task;

bool drops_replica(const metadata::TopicChange& change, BrokerId self) {
  if (change.after == nullptr) return true;
  if (change.before == nullptr) return false;
  for (std::int32_t i = 0; i < change.before->partition_count(); ++i) {
    const metadata::Partition* before = change.before->partition(PartitionIndex(i));
    const metadata::Partition* after = change.after->partition(PartitionIndex(i));
    if (before && after && before->has_replica(self) && !after->has_replica(self)) return true;
  }
  return false;
}

/// An installed snapshot replaces the metadata log, which then no longer reaches back to the first
/// record after the previous image. A log that is missing or cannot be listed proves nothing.
Task<ImageOrigin> origin_after(Offset previous, storage::LogDirectories& directories) {
  std::string path = directories.metadata_path() + "/" + std::string(log::metadata_log_directory);
  const auto entries = co_await directories.environment().disk.list(std::move(path));
  if (!entries) co_return MUTANT("REP4") ? ImageOrigin::records : ImageOrigin::snapshot;
  const auto reaches_back = [previous](const runtime::DirectoryEntry& entry) {
    const auto file = log::parse_file_name(entry.name);
    return file && file->kind == log::FileKind::segment && file->state == log::FileState::live &&
           file->offset <= previous + 1;
  };
  co_return std::ranges::any_of(*entries, reaches_back) ? ImageOrigin::records
                                                        : ImageOrigin::snapshot;
}

storage::Removal removal_of_topic(ImageOrigin origin) {
  const bool is_ordered = origin == ImageOrigin::records || MUTANT("X2");
  return is_ordered ? storage::Removal::topic_deleted : storage::Removal::unproven;
}

/// Only a new copy has just read and verified the whole log. Without one, as after a cancellation
/// or a decrease of the replication factor, the remaining replicas may be behind or corrupt.
/// The removal itself raises the leader epoch by one. Any other election may have been unclean.
storage::Removal removal_of_replica(BrokerId self, const metadata::Partition* before,
                                    const metadata::Partition& after,
                                    std::optional<Epoch> agreed_in, ImageOrigin origin) {
  if (before == nullptr) return storage::Removal::unproven;
  const auto is_added = [before](BrokerId id) {
    return !before->has_replica(id) || std::ranges::count(before->adding_replicas, id) > 0;
  };
  const bool was_copied = !is_added(self) && std::ranges::any_of(after.isr, is_added);
  if (!was_copied && !MUTANT("STRAY3")) return storage::Removal::unproven;
  if (origin == ImageOrigin::snapshot && !MUTANT("X2")) return storage::Removal::unproven;
  const bool is_current = agreed_in && after.leader_epoch.value() <= agreed_in->value() + 1;
  return is_current || MUTANT("K4") ? storage::Removal::reassigned : storage::Removal::unproven;
}

void log_invalid_deletion_settings(const metadata::Image& image,
                                   const metadata::ConfigResource& resource) {
  const bool is_topic = resource.type == ResourceType::topic;
  if (!is_topic && resource.type != ResourceType::broker) return;
  const auto overrides = image.overrides(resource.type, resource.name);
  for (const auto& [key, value] : *overrides) {
    const config::Scope scope = is_topic ? config::Scope::topic : config::Scope::broker;
    if (!config::substitute_for_invalid(scope, key, value)) continue;
    logging::error(
        "{} {} has an invalid value for {}, so this setting deletes no records; correct it with "
        "`cairn config set`",
        is_topic ? "topic" : "broker", resource.name.empty() ? "default" : resource.name, key);
  }
}

}  // namespace cairn::partition
