// SPDX-License-Identifier: Apache-2.0
// What every log of one shard shares: the seams, the open files (an LRU), the read buffers, and the
// files that wait for their deletion. Invariant: nothing here grows with the number of partitions,
// only with those in use. Owner: the node, one a shard; it outlives the shard's logs.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <cairn/base/ids.hpp>
#include <cairn/base/metrics.hpp>
#include <cairn/base/random.hpp>
#include <cairn/log/retention_clock.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/runtime/event.hpp>
#include <cairn/storage/buffer_pool.hpp>
#include <cairn/storage/open_files.hpp>
#include <cairn/storage/preallocations.hpp>

namespace cairn::storage {

/// Open files and read buffers are counted over all shards that share them.
struct EnvironmentLimits {
  std::size_t open_files = 4096;                     // descriptors kept for reuse
  std::size_t pooled_bytes = std::size_t{32} << 20;  // idle read buffers kept for reuse
  /// What produce must leave free on a disk; of a small one no more than this part.
  std::uint64_t reserved_space = std::uint64_t{32} << 20;
  std::uint64_t reserved_part = 8;
  /// Recovery scans smaller segments whole; the indexes of larger ones are synced with the recovery
  /// point, so that it can begin in their middle.
  std::uint64_t scanned_whole = std::uint64_t{64} << 20;
  int flushes_per_directory = 8;  // at the same time; they share the file system's commits
  /// Smaller reads are copied: that costs less than the system calls around sendfile.
  std::size_t smallest_zero_copy = std::size_t{128} << 10;
};

/// The bytes that clients' records must leave free on a disk of `total` bytes.
std::uint64_t reserved_space(const EnvironmentLimits& limits, std::uint64_t total);

/// Replaces file.delete.delay.ms in a full directory. Reads in progress still finish.
inline constexpr std::chrono::milliseconds delete_delay_when_full{1'000};

/// Files and directories to remove later (file.delete.delay.ms), in order of time.
class DelayedDeletes {
 public:
  DelayedDeletes(runtime::Disk& disk, runtime::Clock& clock) : disk_(disk), clock_(clock) {}

  void add(std::string path, Duration delay);
  /// What waits below `directory` is due after `delay` at the latest.
  void hasten(std::string_view directory, Duration delay);
  /// Removes what is due, and sleeps, until the task is cancelled. One timer for all files.
  runtime::Task<> run();
  /// Removes all that is due now.
  runtime::Task<> remove_due();

 private:
  runtime::Disk& disk_;
  runtime::Clock& clock_;
  runtime::Event changed_;
  std::multimap<Instant, std::string> due_;
};

class PartitionLog;
enum class CleanerState : std::uint8_t {
  absent,
  blocked,  // it has failed on the log
  ready
};
using DeferredLogs = std::vector<std::weak_ptr<PartitionLog>>;
class ShardJournal;

/// Whether a log directory may still be used, and its bounds. The first I/O or flush error takes it
/// offline for good: every log in it answers KAFKA_STORAGE_ERROR from then on.
class DirectoryHealth {
 public:
  explicit DirectoryHealth(std::string path, EnvironmentLimits limits = {})
      : path_(std::move(path)), limits_(limits) {}

  const std::string& path() const { return path_; }
  bool online() const { return !failed_.is_set(); }
  /// Takes the directory offline and says why in one line. Only the first call counts.
  void fail(const Error& error, std::string_view what);
  /// The same where another shard has met the error, and said so.
  void follow_offline() { failed_.set(); }
  /// Set when the directory goes offline: the node stops, or tells the controller.
  runtime::Latch& failed() { return failed_; }
  /// Write the recovery points, the log starts or the clean points of the directory's logs down.
  /// From who keeps those checkpoints; where nobody does, none is believed.
  std::function<runtime::Task<Result<>>()> save_recovery_points, save_log_starts, save_clean_points;
  /// Looks whether the directory is still there before anything new is made below it; takes it
  /// offline if not. Empty: it is not looked at.
  std::function<runtime::Task<bool>()> check_in_place;
  /// A log has grown by twice `scanned_whole`: its recovery point should not wait for the next
  /// periodic checkpoint. May be empty.
  std::function<void(PartitionLog&)> note_growth;
  /// Called for every write that is rejected for lack of space. May be empty.
  std::function<void()> on_full;
  ShardJournal* journal = nullptr;  // null: the journal is disabled

  /// How much clients' records, and what can wait, may still take of the disk: what is free above
  /// the reserve. Asked at allocations only.
  runtime::Task<std::uint64_t> room(runtime::Disk& disk);
  /// The size of the reserve, as of the last call of room().
  std::uint64_t reserve() const { return reserved_space(limits_, space_.total); }
  /// As room(), for a follower's appends: what is free above half of the reserve.
  runtime::Task<std::uint64_t> room_for_replication(runtime::Disk& disk);
  /// Fails for want of space where so much more would touch the reserve.
  runtime::Task<Result<>> check_room(runtime::Disk& disk, std::uint64_t bytes);
  /// Whether clients' records are rejected, or nothing is free above the reserve.
  runtime::Task<bool> is_full(runtime::Disk& disk);
  /// A write was rejected for lack of space, or accepted. A rejection counts for ten seconds.
  void refuse_clients(Instant now);
  void admit_clients(Instant now);
  bool refuses_clients() const { return refused_at_.has_value(); }

  /// Whether retention and compaction may go on waiting for a controller: until half of the room
  /// is used that the directory had at the first call.
  runtime::Task<bool> can_postpone_deletions(runtime::Disk& disk);
  bool has_postponed_deletions() const { return room_at_postponement_.has_value(); }
  void resume_deletions() { room_at_postponement_.reset(); }

  /// Bounds flushes in parallel: begin before, end after. False: the task was cancelled.
  runtime::Task<bool> begin_flush();
  void end_flush();

 private:
  std::string path_;
  EnvironmentLimits limits_;
  runtime::Latch failed_;
  runtime::Space space_;  // when it was last asked for
  std::optional<Instant> refused_at_;
  std::optional<std::uint64_t> room_at_postponement_;
  int flushing_ = 0;
  runtime::Event flush_ended_;
};

class Segment;

struct Environment {
  Environment(runtime::Disk& disk, runtime::Clock& clock, Random random,
              EnvironmentLimits limits = {})
      : disk(disk),
        clock(clock),
        random(random),
        limits(limits),
        open_files(limits.open_files),
        buffers(std::make_shared<BufferPool>(limits.pooled_bytes)),
        deletes(disk, clock),
        preallocations(clock),
        retention_clock(clock.now(), clock.wall()) {}

  std::int64_t now_ms() const { return to_timestamp(clock.wall()); }
  /// Also logs when the retention clock begins to doubt the wall clock.
  log::RetentionClock::Reading read_retention_clock();
  /// The time by which records and producers expire. It is never later than now_ms().
  std::int64_t retention_time_ms() { return to_timestamp(read_retention_clock().expiry); }
  /// The time from which the retention of new data counts. It is never earlier than now_ms().
  std::int64_t stamp_time_ms() { return to_timestamp(read_retention_clock().stamp); }
  /// See RetentionClock::compare().
  void compare_clocks(std::vector<WallTime> others);
  /// Frees the read buffers that were not used since the previous call.
  void release_unused_buffers();
  /// Counts a flush that began then.
  void note_flush(Instant began) const {
    if (flush_times == nullptr) return;
    flush_times->record(to_seconds(clock.now() - began));
  }

  runtime::Disk& disk;
  runtime::Clock& clock;
  Random random;
  EnvironmentLimits limits;
  OpenFiles open_files;
  std::shared_ptr<BufferPool> buffers;
  std::function<void()> return_memory;  // gives freed pages to the system; may be empty
  /// Called when a new corrupt range of a log is recorded. May be empty.
  std::function<void(PartitionLog&)> on_corruption;
  /// Whether another replica may lack committed records of the log. Empty: none does.
  std::function<bool(const PartitionLog&)> has_replica_behind;
  /// Empty: no cleaner runs.
  std::function<CleanerState(const PartitionLog&)> cleaner_state;
  DeferredLogs deferred_retention;  // the cleaner applies it after its next round
  /// Whether the logs' options have all committed changes. Empty: they always have.
  std::function<runtime::Task<bool>()> confirm_metadata;
  std::map<std::string, TopicPartition> strays;  // by their directory
  DelayedDeletes deletes;         // LogDirectories runs it, or else the owner: spawn deletes.run()
  Preallocations preallocations;  // the logs that hold unused space
  runtime::Turn long_validation;  // of a compressed batch that takes several steps
  std::shared_ptr<Segment> unwritten_segment;  // of all logs that were never written to
  std::uint64_t high_watermark_moves = 0;      // of all logs: whether a checkpoint is due
  std::uint64_t first_writes = 0;              // that brought a log to the disk
  Histogram* flush_times = nullptr;            // in the shard's Metrics; null: nobody counts
  log::RetentionClock retention_clock;
  std::optional<log::RetentionClock::Doubt::Kind> logged_doubt;
};

}  // namespace cairn::storage
