// SPDX-License-Identifier: Apache-2.0
// The write-ahead journal of one shard in one log directory (ADR 0011). Appends go to their
// segments unflushed and are copied here; one record makes those of all partitions durable. A
// checkpoint flushes the segments and then releases the records. What the journal does not take,
// the log flushes itself, so a missing or full journal only costs speed.
//
//   absent --appends_before_creation appends--> active
//   active --idle, closed, or a write finds no space--> retiring --checkpoint, removal--> absent
//
// Invariant: a segment is not truncated, replaced, moved or removed while a live record refers to
// it. Owner: LogDirectory.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include <cairn/log/journal_policy.hpp>
#include <cairn/runtime/task_group.hpp>
#include <cairn/storage/partition_log.hpp>

#include "aligned_buffer.hpp"
#include "checkpoint_flush.hpp"
#include "journal_file.hpp"

namespace cairn::storage {

class Journal {
 public:
  /// What the journals of all shards in a log directory share.
  struct Device {
    CheckpointFlush::SyncAll sync_all;
    /// Reports to the directory's log::WritePath, and returns its is_direct().
    std::function<runtime::Task<bool>(log::JournalLoad)> report;
  };

  /// `options.max_bytes` is this journal's own limit.
  Journal(Environment& environment, runtime::Context& context, DirectoryHealth& health,
          std::string path, JournalOptions options, Device device);

  /// Copies an append. Returns the number of its record, or 0 if the journal does not take it.
  /// `previous_record` is the last one that this log got.
  std::uint64_t add(PartitionLog& log, std::uint64_t previous_record,
                    const log::JournalEntry& entry, std::span<const BytesView> batches);
  /// False: the record will not be written, or the task was cancelled.
  runtime::Task<bool> wait_durable(std::uint64_t record);
  /// Afterwards no replay applies `record` or an earlier one. Also works in a cancelled task.
  runtime::Task<Result<>> release(std::uint64_t record);
  /// Called periodically: releases everything, and removes a journal that was not used.
  runtime::Task<> tidy();
  /// Releases everything and removes the file. The journal takes nothing more.
  runtime::Task<Result<>> close();

  std::uint64_t size() const { return file_ ? file_->size() : 0; }

 private:
  enum class State : std::uint8_t { absent, active, retiring };
  using Logs = std::vector<std::shared_ptr<PartitionLog>>;

  struct Record {
    std::uint64_t sequence = 0;
    std::uint64_t offset = 0;  // in the file
    AlignedBuffer buffer;
  };
  struct UsedExtent {
    std::uint64_t offset = 0;
    std::uint64_t first_record = 0;
  };
  /// Where the next record goes.
  struct Place {
    std::uint64_t offset = 0;
    std::uint64_t room = 0;  // up to the end of its extent
    bool is_taken = false;   // by the last pending record, which still gathers appends
  };
  /// Record numbers. They rise over all files of this journal.
  struct Progress {
    std::uint64_t last = 0;
    std::uint64_t durable = 0;
    std::uint64_t checkpointed = 0;  // the latest checkpoint began with it
    std::uint64_t released = 0;
    std::uint64_t at_last_tidy = 0;

    /// Asserts released <= durable <= last, and released <= checkpointed <= last.
    void check() const;
  };

  struct Routing {
    log::JournalMeter meter;
    bool is_direct = false;  // large appends bypass the journal
    bool is_reporting = false;
  };
  /// The background tasks that run, and the operations that wait for a checkpoint.
  struct Activity {
    bool writing = false, growing = false, checkpointing = false;
    int releases = 0;
  };

  bool is_worth_copying(std::size_t bytes);
  runtime::Task<> report(log::JournalLoad load);
  bool begin_record(std::size_t first_entry);
  void end_record();
  runtime::Task<> write_records();
  void note_write_failure(const Error& error);

  void plan_maintenance();
  std::uint64_t checkpoint_threshold(std::size_t logs) const;
  bool is_exhausted() const { return !used_.empty() && free_.empty() && !activity_.growing; }
  bool wants_extent() const;
  runtime::Task<> grow();
  runtime::Task<Result<>> add_extent();
  runtime::Task<Result<>> create_file();
  runtime::Task<> checkpoint_in_background();
  runtime::Task<Result<>> checkpoint();
  runtime::Task<Result<>> flush_logs(const Logs& logs);
  runtime::Task<Result<>> remove_file();

  Environment& environment_;
  DirectoryHealth& health_;
  const std::string path_;
  JournalOptions options_;
  const std::uint32_t largest_extent_;
  Device device_;
  Routing routing_;
  State state_ = State::absent;
  std::shared_ptr<JournalFile> file_;
  std::deque<std::uint64_t> free_;  // offsets of extents
  std::deque<UsedExtent> used_;     // the oldest first
  Place place_;
  std::deque<Record> pending_;  // not written yet
  std::vector<AlignedBuffer> spare_;
  Progress progress_;
  Logs dirty_;  // with records since the latest checkpoint began
  int refused_ = 0;
  Instant may_grow_at_{};
  Activity activity_;
  runtime::Event written_;
  runtime::Turn checkpoint_turn_;
  runtime::TaskGroup tasks_;  // never cancelled: each ends by itself
};

}  // namespace cairn::storage
