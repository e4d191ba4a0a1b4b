// SPDX-License-Identifier: Apache-2.0
// The files of a log directory other than its logs: the lock, meta.properties, the clean shutdown
// marker and the checkpoints. Invariant: the marker is deleted before anything that it covers can
// change (L29). Owner: DirectoryRoots.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <cairn/base/required.hpp>
#include <cairn/log/checkpoint.hpp>
#include <cairn/storage/environment.hpp>
#include <cairn/storage/journal_replay.hpp>
#include <cairn/storage/log_places.hpp>
#include <cairn/storage/meta_properties.hpp>

#include "deleted_topics.hpp"

namespace cairn::storage {

/// What must be known of a directory before its logs are loaded.
struct DirectoryStartState {
  std::optional<DirectoryId> id;
  bool online = true;
  bool clean = false;  // the last shutdown was clean
  bool journal_corrupt = false;
};

class DirectoryRoot {
 public:
  DirectoryRoot(Environment& environment, DirectoryHealth& health)
      : environment_(environment), health_(health) {}

  const std::string& path() const { return health_.path(); }
  bool online() const { return health_.online(); }

  /// Creates the directory if it is missing, locks it and reads meta.properties. An unusable
  /// directory is recorded as a Fault; one that another process has locked fails the start.
  runtime::Task<StartResult<>> lock();
  /// Checks meta.properties against these IDs, and writes the fields that are missing.
  runtime::Task<StartResult<>> format(std::string cluster_id, BrokerId node_id);
  /// As found or written; nothing if the directory is new.
  const std::optional<MetaProperties>& meta() const { return meta_; }

  /// Why the directory is unusable, as found during startup.
  struct Fault {
    Error error;
    std::string_view what;
  };
  const std::optional<Fault>& fault() const { return fault_; }
  void go_offline() { health_.fail(required(fault_).error, required(fault_).what); }

  /// The broker epoch in the marker; empty if there is no marker.
  runtime::Task<Result<std::optional<BrokerEpoch>>> read_clean_marker() const;
  /// The first call removes the clean marker and replays the journals. Later calls get its result.
  runtime::Task<DirectoryStartState> standing(CommittedMetadata committed);
  /// For a shutdown, after every shard has closed its journal.
  runtime::Task<> remove_journal_marker();
  runtime::Task<Result<>> write_clean_marker(BrokerEpoch broker_epoch);

  /// Replaces a checkpoint with the result of `lines`, unless it is unchanged. `lines` is called
  /// when the write starts, so concurrent calls write once, and older content never replaces newer.
  runtime::Task<Result<>> write_checkpoint(log::Checkpoint kind,
                                           std::function<runtime::Task<log::OffsetLines>()> lines);

  /// Flushes all files below the directory in one call, where the system supports that.
  bool can_sync_all() const { return lock_->can_sync_all(); }
  runtime::Task<Result<>> sync_all();
  /// As sync_all(), but returns false where the system does not support it.
  runtime::Task<Result<bool>> try_sync_all();
  void unlock() { lock_.reset(); }

 private:
  std::string file(std::string_view name) const { return path() + "/" + std::string(name); }
  runtime::Task<> read_identity();
  runtime::Task<StartResult<>> sync_parents();
  runtime::Task<Result<>> replay_journal(ReplayMode mode);
  runtime::Task<> free_space_for_replay(CommittedMetadata committed);
  /// Deletes the marker. Returns false if there was none.
  runtime::Task<Result<bool>> take_clean_marker();
  /// Deletes the marker durably, if there is one.
  runtime::Task<Result<>> remove_clean_marker();
  runtime::Task<Result<>> replace_checkpoint(log::Checkpoint kind, Bytes content);

  Environment& environment_;
  DirectoryHealth& health_;
  std::optional<Fault> fault_;
  std::unique_ptr<runtime::DirectoryLock> lock_;
  std::optional<MetaProperties> meta_;
  int created_levels_ = 0;  // directories at the end of its path that lock() has created
  bool empty_ = true;       // held no files of significance when it was locked
  runtime::Turn marker_turn_, sync_turn_;
  Result<> synced_;  // the first failure of sync_all(): the kernel reports it only once
  std::optional<bool> was_clean_;  // set once the marker was removed
  bool journal_corrupt_ = false;
  runtime::Turn checkpoint_turn_;  // their temporary files have fixed names
  std::array<std::uint64_t, log::checkpoints.size()> written_{};  // checksum and size of each
};

}  // namespace cairn::storage
