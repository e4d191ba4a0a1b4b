// SPDX-License-Identifier: Apache-2.0
// One shard's side of a log directory's write-ahead journal (ADR 0011). It gathers the appends of
// one turn of the event loop into a submission, and sends that to the Journal on the first shard.
// What the journal does not take, the log flushes itself, so a missing or full journal only costs
// speed.
//
// Invariant: a segment is not truncated, replaced or moved while a replay would write to it, and a
// removed log gets no namesake until then. Owner: LogDirectory.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include <cairn/log/journal_policy.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/storage/partition_log.hpp>

#include "checkpoint_flush.hpp"
#include "flush_group.hpp"
#include "write_behind.hpp"

namespace cairn::storage {

class Journal;

/// What the Journal has measured of its device.
struct JournalAdvice {
  log::AppendPath path = log::AppendPath::journal;  // of large appends
  bool overlaps_writes = false;
};

class ShardJournal {
 public:
  ShardJournal(Environment& environment, runtime::Shard& shard, const JournalOptions& options,
               CheckpointFlush::SyncAll sync_all, Journal& journal);

  runtime::Shard& shard() { return shard_; }
  /// `journal` serves this many shards. REQUIRES: nothing was added yet.
  void share(Journal& journal, std::size_t shards);
  /// Runs a step of background work within the device's budget.
  runtime::Task<> in_background(DeviceBudget::Step step);

  // --- called by the logs ---

  /// Copies an append. Returns the number of its submission, or 0 if the journal does not take it.
  /// `previous` is the last number that this log got.
  std::uint64_t add(PartitionLog& log, std::uint64_t previous, const log::JournalEntry& entry,
                    std::span<const BytesView> batches);
  /// Waits until this submission and all earlier ones are durable, or their logs were told that
  /// they are not. False: the task was cancelled.
  runtime::Task<bool> wait_for(std::uint64_t submission);
  bool is_answered(std::uint64_t submission) const { return submission <= numbers_.answered; }
  bool overlaps_writes() const { return routing_.advice.overlaps_writes; }
  /// Where that is the path of large appends, waits until other logs are ready to flush too.
  runtime::Task<> prepare_flush(LogJournal& log);
  /// Whether no replay applies this submission, because a checkpoint has released it.
  bool is_released(std::uint64_t submission) const { return submission <= numbers_.released; }
  /// Adds an entry for which is_release() holds. settle_releases() waits until it takes effect.
  void add_release(const log::JournalEntry& entry);
  /// Also works in a cancelled task.
  runtime::Task<Result<>> settle_releases();

  // --- called by the Journal, one checkpoint at a time ---

  /// The checkpoint covers the journal's records up to `last_record`.
  CheckpointFlush::Progress begin_checkpoint(std::uint64_t last_record);
  runtime::Task<CheckpointFlush::Progress> continue_checkpoint(CheckpointFlush::Urgency urgency);
  void end_checkpoint(const Result<>& outcome);

  // --- called by the directory ---

  /// Called periodically, to free what an idle shard does not need.
  void tidy();
  /// Closes the Journal for all shards.
  runtime::Task<Result<>> close();

 private:
  struct Submission {
    std::uint64_t number = 0;
    Bytes entries = {};
    std::vector<std::shared_ptr<PartitionLog>> logs = {};  // with appends in it
    std::size_t new_dirty_logs = 0;  // of those, the ones without an earlier entry to checkpoint
    bool has_release = false;
    std::optional<std::uint64_t> record = {};  // the journal's response; 0: it was rejected
  };
  /// Submissions are numbered from 1.
  struct Numbers {
    std::uint64_t last = 0;
    std::uint64_t gathering = 0;     // takes further entries; 0: none does
    std::uint64_t answered = 0;      // with all earlier ones
    std::uint64_t checkpointed = 0;  // the last one when the latest checkpoint began
    std::uint64_t releasing = 0;     // up to here, once that checkpoint succeeds
    std::uint64_t released = 0;
    std::uint64_t last_release = 0, rejected_release = 0, settled_release = 0;
    std::uint64_t highest_record = 0;  // of the answered ones

    /// Asserts the order of these numbers.
    void check() const;
  };
  struct Admission {
    bool is_open = false;  // the journal had room at the last contact
    bool is_closed = false;
    bool is_asking = false;
    int refused = 0;  // appends since the last request for room
    std::size_t unanswered_bytes = 0;
  };
  struct Routing {
    JournalAdvice advice;
    log::AppendVolume volume;  // since the last report
    Instant next_report{};
  };

  bool is_worth_copying(std::size_t bytes);
  runtime::Task<> report(log::AppendVolume volume);
  void note_refusal();
  runtime::Task<> ask_for_room();
  Submission& add_entry(const log::JournalEntry& entry);
  runtime::Task<> submit(Submission& submission);
  void finish_answered();
  runtime::Task<> await_releases(Result<>& outcome);

  Environment& environment_;
  runtime::Shard& shard_;
  const JournalOptions options_;
  const CheckpointFlush::SyncAll sync_all_;
  Journal* journal_;
  std::deque<Submission> submissions_;  // the oldest first
  std::vector<Submission> spare_;
  Numbers numbers_;
  Admission admission_;
  Routing routing_;
  std::vector<JournaledLog> dirty_;  // with appends since the latest checkpoint began
  std::optional<CheckpointFlush> checkpoint_;
  FlushGroup flush_group_;
  WriteBehind write_behind_;
  runtime::Event answered_;
  runtime::TaskGroup tasks_;  // never cancelled: each ends by itself
};

}  // namespace cairn::storage
