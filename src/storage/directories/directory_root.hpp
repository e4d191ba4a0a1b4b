// SPDX-License-Identifier: Apache-2.0
// What a log directory holds once, beside its logs: the lock, meta.properties, the clean marker and
// the checkpoint files. Invariant: the marker is deleted before anything that it vouches for is
// believed to change (L29). Owner: DirectoryRoots.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <cairn/log/checkpoint.hpp>
#include <cairn/storage/environment.hpp>
#include <cairn/storage/log_places.hpp>
#include <cairn/storage/meta_properties.hpp>

namespace cairn::storage {

/// What must be known of a directory before its logs are loaded.
struct DirectoryStanding {
  std::optional<DirectoryId> id;
  bool online = true;
  bool clean = false;  // the last stop was
};

class DirectoryRoot {
 public:
  DirectoryRoot(Environment& environment, DirectoryHealth& health)
      : environment_(environment), health_(health) {}

  const std::string& path() const { return health_.path(); }
  bool online() const { return health_.online(); }

  /// Makes the directory if it is missing, locks it and reads whose it is. Why it cannot be used is
  /// noted as its fault; one that is in use refuses the start.
  runtime::Task<StartResult<>> lock();
  /// Checks what was found against these, and writes what is missing of meta.properties.
  runtime::Task<StartResult<>> format(std::string cluster_id, BrokerId node_id);
  /// As found or written; nothing if the directory is new.
  const std::optional<MetaProperties>& meta() const { return meta_; }

  /// Why it cannot be used, as far as the start has found out.
  struct Fault {
    Error error;
    std::string_view what;
  };
  const std::optional<Fault>& fault() const { return fault_; }
  void go_offline() { health_.fail(fault_->error, fault_->what); }

  /// What the marker says; nothing if there is none.
  runtime::Task<Result<std::optional<BrokerEpoch>>> read_clean_marker() const;
  /// The first call takes the clean marker and replays the journals. Its answer holds for all.
  runtime::Task<DirectoryStanding> standing();
  runtime::Task<Result<>> write_clean_marker(BrokerEpoch broker_epoch);

  /// Replaces a checkpoint, unless it holds just that already, by what `lines` says when its turn
  /// has come: calls that wait together write once, and no older content follows a newer one.
  runtime::Task<Result<>> write_checkpoint(log::Checkpoint kind,
                                           std::function<runtime::Task<log::OffsetLines>()> lines);

  /// Of all files below it, at once, where the system can.
  bool can_sync_all() const { return lock_->can_sync_all(); }
  runtime::Task<Result<>> sync_all();
  /// The same; false where the system cannot.
  runtime::Task<Result<bool>> try_sync_all();
  void unlock() { lock_.reset(); }

 private:
  std::string file(std::string_view name) const { return path() + "/" + std::string(name); }
  runtime::Task<> read_identity();
  runtime::Task<> keep_name();
  runtime::Task<Result<>> replay_journal(bool clean);
  /// Deletes the marker. False: there was none.
  runtime::Task<Result<bool>> take_clean_marker();
  /// For good, if there is one.
  runtime::Task<Result<>> remove_clean_marker();
  runtime::Task<Result<>> replace_checkpoint(log::Checkpoint kind, Bytes content);

  Environment& environment_;
  DirectoryHealth& health_;
  std::optional<Fault> fault_;
  std::unique_ptr<runtime::DirectoryLock> lock_;
  std::optional<MetaProperties> meta_;
  bool empty_ = true;  // when it was locked: nothing of anyone's in it
  runtime::Turn marker_turn_, sync_turn_;
  Result<> synced_;  // the first failure of sync_all(): the kernel reports it only once
  std::optional<bool> was_clean_;  // once the marker was taken
  runtime::Turn checkpoint_turn_;  // their temporary files have fixed names
  std::array<std::uint64_t, log::checkpoints.size()> written_{};  // checksum and size of each
};

}  // namespace cairn::storage
