// SPDX-License-Identifier: Apache-2.0
#include "directory_root.hpp"

#include <algorithm>

#include <cairn/base/crc32c.hpp>
#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/names.hpp>

#include "ballast.hpp"
#include "replica_disposal.hpp"

namespace cairn::storage {

namespace {

/// Files that may exist in an unformatted directory, or that `rm *` leaves behind.
bool is_harmless(std::string_view name) {
  constexpr std::string_view unfinished = ".tmp";  // left by a crash or a full disk
  if (name.ends_with(unfinished)) name.remove_suffix(unfinished.size());
  return name == log::file_names::lock || name == log::file_names::bootstrap ||
         name == log::file_names::meta_properties || name == log::file_names::clean_shutdown ||
         name == ballast_file || name == "cairn-metadata-offset" || name == "lost+found";
}

/// How many directories at the end of the path do not exist.
runtime::Task<int> count_missing_levels(runtime::Disk& disk, std::string path) {
  int levels = 0;
  for (; path.size() > 1; path = runtime::parent_directory(path)) {
    const auto status = co_await disk.stat(path);
    if (status && status->exists) break;
    ++levels;
  }
  co_return levels;
}

}  // namespace

// ---- lock and identity ----

runtime::Task<StartResult<>> DirectoryRoot::lock() {
  created_levels_ = co_await count_missing_levels(environment_.disk, path());
  const Result<> made = co_await environment_.disk.create_directory(path());
  if (!made) {
    fault_ = {made.error(), "cannot be created"};
    co_return StartResult<>();
  }
  auto locked = co_await environment_.disk.lock(file(log::file_names::lock));
  if (locked || runtime::is_no_space(locked.error())) {
    // The metadata log needs space before any partition is loaded.
    const bool released = co_await release_ballast_if_short(environment_, health_);
    if (released && !locked) locked = co_await environment_.disk.lock(file(log::file_names::lock));
  }
  if (locked) {
    lock_ = std::move(*locked);
    co_await read_identity();
  } else if (runtime::is_locked(locked.error())) {
    co_return cannot_start("log.dirs: {} is in use by another process; stop it or choose another",
                           path());
  } else {
    fault_ = {locked.error(), "cannot be locked"};
  }
  co_return StartResult<>();
}

runtime::Task<> DirectoryRoot::read_identity() {
  const auto entries = co_await environment_.disk.list(path());
  if (!entries) {
    fault_ = {entries.error(), "cannot be listed"};
    co_return;
  }
  empty_ = std::ranges::all_of(
      *entries, [](const runtime::DirectoryEntry& entry) { return is_harmless(entry.name); });
  const auto content =
      co_await runtime::read_file(environment_.disk, file(log::file_names::meta_properties));
  if (!content) {
    if (runtime::is_not_found(content.error())) co_return;
    fault_ = {content.error(), "has a meta.properties that cannot be read"};
    co_return;
  }
  auto meta = decode_meta_properties(*content);
  if (meta) {
    meta_ = std::move(*meta);
  } else {  // even if empty: its siblings may belong to another node
    fault_ = {meta.error(), "has an invalid meta.properties"};
  }
}

runtime::Task<StartResult<>> DirectoryRoot::format(std::string cluster_id, BrokerId node_id) {
  const std::string name = file(log::file_names::meta_properties);
  if (cluster_id.empty() && meta_) cluster_id = meta_->cluster_id;
  if (meta_) {
    if (meta_->node_id != node_id) {
      co_return cannot_start("node.id is {}, but {} has {}; change node.id or the directory",
                             node_id, name, meta_->node_id);
    }
    if (meta_->cluster_id != cluster_id && !meta_->cluster_id.empty()) {
      co_return cannot_start("this node belongs to cluster {}, but {} has cluster ID {}",
                             cluster_id, name, meta_->cluster_id);
    }
    const bool complete = meta_->cluster_id == cluster_id;
    if (meta_->directory_id && complete) co_return StartResult<>();
  } else if (!empty_) {
    co_return cannot_start(
        "{} is not empty and not a log directory (it has no meta.properties): if it was one, "
        "restore that file from a backup; otherwise empty it or choose another",
        path());
  }
  if (!meta_) {  // the data that a marker covered no longer exists
    const Result<> removed = co_await remove_clean_marker();
    if (!removed) co_return cannot_start("{}: {}", path(), removed.error().why);
  }
  MetaProperties meta = meta_.value_or(MetaProperties());
  meta.cluster_id = cluster_id;
  meta.node_id = node_id;
  if (!meta.directory_id) meta.directory_id = Uuid::random(environment_.random);
  // First, so that a formatted directory is durable.
  if (auto synced = co_await sync_parents(); !synced) co_return synced;
  Bytes content = encode_meta_properties(meta);
  const Result<> written =
      co_await runtime::replace_file(environment_.disk, name, std::move(content));
  if (!written) co_return cannot_start("{} cannot be written: {}", name, written.error().why);
  meta_ = std::move(meta);
  co_return StartResult<>();
}

/// A power loss can remove a new directory with all its files unless its parent was synced. The
/// other parents may be unreadable or read-only.
runtime::Task<StartResult<>> DirectoryRoot::sync_parents() {
  int level = 0;
  for (std::string above = path(); above.size() > 1 && above != "."; ++level) {
    above = runtime::parent_directory(above);
    const Result<> synced = co_await environment_.disk.sync_directory(above);
    if (synced) continue;
    if (level < created_levels_) {
      co_return cannot_start("{} cannot be synced: {}", above, synced.error().why);
    }
    logging::warn("{} cannot be synced: {}", above, synced.error().why);
  }
  co_return StartResult<>();
}

// ---- the clean marker ----

runtime::Task<Result<std::optional<BrokerEpoch>>> DirectoryRoot::read_clean_marker() const {
  const auto content =
      co_await runtime::read_file(environment_.disk, file(log::file_names::clean_shutdown));
  if (content) co_return log::decode_clean_marker(*content);
  if (runtime::is_not_found(content.error())) co_return std::nullopt;
  co_return std::unexpected(content.error());
}

runtime::Task<DirectoryStartState> DirectoryRoot::standing(CommittedMetadata committed) {
  const auto turn = co_await marker_turn_.begin();
  if (online() && !was_clean_) {
    const Result<bool> clean = co_await take_clean_marker();
    if (clean) {
      was_clean_ = *clean;
      // A clean stop removes its journals. A journal beside the marker predates that stop.
      const ReplayMode mode = *clean ? ReplayMode::discard : ReplayMode::apply;
      Result<> replayed = co_await replay_journal(mode);
      if (!replayed && has_cause(replayed.error(), Cause::no_space)) {
        co_await free_space_for_replay(std::move(committed));
        replayed = co_await replay_journal(mode);
      }
      if (!replayed) health_.fail(replayed.error(), "journal replay");
    } else {
      health_.fail(clean.error(), "clean shutdown marker");
    }
  }
  co_return DirectoryStartState{.id = meta_ ? meta_->directory_id : std::nullopt,
                                .online = online(),
                                .clean = was_clean_.value_or(false),
                                .journal_corrupt = journal_corrupt_};
}

runtime::Task<Result<>> DirectoryRoot::replay_journal(ReplayMode mode) {
  CO_TRY(const auto journals,
         co_await replay_journals(environment_.disk, path(), mode, lock_.get()));
  for (const ReplayedJournal& one : journals) {
    if (mode == ReplayMode::discard) {
      logging::error(
          "the journal was not replayed, because another program used the log directory after a "
          "crash: acknowledged records may be missing from this broker's logs. The journal is "
          "kept as {}. Check that other replicas have the records, then delete the file",
          one.kept_as);
    } else if (!one.damage.empty()) {
      journal_corrupt_ = true;
      logging::error(
          "the journal is corrupt, and acknowledged records may be missing: file={}: {}; replayed "
          "its intact records (batches={} restored={}) and kept it as {}",
          one.file, one.damage, one.batches, one.missing, one.kept_as);
    } else {
      if (one.lacks_header_copy) {
        logging::warn("one copy of the journal's header is corrupt; check the disk: file={}",
                      one.file);
      }
      logging::info("replayed the journal: file={} batches={} restored={}", one.file, one.batches,
                    one.missing);
    }
  }
  co_return Result<>();
}

runtime::Task<> DirectoryRoot::free_space_for_replay(CommittedMetadata committed) {
  logging::warn(
      "the disk is too full to replay the journal: removing deleted data and retrying. If that "
      "fails, free space on the disk and restart the node; do not delete the journal: directory={}",
      path());
  co_await release_ballast(environment_, health_);
  (void)co_await trim_journals(environment_.disk, path());
  DeletedTopics deleted(environment_, std::move(committed));
  ReplicaDisposal disposal(environment_, health_);
  co_await disposal.purge(deleted);
}

runtime::Task<> DirectoryRoot::remove_journal_marker() {
  if (!online() || !was_clean_) co_return;  // another process may hold the directory
  const Result<> removed = co_await storage::remove_journal_marker(environment_.disk, path());
  if (removed) co_return;
  logging::warn("cannot remove the journal marker: directory={} cause={}", path(),
                removed.error().why);
}

runtime::Task<Result<>> DirectoryRoot::sync_all() {
  const auto turn = co_await sync_turn_.begin();
  if (synced_) synced_ = co_await lock_->sync_all();
  co_return synced_;
}

runtime::Task<Result<bool>> DirectoryRoot::try_sync_all() {
  if (!can_sync_all()) co_return false;
  CO_TRY(co_await sync_all());
  co_return true;
}

runtime::Task<Result<bool>> DirectoryRoot::take_clean_marker() {
  CO_TRY(const std::optional<BrokerEpoch> marked, co_await read_clean_marker());
  if (marked && MUTANT("L29")) co_return true;
  if (marked) {
    CO_TRY(co_await remove_clean_marker());
  } else {  // an unflushed removal could be undone by a power loss
    CO_TRY(co_await environment_.disk.sync_directory(path()));
  }
  co_return marked.has_value();
}

runtime::Task<Result<>> DirectoryRoot::remove_clean_marker() {
  const Result<> removed = co_await environment_.disk.remove(file(log::file_names::clean_shutdown));
  if (!removed) co_return runtime::is_not_found(removed.error()) ? Result<>() : removed;
  co_return co_await environment_.disk.sync_directory(path());
}

runtime::Task<Result<>> DirectoryRoot::write_clean_marker(BrokerEpoch epoch) {
  co_return co_await runtime::replace_file(environment_.disk, file(log::file_names::clean_shutdown),
                                           log::encode_clean_marker(epoch));
}

// ---- checkpoints ----

runtime::Task<Result<>> DirectoryRoot::write_checkpoint(
    log::Checkpoint kind, std::function<runtime::Task<log::OffsetLines>()> lines) {
  const auto turn = co_await checkpoint_turn_.begin();
  if (!online()) co_return fail(ErrorCode::kafka_storage_error, "the log directory is offline");
  const log::OffsetLines said = co_await lines();
  co_return co_await replace_checkpoint(kind, said.file());
}

runtime::Task<Result<>> DirectoryRoot::replace_checkpoint(log::Checkpoint kind, Bytes content) {
  const std::uint64_t mark = std::uint64_t{crc32c(content)} << 32 | (content.size() & 0xffffffff);
  std::uint64_t& last = written_[static_cast<std::size_t>(kind)];
  if (last == mark) co_return Result<>();
  std::string name = file(log::file_name(kind));
  CO_TRY(co_await runtime::replace_file(environment_.disk, std::move(name), std::move(content)));
  last = mark;
  co_return Result<>();
}

}  // namespace cairn::storage
