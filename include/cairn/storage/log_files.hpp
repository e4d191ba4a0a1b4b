// SPDX-License-Identifier: Apache-2.0
// The files in a log's directory: segments by base offset, producer snapshots, and the producer
// state that they contain. It handles neither locking nor disk failures: the caller holds the
// writer's turn, only reads, or recovers a log that is not in use yet. Invariant: the position
// cache refers to no byte that has been removed. Owner: LogRecovery, then the PartitionLog.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/log/backlog.hpp>
#include <cairn/status/cleanup.hpp>
#include <cairn/storage/environment.hpp>
#include <cairn/storage/log_damage.hpp>
#include <cairn/storage/log_options.hpp>
#include <cairn/storage/position_cache.hpp>
#include <cairn/storage/producer_snapshots.hpp>

namespace cairn::storage {

/// What remote storage holds of a tiered log.
struct RemoteExtent {
  Offset start = no_offset;  // the partition's log start, if it lies below the local one

  Offset start_or(Offset local_start) const { return start == no_offset ? local_start : start; }
  /// Moves the partition's log start, and returns the new local one.
  Offset move_start(Offset to, Offset local_start) {
    start = to < local_start ? to : no_offset;
    return std::max(local_start, to);
  }
};

/// What retention and the cleaner tell each other about a compacted log.
struct CompactionState {
  /// Retention that found a cleaning due is `deferred`, and `granted` while the cleaner applies it.
  enum class Turn : std::uint8_t { own, deferred, granted };

  /// Tombstones that Kafka, or the log's origin, would have removed. Retention does not count them.
  std::int64_t uncounted_bytes() const {
    return backlog.tombstone_bytes() + overdue_tombstone_bytes;
  }

  log::Backlog backlog;
  std::int64_t overdue_tombstone_bytes = 0;  // kept for a replica that is behind; not stored
  Turn retention_turn = Turn::own;
  bool is_being_cleaned = false;
};

class LogFiles {
 public:
  using Segments = std::vector<std::shared_ptr<Segment>>;
  using Producers = std::vector<log::ProducerEntry>;

  /// `directory` is empty while the log has none.
  LogFiles(Environment& environment, std::string directory, SharedLogOptions options)
      : environment_(environment),
        directory_(std::move(directory)),
        options_(std::move(options)),
        snapshots_(environment) {}

  const std::string& directory() const { return directory_; }
  void set_directory(std::string directory) { directory_ = std::move(directory); }
  std::string path(std::string_view name) const { return directory_ + "/" + std::string(name); }
  const SharedLogOptions& options() const { return options_; }
  void configure(SharedLogOptions options) { options_ = std::move(options); }

  // --- segments ---

  const Segments& segments() const { return segments_; }
  Segment& active() const { return *segments_.back(); }
  Offset first_base() const;
  /// The largest timestamp in the first segment; no_timestamp until retention has read it.
  std::int64_t first_segment_timestamp() const;
  std::vector<Offset> bases() const;
  std::uint64_t size() const;  // bytes of all segments
  /// Of the segment that holds the offset; the first one for an offset below it.
  std::size_t index_of(Offset offset) const;
  PositionCache& positions() const { return positions_; }
  /// Where the last cleaning ended; nothing if there never was one.
  std::optional<Offset> clean_point() const { return clean_point_; }
  void set_clean_point(Offset offset) { clean_point_ = offset; }
  /// Whether compaction may have removed records.
  bool may_have_gaps() const {
    return options_->cleaning.compact || clean_point_ || damage_.was_compacted();
  }
  bool is_compacted() const { return options_->cleaning.compact || clean_point_; }
  /// No tombstone or transaction marker at or above this offset was removed, here or on a replica
  /// that supplied the batches. It is not stored, so it begins at the end of the opened log.
  Offset removal_bound() const { return removal_bound_; }
  void raise_removal_bound(Offset to) { removal_bound_ = std::max(removal_bound_, to); }
  /// For retention and the cleaner to write to.
  CompactionState& compaction() const { return compaction_; }
  log::Backlog& backlog() const { return compaction_.backlog; }
  bool has_dirty_backlog() const {
    return std::max(first_base(), clean_point_.value_or(no_offset)) < backlog().end();
  }
  /// The same. Most logs never have one, so it is created on use.
  status::LastCleanups& last_cleanups() const;
  /// Without the partition, and without the settings of the broker.
  status::Cleanup describe_cleanup() const;
  LogDamage& damage() { return damage_; }
  const LogDamage& damage() const { return damage_; }
  RemoteExtent& remote() { return remote_; }
  const RemoteExtent& remote() const { return remote_; }
  /// The files are being copied to another log directory.
  bool moving() const { return moving_; }
  void set_moving(bool moving) { moving_ = moving; }

  /// A segment whose files have not been created yet.
  std::shared_ptr<Segment> fresh_segment(Offset base) const;
  void add(std::shared_ptr<Segment> segment);
  /// Replaces all segments with `first` and returns the old ones. The caller removes their files.
  Segments begin_with(std::shared_ptr<Segment> first);
  /// These remove segments from the log, but not from the disk.
  std::shared_ptr<Segment> take_last();
  Segments take_first(std::size_t count);
  /// Truncates from the batch that contains `offset`. Returns the new log end offset.
  runtime::Task<Result<Offset>> cut_from(Offset offset);
  /// Removes the files of a segment that is out of the log.
  runtime::Task<Result<>> discard(std::shared_ptr<Segment> segment);
  /// The same for the oldest segments: they are renamed now, and removed after a while.
  runtime::Task<Result<>> retire(Segments oldest);
  /// Removes `gone` and all other files. create_first() must follow.
  runtime::Task<Result<>> clear(Segments gone);
  /// Creates the file of the segment given to begin_with().
  runtime::Task<Result<>> create_first();
  /// `cleaned` takes the place of `group`, whose files it has replaced.
  runtime::Task<> replace(Segments group, std::shared_ptr<Segment> cleaned);
  /// Continues with the files of `copy`, which are now in `directory`.
  void adopt(LogFiles& copy, std::string directory);
  void close() const;

  // --- producers (log_producers.cpp) ---

  ProducerSnapshots& snapshots() { return snapshots_; }
  /// From the newest snapshot at or below `end`, and the batches after it.
  runtime::Task<Result<>> rebuild(log::ProducerState& producers, Offset end);
  runtime::Task<Result<>> rebuild_aborted(std::shared_ptr<Segment> segment);
  runtime::Task<Result<Producers>> producers_at(Offset at);
  runtime::Task<Result<>> write_snapshot(const log::ProducerState& producers);
  /// What a recovery needs to begin its scan at the log's present end: indexes and a snapshot.
  runtime::Task<Result<>> write_scan_start(const log::ProducerState& producers);
  /// Makes `producers`, the state at a segment's start, durable. Call before deleting earlier
  /// batches.
  runtime::Task<Result<>> settle_producers(Producers producers, Offset at);
  /// Removes the snapshots in [from, to).
  runtime::Task<> drop_snapshots(Offset from, Offset to);
  runtime::Task<> drop_stray_snapshots();

 private:
  runtime::Task<Result<>> replay(log::ProducerState& producers, Offset from, Offset end);
  runtime::Task<Result<>> rename_to_deleted(std::shared_ptr<Segment> segment);
  runtime::Task<Result<>> settle_names();
  runtime::Task<Result<>> remove_retired_files();

  Environment& environment_;
  std::string directory_;
  SharedLogOptions options_;
  Segments segments_;  // by base offset; never empty once the log is open
  ProducerSnapshots snapshots_;
  mutable PositionCache positions_;  // where recent reads ended
  std::optional<Offset> clean_point_;
  Offset removal_bound_{0};
  mutable CompactionState compaction_;
  mutable std::unique_ptr<status::LastCleanups> last_cleanups_;
  LogDamage damage_;
  RemoteExtent remote_;
  bool moving_ = false;
};

}  // namespace cairn::storage
