// SPDX-License-Identifier: Apache-2.0
// The write-ahead journal of a log directory (ADR 0011). Appends go to their segments unflushed,
// and each shard's ShardJournal submits a copy; one record makes those of all partitions and shards
// durable. A checkpoint flushes the segments and then releases the records.
//
//   absent --a shard asks for room--> active
//   active --idle, closed, or a write finds no space--> retiring --checkpoint, removal--> absent
//
// On a slow device, the writes of several records overlap (ADR 0020). Invariants: records become
// durable in order; a record is released only after every shard has flushed the segments that it
// refers to. Owner: the first shard's LogDirectory; it is used on that shard alone.
#pragma once

#include <deque>
#include <memory>
#include <vector>

#include <cairn/log/journal_policy.hpp>
#include <cairn/runtime/shard.hpp>

#include "aligned_buffer.hpp"
#include "device_budget.hpp"
#include "journal_file.hpp"
#include "shard_journal.hpp"

namespace cairn::storage {

class Journal {
 public:
  Journal(Environment& environment, runtime::Shard& shard, DirectoryHealth& health,
          JournalOptions options);

  runtime::Shard& shard() { return shard_; }
  DeviceBudget& budget() { return budget_; }
  /// These take part in every checkpoint.
  void serve(std::vector<ShardJournal*> shards) { shards_ = std::move(shards); }

  /// Creates or grows the file if necessary. Returns whether append() can succeed now.
  runtime::Task<bool> make_room();
  /// Copies the entries before it suspends. Returns the number of their record once that is
  /// durable, or 0 if it will not be.
  runtime::Task<std::uint64_t> append(BytesView entries, std::size_t new_dirty_logs);
  /// Takes a shard's appends since its last call.
  JournalAdvice advise(const log::AppendVolume& volume);
  /// Afterwards no replay applies what was appended before the call.
  runtime::Task<Result<>> release_all();
  /// Called periodically: releases everything, and removes a journal that was not used.
  runtime::Task<> tidy();
  /// Releases everything and removes the file. The journal takes nothing more.
  runtime::Task<Result<>> close();

  std::uint64_t size() const { return file_ ? file_->size() : 0; }
  /// How many writes may be in flight.
  std::size_t depth() const;

 private:
  enum class State : std::uint8_t { absent, active, retiring };

  struct Record {
    std::uint64_t sequence = 0;
    std::uint64_t offset = 0;  // in the file
    std::size_t length = 0;    // without padding, once it has ended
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
    log::WriteOrder written;
    std::uint64_t checkpointed = 0;  // the latest checkpoint began with it
    std::uint64_t released = 0;
    std::uint64_t at_last_tidy = 0;

    std::uint64_t durable() const { return written.durable(); }
    /// Asserts released <= durable <= last, and released <= checkpointed <= last.
    void check() const;
  };

  /// Of a checkpoint, as of its beginning.
  struct Pace {
    std::size_t covered_extents = 0;
    std::uint64_t allowance = 0;  // bytes that the journal may gain meanwhile
  };
  /// The background tasks that run, and the operations that wait for a checkpoint.
  struct Activity {
    bool starting_writer = false, confirming = false, growing = false, checkpointing = false;
    bool is_wanted = false;  // a shard has asked for room since the file was removed
    int releases = 0;
  };

  std::string path() const;
  bool is_open() const { return state_ == State::active && !is_closing(); }
  bool is_closing() const { return options_.max_bytes == 0; }
  bool begin_record(std::size_t first_entries);
  void end_record();
  void take_extent();
  bool may_write() const;
  void start_writer();
  runtime::Task<> write_records();
  runtime::Task<> write_first_pending();
  runtime::Task<> confirm_when_idle();
  void note_write_failure(const Error& error);
  void check_extents() const;

  void plan_maintenance();
  std::uint64_t checkpoint_threshold() const;
  bool is_exhausted() const { return !used_.empty() && free_.empty() && !activity_.growing; }
  bool wants_extent() const;
  runtime::Task<> grow();
  runtime::Task<Result<>> add_extent();
  runtime::Task<Result<>> create_file();
  runtime::Task<> checkpoint_in_background();
  runtime::Task<Result<>> checkpoint();
  runtime::Task<Result<>> flush_logs(std::uint64_t last);
  CheckpointFlush::Urgency urgency(const Pace& pace, double done) const;
  runtime::Task<Result<>> release_flushed(std::uint64_t last, bool removes);
  runtime::Task<Result<>> remove_file();

  Environment& environment_;
  runtime::Shard& shard_;
  DirectoryHealth& health_;
  JournalOptions options_;
  const std::uint32_t largest_extent_;
  std::vector<ShardJournal*> shards_;
  DeviceBudget budget_;
  log::JournalMeter meter_;
  log::WritePath write_path_;
  log::WriteDepth depth_;
  State state_ = State::absent;
  std::shared_ptr<JournalFile> file_;
  std::deque<std::uint64_t> free_;  // offsets of extents
  std::deque<UsedExtent> used_;     // the oldest first
  Place place_;
  std::deque<Record> pending_;  // not written yet
  std::vector<AlignedBuffer> spare_;
  Progress progress_;
  std::size_t dirty_logs_ = 0;  // of all shards, since the latest checkpoint began
  Instant may_grow_at_{};
  Activity activity_;
  runtime::Event written_, grown_;
  runtime::Turn checkpoint_turn_;
  runtime::TaskGroup tasks_;  // never cancelled: each ends by itself
};

}  // namespace cairn::storage
