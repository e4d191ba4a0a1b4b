// SPDX-License-Identifier: Apache-2.0
// A log's use of the write-ahead journal (ADR 0011): which of its batches the journal has, and when
// the journal can replace a flush. The journal covers only batches of the active segment; names,
// epochs and earlier segments are made durable by an ordinary flush. Owner: the log.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include <cairn/log/journal_format.hpp>
#include <cairn/record/batch.hpp>
#include <cairn/storage/log_state.hpp>

namespace cairn::storage {

class LogJournal {
 public:
  /// The state that the log's own flushes keep.
  struct Flushes {
    RecoveryPoint& recovery_point;
    const EpochCheckpoint& epochs;
    const DurableNames& names;
    runtime::Turn& turn;
  };

  LogJournal(PartitionLog& log, Flushes flushes, Offset log_end)
      : log_(log), flushes_(flushes), use_{.unjournaled_end = log_end} {}

  /// Not for the copy of a move: a replay looks in the partition's directory.
  void allow() { allowed_ = true; }
  /// Up to here the journal and the flushed segments have every batch.
  Offset committed() const { return use_.committed; }
  /// Makes the log durable up to its end, through the journal where that suffices.
  runtime::Task<Result<>> commit() { return commit_to(Extent::all); }
  /// Returns as soon as more of the log is durable, without waiting for later journal writes.
  runtime::Task<Result<>> commit_next() { return commit_to(Extent::next_write); }
  /// Whether the journal's device is slow, and has several writes in flight.
  bool overlaps_writes() const;

  // --- called by the log's writer ---

  /// `parts` have been written behind the active segment's size, and are not counted yet.
  void add(std::span<const BytesView> parts, std::uint64_t bytes, Offset next_offset);
  void note_last_batch(const record::BatchView& batch) {
    use_.last_batch = {static_cast<std::uint32_t>(batch.size()), batch.crc()};
  }
  void note_roll() {
    use_.last_submission_of_rolled = use_.last_submission;
    use_.written_back = 0;
  }
  /// A flush has reached `end`.
  void note_flush(const Position& end);
  /// Flushes the log. On return no replay writes to it.
  runtime::Task<Result<>> release();
  /// For a log that is removed: no flush, and ShardJournal::settle_releases() does the waiting.
  void release_unflushed();
  /// The log was truncated to `end`. REQUIRES: release().
  void cut_to(Offset end);
  /// The log has other files now. REQUIRES: release().
  void restart() { use_ = {}; }

  // --- called by the cleaner ---

  /// On return no replay writes to a rolled segment that is flushed.
  runtime::Task<Result<>> release_rolled();

  // --- called by the journal ---

  /// A submission with appends of this log will not become durable.
  void note_rejected();
  /// How often the log has released all its entries.
  std::uint32_t releases() const { return releases_; }
  /// Taken before the file system is flushed, and handed back afterwards.
  FlushMark flush_mark() const;
  void note_flushed_to(const FlushMark& mark);
  runtime::Task<Result<>> flush_batches_to(Offset end);
  /// Of the active segment: neither flushed nor written back.
  std::uint64_t dirty_bytes() const;
  /// Writes at most `bytes` of those to the device. A failure takes the directory offline.
  runtime::Task<> write_back(std::uint64_t bytes);

 private:
  enum class Extent : std::uint8_t { all, next_write };
  /// Where the log's appends in one submission end.
  struct Mark {
    std::uint64_t submission = 0;
    Position end;
  };
  struct Use {
    Offset committed{0};
    Offset unjournaled_end{0};  // of the last append that the journal does not have
    std::uint64_t last_submission = 0;
    std::uint64_t last_submission_of_rolled = 0;
    std::uint64_t written_back = 0;    // a position in the active segment
    log::BatchAnchor last_batch = {};  // if this process has written it
    std::vector<Mark> earlier = {};    // of the submissions in flight before the last one
  };

  Mark last_mark() const;
  Mark next_mark() const;
  runtime::Task<Result<>> commit_to(Extent extent);
  bool needs_only_batches() const;
  void add_release(Offset before_segment);

  PartitionLog& log_;
  Flushes flushes_;
  Use use_;
  std::uint32_t releases_ = 0, rejections_ = 0;  // only compared for equality
  bool allowed_ = false;
};

}  // namespace cairn::storage
