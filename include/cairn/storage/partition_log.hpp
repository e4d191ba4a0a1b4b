// SPDX-License-Identifier: Apache-2.0
// One partition's log on disk: Kafka's files in one directory. Changes (append, truncate, roll,
// prefix truncation, retention) go one at a time through one writer; appends that wait together go
// down in one write. Reads run beside them on a snapshot. Invariants: log_start <= high_watermark
// <= log_end, flushed <= log_end; after the first I/O error the log is poisoned and its directory
// offline. Owner: LogDirectories (or the controller, for the metadata log); used on one shard.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <cairn/storage/log_journal.hpp>
#include <cairn/storage/log_operations.hpp>
#include <cairn/storage/log_state.hpp>
#include <cairn/storage/writer_turn.hpp>

namespace cairn::storage {

class PartitionLog : public std::enable_shared_from_this<PartitionLog> {
 public:
  /// Opens or makes the log: recovers what lies behind the recovery point, rebuilds what is
  /// missing.
  static runtime::Task<Result<std::shared_ptr<PartitionLog>>> open(Environment& environment,
                                                                   DirectoryHealth& health,
                                                                   OpenLog request);
  /// A log of which nothing is on the disk, and nothing need be: it is empty, and a directory of
  /// its name is made in that of `health` with the first append. Costs no I/O.
  static std::shared_ptr<PartitionLog> unwritten(Environment& environment, DirectoryHealth& health,
                                                 OpenLog request);
  PartitionLog(const PartitionLog&) = delete;
  PartitionLog& operator=(const PartitionLog&) = delete;
  ~PartitionLog();
  class Allocation;  // log_allocation.hpp
  class Patch;       // log_patch.hpp
  class Tiers;       // log_tiers.hpp

  // --- the one writer ---

  /// Validates, assigns offsets, stamps, writes. Errors of validate_produced and ProducerState;
  /// kafka_storage_error when the disk is full (nothing was written, the log goes on) or broken.
  runtime::Task<Result<Appended>> append_as_leader(LeaderAppend append);
  /// Of coordinators: each is taken or refused by itself, and all go down in one write.
  runtime::Task<std::vector<Result<Appended>>> append_together(std::span<const LeaderAppend>);
  Result<std::optional<log::TransactionGuard>> begin_transaction(const log::FirstOfTransaction&);
  /// Batches with offsets and epochs already assigned. corrupt_message if one is damaged or lies
  /// below the log's end; gaps are legal (compaction leaves them). `committed` is the leader's.
  runtime::Task<Result<Appended>> append_as_follower(BytesView batches, Offset committed = {});
  /// Makes batches of a run that holds messages of format 0 or 1, beside the shard: for the above.
  runtime::Task<Bytes> converted(BytesView run);
  /// On return all that was in the log at the call survives a crash. Calls at the same time share
  /// flushes.
  runtime::Task<Result<>> flush(FlushExtent extent = FlushExtent::all);
  /// The same up to durable(), through the journal where that suffices.
  runtime::Task<Result<>> commit() { return journal_.commit(); }
  LogJournal& journal() { return journal_; }
  /// A new leader's epoch begins at the log end. Saved no later than anything written in it.
  runtime::Task<Result<>> assign_epoch(Epoch epoch);
  /// Drops everything at and above `offset` (cut at the batch that holds it).
  runtime::Task<Result<>> truncate_to(Offset offset);
  /// Drops everything; the log is empty and begins and ends at `offset`.
  runtime::Task<Result<>> truncate_fully_and_start_at(Offset offset);
  /// Drops what lies below `offset` from view; whole segments go at the next retention.
  /// offset_out_of_range above the high watermark.
  runtime::Task<Result<>> advance_log_start(Offset offset);
  runtime::Task<Result<>> roll();
  /// Has at least `bytes` allocated behind the log's end, so that appends go on while the disk is
  /// full; 0 gives them back. False: the disk has no room for them.
  runtime::Task<bool> keep_headroom(std::uint64_t bytes);
  /// Applies retention by time, size and log start. The number of segments that went.
  runtime::Task<Result<std::size_t>> delete_old_segments();
  /// Flushes, trims, and leaves indexes and a producer snapshot at the log end, unless they are
  /// there. The log can only be destroyed afterwards.
  runtime::Task<Result<>> close();
  runtime::Task<> prepare_close();  // writes the same, before all of the file system is flushed
  void note_flushed();              // which was done: close() has only to do what changed since
  /// Ends all use without a write: the directory is about to be renamed away.
  runtime::Task<> abandon();
  void configure(SharedLogOptions options);
  /// The directory was renamed.
  void moved_to(std::string directory) { files_.set_directory(std::move(directory)); }
  /// Housekeeping: index entries go to their files (synced for large segments, so that recovery can
  /// begin in their middle). Idle since the last time: as close() leaves it, without spare memory.
  runtime::Task<Result<>> spill_indexes();
  /// Writes the indexes and a producer snapshot, so that a recovery can begin near the log's end.
  runtime::Task<Result<>> shorten_recovery();
  bool spill_due() const;
  std::size_t expire_producers();
  /// The disk has failed under it, or under what is done for it: its directory goes offline.
  std::unexpected<Error> poison(const Error& error, std::string_view what);

  // --- other files in the place of its own (log_exchange.cpp) ---

  using Condition = std::function<Result<>()>;  // asked once the writer's turn is there
  using Step = std::function<runtime::Task<Result<>>()>;
  /// The producers as of a segment's start, which survive a crash from here on.
  runtime::Task<Result<LogFiles::Producers>> keep_producers_at(Offset at, Condition unchanged);
  /// `cleaned` takes the place of `group`; `rename` does that to their files.
  runtime::Task<Result<>> replace_segments(LogFiles::Segments group,
                                           std::shared_ptr<Segment> cleaned, Condition unchanged,
                                           Step rename);
  runtime::Task<Result<>> while_standing_still(Step step);  // nothing is written or flushed
  runtime::Task<Result<>> make_names_durable() { return make_durable(true); }
  /// Of a log that has all batches of `original`: takes over the rest, and makes all durable.
  runtime::Task<Result<>> become_copy_of(const PartitionLog& original);
  /// Goes on with the files of `copy`, which lie in `directory` now. REQUIRES: it stands still.
  void adopt(PartitionLog& copy, std::string directory);
  /// A log without files will make them in `to`. False: it has some, and stays.
  runtime::Task<Result<bool>> relocate(DirectoryHealth& to);

  // --- loss and corruption (log_loss.cpp) ---

  LogDamage& damage() { return files_.damage(); }
  const LogDamage& damage() const { return files_.damage(); }
  runtime::Task<Result<>> clear_loss();  // also deletes the files that discard_from() kept
  /// Marks a loss, keeps the bytes from `offset` on, and truncates. no_space changes nothing.
  runtime::Task<Result<>> discard_from(Offset offset);
  /// The next truncation leaves the bytes from `offset` on in *.damaged files; returns the first.
  runtime::Task<Result<std::string>> save_from(Offset offset);

  // --- readers ---

  /// offset_out_of_range outside [log start, log end]; at or above the bound it reads nothing.
  runtime::Task<Result<LogSlice>> read(LogRead request);
  /// The first record at or after the log start whose timestamp is at or above `timestamp`; none
  /// found: nothing. Looks below `bound` only.
  runtime::Task<Result<std::optional<TimestampHit>>> offset_for_timestamp(std::int64_t timestamp,
                                                                          ReadBound bound);
  /// The first record that has the largest timestamp of the log.
  runtime::Task<Result<std::optional<TimestampHit>>> offset_of_max_timestamp();
  /// Aborted transactions that overlap [from, upper_bound), in order of first offset.
  runtime::Task<Result<std::vector<log::AbortedTransaction>>> aborted_transactions(
      Offset from, Offset upper_bound);
  /// About how many bytes a read from `offset` would find below `bound`; never less, never waits.
  std::uint64_t bytes_available(Offset offset, ReadBound bound) const;
  bool in_older_segment(Offset offset, ReadBound bound) const;  // than the bound, and below it
  /// Kafka's endOffsetFor (OffsetForLeaderEpoch).
  log::EpochEnd epoch_end(Epoch epoch) const { return epochs().end_offset_for(epoch, log_end_); }

  // --- where it stands ---

  const TopicPartition& partition() const { return partition_; }
  std::optional<TopicId> topic_id() const { return topic_id_; }
  std::string directory() const;
  bool on_disk() const { return on_disk_; }  // false: its directory was not made yet
  void prefetch() const;                     // what the checkpoints hold of it
  const LogOptions& options() const { return *files_.options(); }  // until the next configure()
  const SharedLogOptions& shared_options() const { return files_.options(); }
  DirectoryHealth& health() const { return *health_; }
  Environment& environment() const { return environment_; }
  const LogFiles& files() const { return files_; }
  Result<> usable() const;  // neither broken nor closed
  bool healthy() const { return !poisoned_ && health_->online(); }

  Offset log_start() const { return log_start_; }                           // of the local records
  Offset earliest() const { return files_.remote().start_or(log_start_); }  // of both tiers
  bool start_is_named() const;  // earliest(), by the first segment's file, also after a power loss
  Offset log_end() const { return log_end_; }
  Offset flushed() const { return recovery_point_.flushed(); }
  /// Below it every batch survives a crash, in its segment or in the journal.
  Offset durable() const { return std::max(flushed(), journal_.committed()); }
  bool unsettled() const;  // close() has something to write or to flush
  Offset recovery_point() const { return recovery_point_.value(); }
  /// A checkpoint that says so is about to be written.
  void note_checkpointed(Offset point) { recovery_point_.note_checkpointed(point); }
  Offset high_watermark() const { return high_watermark_; }
  Offset last_stable() const;
  Offset bound_of(ReadBound bound) const;
  /// Moves the high watermark; clamped to [log start, log end].
  void set_high_watermark(Offset offset);

  const log::EpochCache& epochs() const { return epochs_.epochs(); }
  const log::ProducerState& producers() const { return producers_; }
  std::uint64_t size() const { return files_.size(); }
  std::uint64_t headroom() const;  // allocated behind the log's end
  std::size_t segment_count() const { return files_.segments().size(); }
  std::vector<Offset> segment_bases() const { return files_.bases(); }
  /// Segments behind the active one wait for a flush (after a roll, without flush before ack).
  bool flush_of_old_segments_due() const;
  /// Changes with every truncation: what was read or decided before it may no longer be so.
  std::uint64_t generation() const { return generation_; }
  /// A copy follows it into another directory, and would miss tombstones if it were cleaned.
  bool moving() const { return files_.moving(); }
  void set_moving(bool moving) { files_.set_moving(moving); }
  /// Where the last cleaning ended; nothing if it never was cleaned.
  std::optional<Offset> clean_point() const { return files_.clean_point(); }
  /// As a cleaning or the checkpoint says; beyond the log's end it means nothing.
  void set_clean_point(Offset offset) {
    if (offset <= log_end_) files_.set_clean_point(offset);
  }
  void raise_removal_bound(Offset to) { files_.raise_removal_bound(to); }

 private:
  friend class LogReader;
  class Retention;   // log_retention.cpp
  class Truncation;  // log_truncation.hpp
  struct PendingAppend;
  struct Run;

  PartitionLog(Environment& environment, DirectoryHealth& health, TopicPartition partition,
               LogState state);

  runtime::Task<Result<Appended>> enqueue(PendingAppend& append);
  runtime::Task<> write_pending(std::span<PendingAppend* const> pending);
  bool fits(const PendingAppend& append, const Run& run) const;
  runtime::Task<Result<>> make_fit(const PendingAppend& append, Run& run);
  runtime::Task<Result<>> allocate(std::uint64_t end);
  log::RollReason roll_due(const PendingAppend& append, const Run& run) const;
  void admit(PendingAppend& append, Run& run);
  Result<> check_admission(PendingAppend& append, const Run& run) const;
  runtime::Task<> write_run(Run& run);
  runtime::Task<> undo_run(Run& run, Error error);
  runtime::Task<Result<>> make_files();
  runtime::Task<Result<>> roll_active(Offset base);
  runtime::Task<Result<>> flush_once(FlushExtent extent);
  runtime::Task<Result<>> sync_apart(std::shared_ptr<Segment> segment);
  runtime::Task<Result<>> make_durable(bool directory_changed);
  runtime::Task<Result<>> settle(Durability durability);
  runtime::Task<Result<>> rebuild_producers(Offset end);
  void set_log_start(Offset offset);
  Segment& active() const { return files_.active(); }

  Environment& environment_;
  DirectoryHealth* health_;  // of the directory it lies in; another after a move
  TopicPartition partition_;
  std::optional<TopicId> topic_id_;
  LogFiles files_;
  EpochCheckpoint epochs_;
  log::ProducerState producers_;
  Offset log_start_;
  Offset log_end_;
  RecoveryPoint recovery_point_;
  LogJournal journal_;
  Offset high_watermark_;
  Settlement settlement_;
  DurableNames durable_;
  bool poisoned_ = false, closed_ = false, flushing_ = false, on_disk_ = true;
  bool spill_due_ = false;  // batches were written since spill_indexes()
  std::uint64_t generation_ = 0;
  WriterTurn writer_;
  std::vector<PendingAppend*> queue_;  // appends that wait for it
  runtime::Turn durable_turn_, flush_turn_;
  runtime::Event flush_ended_;
};

}  // namespace cairn::storage
