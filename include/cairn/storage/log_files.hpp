// SPDX-License-Identifier: Apache-2.0
// The files in a log's directory: segments by base offset, producer snapshots, and what they say of
// producers. It knows neither turns nor failed disks; who calls has the writer's turn, only reads,
// or recovers a log that is not in use yet. Invariant: the position cache names no byte that a
// change here has taken away. Owner: LogRecovery, then the PartitionLog.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/storage/environment.hpp>
#include <cairn/storage/log_options.hpp>
#include <cairn/storage/position_cache.hpp>
#include <cairn/storage/producer_snapshots.hpp>

namespace cairn::storage {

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
  /// The largest timestamp in the first segment; no_timestamp until retention has looked for it.
  std::int64_t first_segment_timestamp() const;
  std::vector<Offset> bases() const;
  std::uint64_t size() const;  // bytes of all segments
  /// Of the segment that holds the offset; the first one for an offset below it.
  std::size_t index_of(Offset offset) const;
  PositionCache& positions() const { return positions_; }
  /// Where the last cleaning ended; nothing if there never was one.
  std::optional<Offset> clean_point() const { return clean_point_; }
  void set_clean_point(Offset offset) { clean_point_ = offset; }

  /// Its files are yet to be made.
  std::shared_ptr<Segment> fresh_segment(Offset base) const;
  void add(std::shared_ptr<Segment> segment);
  /// In the place of all there are, whose files are the caller's to see to.
  Segments begin_with(std::shared_ptr<Segment> first);
  /// Out of the log, not off the disk.
  std::shared_ptr<Segment> take_last();
  Segments take_first(std::size_t count);
  /// Removes the batch that holds `offset` and all behind it. Where the log ends then.
  runtime::Task<Result<Offset>> cut_from(Offset offset);
  /// Removes the files of a segment that is out of the log.
  runtime::Task<Result<>> discard(std::shared_ptr<Segment> segment);
  /// The same for the oldest segments: they are renamed now, and removed after a while.
  runtime::Task<Result<>> retire(Segments oldest);
  /// Removes `gone`, and all else but the segment that begin_with() was given, whose file it makes.
  runtime::Task<Result<>> clear(Segments gone);
  /// `cleaned` takes the place of `group`, whose files it has replaced.
  runtime::Task<> replace(Segments group, std::shared_ptr<Segment> cleaned);
  /// Goes on with the files of `copy`, which lie in `directory` now.
  void adopt(LogFiles& copy, std::string directory);
  void close() const;

  // --- producers (log_producers.cpp) ---

  const ProducerSnapshots& snapshots() const { return snapshots_; }
  ProducerSnapshots& snapshots() { return snapshots_; }
  /// From the newest snapshot at or below `end`, and the batches behind it.
  runtime::Task<Result<>> rebuild(log::ProducerState& producers, Offset end);
  runtime::Task<Result<>> rebuild_aborted(std::shared_ptr<Segment> segment);
  runtime::Task<Result<Producers>> producers_at(Offset at);
  runtime::Task<Result<>> write_snapshot(const log::ProducerState& producers);
  /// What a recovery needs to begin its scan at the log's present end: indexes and a snapshot.
  runtime::Task<Result<>> write_scan_start(const log::ProducerState& producers);
  /// `producers`, as of a segment's start, survive a crash: before batches below it are taken away.
  runtime::Task<Result<>> settle_producers(Producers producers, Offset at);
  /// Those in [from, to).
  runtime::Task<> drop_snapshots(Offset from, Offset to);
  runtime::Task<> drop_stray_snapshots();

 private:
  runtime::Task<Result<>> replay(log::ProducerState& producers, Offset from, Offset end);
  runtime::Task<Result<>> let_go(std::shared_ptr<Segment> segment);
  runtime::Task<Result<>> settle_names();
  runtime::Task<Result<>> remove_retired_files();

  Environment& environment_;
  std::string directory_;
  SharedLogOptions options_;
  Segments segments_;  // by base offset; never empty once the log is open
  ProducerSnapshots snapshots_;
  mutable PositionCache positions_;  // readers note where they ended
  std::optional<Offset> clean_point_;
};

}  // namespace cairn::storage
