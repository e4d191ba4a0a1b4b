// SPDX-License-Identifier: Apache-2.0
// The logs of one directory of log.dirs: those found at startup, their count, and the directory's
// health. Owner: LogDirectories.
#pragma once

#include <array>
#include <chrono>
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
#include "replica_disposal.hpp"
#include "scrubber.hpp"

namespace cairn::storage {

/// A cold start of very many logs would wait for the disk once for each small file. So the files of
/// this many logs are requested together.
inline constexpr std::size_t logs_prefetched_together = 256;

/// The logs of an unclean stop, while they recover. Shared with the metrics that show it.
struct DirectoryRecovery {
  std::deque<LogKey> queue;
  std::vector<std::shared_ptr<RecoveryProgress>> threads;  // each thread's progress; null: idle
  std::size_t left = 0;                                    // logs, including those in progress
  Instant began{};
};

class LogDirectory {
 public:
  /// Only the logs that `share` owns are loaded. `index` is the position in log.dirs; a separate
  /// metadata directory comes last.
  LogDirectory(Environment& environment, Metrics& metrics, std::string path, std::size_t index,
               ShardSlot share)
      : path(path),
        index(index),
        health(path, environment.limits),
        disposal(environment, health),
        scrubber(environment, health, metrics),
        environment_(environment),
        share_(share) {}

  std::string file(std::string_view name) const { return path + "/" + std::string(name); }

  using Offsets = std::unordered_map<TopicPartition, Offset>;
  /// A checkpoint's content as read at startup. Valid until the logs are loaded.
  Offsets& offsets(log::Checkpoint kind) { return offsets_[static_cast<std::size_t>(kind)]; }
  /// The checkpointed offset of one partition.
  std::optional<Offset> checkpointed(log::Checkpoint kind, const TopicPartition& partition) const;
  /// A subdirectory, with its topic ID if it belongs to a partition.
  struct Listed {
    std::string name;
    Result<Bytes> partition_metadata;
  };
  /// Reads the checkpoints and the directory listing for the load. The work is done once, and every
  /// caller waits for it. Returns false if the task was cancelled first.
  runtime::Task<bool> read();

  /// Returns false, and takes the directory offline, if none of its content exists at its path any
  /// more. A single missing file is not sufficient.
  runtime::Task<bool> check_in_place();
  /// The directory's report, without its logs.
  runtime::Task<DirectoryReport> report() const;
  void add_journal(runtime::Shard& shard, JournalOptions options,
                   CheckpointFlush::SyncAll sync_all);
  /// `all` is this directory on each shard. They use the journal of the first.
  void share_journal(const std::vector<LogDirectory*>& all);
  /// Called periodically. The first shard checkpoints the journal.
  runtime::Task<> tidy_journal();
  /// Waits until no replay writes to the logs that were removed. A failure takes the directory
  /// offline.
  runtime::Task<> settle_journal_releases();
  void expose(Metrics& metrics) const;
  void expose_recovery(Metrics& metrics) const;
  /// Logs the progress of the recovery until it ends.
  runtime::Task<> report_recovery() const;
  /// Takes over the settings that may change at run time.
  void configure(const config::LogConfig& config, std::chrono::milliseconds file_delete_delay);
  /// Disposes of a listed partition that the metadata does not assign to this broker.
  runtime::Task<> dispose_of(ReplicaDisposal::Unknown unknown, DeletedTopics& deleted);
  /// The periodic check of the disk. Returns true if it needs space at once: it is full, or has
  /// filled while deletions waited for a controller.
  runtime::Task<bool> check_space();

  const std::string path;
  const std::size_t index;
  DirectoryHealth health;
  ReplicaDisposal disposal;
  Scrubber scrubber;
  std::optional<DirectoryId> id;  // once it is formatted
  bool cordoned = false;          // gets new logs only if no other directory can
  bool avoided = false;           // the same, because its disk is unhealthy
  bool journal_corrupt = false;   // at this start
  bool clean = false;             // the last shutdown was clean
  bool loaded = false;            // completely, so that a clean marker may be written
  std::size_t log_count = 0;
  std::vector<Listed> listed;  // as read, until the load
  Offsets vanished;            // high watermarks of partitions that had records, and were not found
  std::set<TopicPartition> withheld;  // partitions whose topic ID is unknown
  std::shared_ptr<DirectoryRecovery> recovery = std::make_shared<DirectoryRecovery>();
  /// num.recovery.threads.per.data.dir. All shards use those of the first.
  std::optional<runtime::Permits> recovery_threads;
  std::optional<ShardJournal> journal;  // empty if it is disabled

 private:
  /// Leaves it empty if the checkpoint is missing or invalid.
  runtime::Task<> read_checkpoint(log::Checkpoint kind);
  runtime::Task<> read_listed();

  Environment& environment_;
  ShardSlot share_;
  std::unique_ptr<Journal> shared_journal_;  // only on the first shard
  bool reading_ = false;
  runtime::Latch read_;
  std::array<Offsets, log::checkpoints.size()> offsets_;
};

/// Bounds what a recovery reads of a busy log by its size, not by a minute of its throughput.
runtime::Task<> advance_recovery_point(std::shared_ptr<PartitionLog> log);

}  // namespace cairn::storage
