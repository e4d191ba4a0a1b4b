// SPDX-License-Identifier: Apache-2.0
// Flushes one shard's segments for a journal checkpoint, in steps. A journal write waits for
// whatever the device has accepted before it, so a step without urgency writes one small piece.
// Invariant: once it is complete without an error, every log is flushed up to its end at
// construction, or has released its entries itself. Owner: ShardJournal.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <vector>

#include <cairn/storage/journal_options.hpp>
#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

/// A log with entries in the journal.
struct JournaledLog {
  std::shared_ptr<PartitionLog> log;
  std::uint32_t releases = 0;  // of the log, when it got those entries

  /// The log may have been truncated, moved or removed since.
  bool is_released() const { return log->journal().releases() != releases; }
};

class CheckpointFlush {
 public:
  enum class Urgency : std::uint8_t {
    none,
    behind,   // the journal is filling faster than the checkpoint proceeds
    awaited,  // an operation waits for the checkpoint
    closing,  // the node shuts down, and serves no clients
  };
  /// Flushes the directory's file system. False: that is not possible here.
  using SyncAll = std::function<runtime::Task<Result<bool>>()>;

  struct Owner {
    Environment& environment;
    runtime::Context& context;
    const JournalOptions& options;
    const SyncAll& sync_all;
  };
  struct Progress {
    std::size_t logs_left = 0;
    std::uint64_t work_left = 0;  // in bytes
    Result<> result = {};
  };

  CheckpointFlush(Owner owner, std::vector<JournaledLog> logs);

  /// REQUIRES: progress().logs_left > 0.
  runtime::Task<> step(Urgency urgency);
  Progress progress() const { return {entries_.size() - next_, work_left_, result_}; }
  std::span<const JournaledLog> logs() const { return logs_; }

 private:
  struct Entry {
    const JournaledLog* of;
    FlushMark mark;
    std::uint64_t work;         // what is left of it, in bytes
    std::uint64_t pieces_left;  // a log that grows as fast as it is written must not take forever

    LogJournal& journal() const { return of->log->journal(); }
    bool is_done() const { return of->is_released() || of->log->flushed() >= mark.end.offset; }
  };

  std::span<Entry> take(std::size_t count);
  std::size_t group_size() const;
  runtime::Task<> write_one_piece();
  runtime::Task<> flush_in_parallel(std::span<Entry> entries, int width);
  runtime::Task<> flush_file_system(std::span<Entry> entries);
  runtime::Task<> flush(Entry& entry);
  void count(Entry& entry, std::uint64_t work);

  Owner owner_;
  const std::vector<JournaledLog> logs_;
  std::vector<Entry> entries_;
  std::size_t next_ = 0;
  std::uint64_t work_left_ = 0;
  Result<> result_;
};

}  // namespace cairn::storage
