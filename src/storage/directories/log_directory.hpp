// SPDX-License-Identifier: Apache-2.0
// The logs of one directory of log.dirs: what was found of them at the start, how many there are,
// and whether the directory can be used. Owner: LogDirectories.
#pragma once

#include <array>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>

#include <cairn/log/checkpoint.hpp>
#include <cairn/runtime/permits.hpp>
#include <cairn/storage/environment.hpp>
#include <cairn/storage/log_directories.hpp>

#include "journal/journal.hpp"

namespace cairn::storage {

/// A cold start of very many logs would wait for the disk once for each small file. So the files of
/// this many logs are requested together.
inline constexpr std::size_t logs_prefetched_together = 256;

/// The logs of an unclean stop, while they recover. Shared with the metrics that show it.
struct DirectoryRecovery {
  std::deque<LogKey> queue;
  std::vector<std::shared_ptr<RecoveryProgress>> threads;  // what each is at; null: idle
  std::size_t left = 0;                                    // logs, those at work included
  Instant began{};
};

class LogDirectory {
 public:
  /// Of the logs in it, those of `share` are looked at. `index` is its place in log.dirs; behind
  /// them stands that of the metadata, if it is apart.
  LogDirectory(Environment& environment, std::string path, std::size_t index, ShardSlot share)
      : path(path),
        index(index),
        health(path, environment.limits),
        environment_(environment),
        share_(share) {}

  std::string file(std::string_view name) const { return path + "/" + std::string(name); }

  using Offsets = std::unordered_map<TopicPartition, Offset>;
  /// What a checkpoint says, as read, until the load.
  Offsets& offsets(log::Checkpoint kind) { return offsets_[static_cast<std::size_t>(kind)]; }
  /// The same of one partition.
  std::optional<Offset> checkpointed(log::Checkpoint kind, const TopicPartition& partition) const;
  /// A directory in this one. Those of partitions say of which topic they are.
  struct Listed {
    std::string name;
    Result<Bytes> partition_metadata;
  };
  /// Reads what a load needs to know: the checkpoints, and what is listed here. Only once; all who
  /// call return when it is done. False: the task was cancelled before.
  runtime::Task<bool> read();

  /// False, and offline from then on, once nothing of what was here is found at its path. A file
  /// that is missing alone proves no such thing.
  runtime::Task<bool> check_in_place();
  /// Without its logs.
  runtime::Task<DirectoryReport> report() const;
  void add_journal(runtime::Shard& shard, JournalOptions options, Journal::SyncAll sync_all);
  void expose(Metrics& metrics) const;

  const std::string path;
  const std::size_t index;
  DirectoryHealth health;
  std::optional<DirectoryId> id;  // once it is formatted
  bool cordoned = false;          // takes no new logs while another does
  bool clean = false;             // the last stop was
  bool loaded = false;            // wholly, so that a clean marker may be left
  std::size_t log_count = 0;
  std::vector<Listed> listed;         // as read, until the load
  std::set<TopicPartition> withheld;  // of which topic their records are, nobody knows
  std::shared_ptr<DirectoryRecovery> recovery = std::make_shared<DirectoryRecovery>();
  /// num.recovery.threads.per.data.dir. All shards use those of the first.
  std::optional<runtime::Permits> recovery_threads;
  std::optional<Journal> journal;  // of this shard; empty if it is switched off

 private:
  /// Leaves it empty if the checkpoint is missing or void.
  runtime::Task<> read_checkpoint(log::Checkpoint kind);
  runtime::Task<> read_listed();

  Environment& environment_;
  ShardSlot share_;
  bool reading_ = false;
  runtime::Latch read_;
  std::array<Offsets, log::checkpoints.size()> offsets_;
};

/// Bounds what a recovery reads of a busy log by its size, not by a minute of its throughput.
runtime::Task<> advance_recovery_point(std::shared_ptr<PartitionLog> log);

}  // namespace cairn::storage
