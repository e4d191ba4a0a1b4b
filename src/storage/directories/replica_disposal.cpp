// SPDX-License-Identifier: Apache-2.0
#include "replica_disposal.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/checkpoint.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/storage/strays.hpp>

#include "ballast.hpp"

namespace cairn::storage {
namespace {

runtime::Task<Result<bool>> holds_data(runtime::Disk& disk, std::string path) {
  CO_TRY(const auto entries, co_await disk.list(path));
  for (const auto& entry : entries) {
    if (!entry.name.ends_with(".log") && !is_saved_segment(entry.name)) continue;
    std::string name = path + "/" + entry.name;
    CO_TRY(const auto status, co_await disk.stat(std::move(name)));
    if (status.size > 0) co_return true;
  }
  co_return false;
}

runtime::Task<bool> may_have_saved_segments(runtime::Disk& disk, std::string path) {
  const auto entries = co_await disk.list(std::move(path));
  co_return !entries ||
      std::ranges::any_of(*entries, is_saved_segment, &runtime::DirectoryEntry::name);
}

/// Their names stay, because recovery uses them to finish an interrupted retention.
runtime::Task<Result<>> empty_deleted_segments(runtime::Disk& disk, std::string folder) {
  CO_TRY(const auto entries, co_await disk.list(folder));
  for (const runtime::DirectoryEntry& entry : entries) {
    const auto name = log::parse_file_name(entry.name);
    if (!name || name->kind != log::FileKind::segment || name->state != log::FileState::deleted) {
      continue;
    }
    // A power loss must not undo the rename and bring back an empty segment.
    CO_TRY(co_await disk.sync_directory(folder));
    std::string path = folder + "/" + entry.name;
    CO_TRY(const auto file, co_await disk.open(std::move(path), runtime::OpenMode::write));
    CO_TRY(co_await file->truncate(0));
    CO_TRY(co_await file->sync());
  }
  co_return Result<>();
}

bool is_future(const log::PartitionDirectory& name) {
  return name.state == log::DirectoryState::future;
}

/// Whether the cluster has no use for this copy, or has others to replicate it from.
bool is_replaceable(const CommittedMetadata& committed, const TopicPartition& partition) {
  if (committed.image == nullptr) return false;
  const metadata::Topic* topic = committed.image->topic(partition.topic);
  const metadata::Partition* state = topic ? topic->partition(partition.partition) : nullptr;
  return state == nullptr || state->replicas.size() > 1;
}

}  // namespace

runtime::Task<Result<std::string>> ReplicaDisposal::set_aside(TopicPartition partition,
                                                              std::string path,
                                                              log::DirectoryState state) {
  const bool deletes = state == log::DirectoryState::deleted;
  Result<std::string> to = co_await rename(std::move(partition), path, state);
  if (!to && deletes && has_cause(to.error(), Cause::no_space)) {
    Result<> removed = co_await environment_.disk.remove_all(path);
    if (removed) removed = co_await environment_.disk.sync_directory(health_.path());
    if (removed) co_return path;
  }
  if (!to && deletes && runtime::is_not_found(to.error())) co_return path;  // by purge()
  if (!to) {
    health_.fail(to.error(), "renaming a partition directory");
  } else if (deletes) {
    const bool is_full = co_await health_.is_full(environment_.disk);
    environment_.deletes.add(*to, is_full ? std::min(delay_, delete_delay_when_full) : delay_);
  }
  co_return to;
}

runtime::Task<Result<std::string>> ReplicaDisposal::remove(TopicPartition partition,
                                                           std::string path, Removal why) {
  if (why == Removal::reassigned && !MUTANT("K3")) {
    const bool has_saved = co_await may_have_saved_segments(environment_.disk, path);
    if (has_saved) why = Removal::unproven;
  }
  if (why != Removal::unproven) {
    logging::info("deleting a replica {}: directory={}",
                  why == Removal::reassigned ? "that was reassigned" : "of a deleted topic", path);
    co_return co_await set_aside(std::move(partition), path, log::DirectoryState::deleted);
  }
  CO_TRY(std::string stray, co_await set_aside(partition, path, log::DirectoryState::stray));
  logging::warn(
      "the metadata no longer assigns {} to this broker, but the replica may have records that no "
      "other has: renamed the directory to {}; it is deleted once a leader is found to have them",
      partition, stray);
  co_return stray;
}

runtime::Task<Result<std::string>> ReplicaDisposal::rename(TopicPartition partition,
                                                           std::string path,
                                                           log::DirectoryState state) {
  const std::string to = health_.path() + "/" +
                         log::directory_name(partition, state, Uuid::random(environment_.random));
  Result<> renamed = co_await environment_.disk.rename(path, to);
  if (!renamed && has_cause(renamed.error(), Cause::no_space)) {
    const bool released = co_await release_ballast(environment_, health_);
    if (released) renamed = co_await environment_.disk.rename(path, to);
  }
  CO_TRY(renamed);
  CO_TRY(co_await environment_.disk.sync_directory(health_.path()));
  if (state == log::DirectoryState::stray) environment_.strays[to] = std::move(partition);
  co_return to;
}

// ---- at startup ----

runtime::Task<bool> ReplicaDisposal::dispose_of(Unknown unknown, DeletedTopics& deleted) {
  if (!health_.online()) co_return true;
  const bool is_stray = unknown.name.state == log::DirectoryState::stray;
  if (!unknown.id) {
    if (is_stray) environment_.strays[unknown.path] = unknown.name.partition;
    if (is_stray) co_return true;
    co_return co_await dispose_of_unidentified(std::move(unknown), deleted.committed());
  }
  const bool is_deleted = co_await deleted.contains(*unknown.id);
  if (is_deleted || (is_future(unknown.name) && MUTANT("X3"))) {
    (void)co_await remove(unknown.name.partition, unknown.path, Removal::topic_deleted);
    co_return true;
  }
  if (!is_stray) co_return co_await keep_as_stray(std::move(unknown), deleted.committed());
  environment_.strays[unknown.path] = unknown.name.partition;
  co_return true;
}

runtime::Task<bool> ReplicaDisposal::dispose_of_unidentified(Unknown unknown,
                                                             CommittedMetadata committed) {
  const Result<bool> filled = co_await holds_data(environment_.disk, unknown.path);
  if (!filled) {
    if (runtime::is_not_found(filled.error())) co_return true;  // purge() has removed it
    health_.fail(filled.error(), "checking a partition without partition.metadata");
    co_return true;
  }
  if (!*filled) {  // a crash came before its first flush
    const Result<> removed = co_await environment_.disk.remove_all(unknown.path);
    if (!removed) health_.fail(removed.error(), "removing an empty partition");
    co_return true;
  }
  if (!unknown.was_flushed || is_future(unknown.name) ||
      is_replaceable(committed, unknown.name.partition)) {
    co_return co_await keep_as_stray(std::move(unknown), committed);
  }
  logging::error(
      "{}/partition.metadata: {}: the topic ID is unknown, so the partition stays offline. Stop "
      "the node and restore the file from a backup with the topic's current ID, or move the "
      "directory away to continue without its records",
      unknown.path, unknown.id.error().why);
  co_return false;
}

runtime::Task<bool> ReplicaDisposal::keep_as_stray(Unknown unknown,
                                                   const CommittedMetadata& committed) {
  const bool has_moved =
      unknown.id && committed.image != nullptr &&
      committed.image->partition(*unknown.id, unknown.name.partition.partition) != nullptr;
  const auto stray =
      co_await rename(unknown.name.partition, unknown.path, log::DirectoryState::stray);
  if (stray) co_await save_stray_high_watermark(environment_.disk, *stray, unknown.high_watermark);
  if (stray && has_moved) {
    logging::info(
        "partition {} is now on other brokers: renamed the directory to {}; it is deleted once the "
        "leader is found to have its records",
        unknown.name.partition, *stray);
  } else if (stray) {
    logging::warn(
        "unknown topic in {}/partition.metadata: renamed the directory to {}; delete it if you do "
        "not need its records",
        unknown.path, *stray);
  } else if (has_cause(stray.error(), Cause::no_space)) {
    logging::error(
        "unknown topic in {}/partition.metadata, and the disk is too full to rename the directory: "
        "a partition with this name stays offline until the next start",
        unknown.path);
    co_return is_future(unknown.name);
  } else if (!runtime::is_not_found(stray.error())) {
    health_.fail(stray.error(), "renaming a partition directory");
  }
  co_return true;
}

/// Errors are ignored here: the write that needed the space is tried again, and reports its own.
runtime::Task<> ReplicaDisposal::purge(DeletedTopics& deleted) {
  runtime::Disk& disk = environment_.disk;
  const auto entries = co_await disk.list(health_.path());
  if (!entries) co_return;
  for (const runtime::DirectoryEntry& entry : *entries) {
    const auto name = log::parse_directory_name(entry.name);
    if (!entry.is_directory || !name || name->partition.topic == log::metadata_topic_name) continue;
    std::string path = health_.path() + "/" + entry.name;
    if (name->state != log::DirectoryState::deleted) {
      const Result<TopicId> id = co_await read_topic_id(disk, path);
      if (!id) continue;
      if (!co_await deleted.contains(*id)) {
        (void)co_await empty_deleted_segments(disk, path);
        continue;
      }
      // Under its own name, the rest of an interrupted removal would look like a corrupt replica.
      path = (co_await rename(name->partition, path, log::DirectoryState::deleted)).value_or(path);
    }
    (void)co_await disk.remove_all(path);
  }
  (void)co_await disk.sync_directory(health_.path());
}

}  // namespace cairn::storage
