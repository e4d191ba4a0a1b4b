// SPDX-License-Identifier: Apache-2.0
// One cleaning of one log. First the keys of the dirty part go into a map, then groups of segments
// are copied without what is superseded, and each copy replaces its group. Everything up to the
// swap runs beside the log's writer, which may change the log meanwhile: the swap has the writer's
// turn and looks first. Invariant: between any two disk operations a crash leaves the old segments
// or the new one, whole (cleaner_recovery.hpp). Owner: clean_log().
//
//   x.log.cleaned, synced -> all x.*.swap, synced -> old files away, synced -> x.log -> x.index ...
#pragma once

#include <cairn/storage/cleaner.hpp>
#include <cairn/storage/partition_log.hpp>

#include "cleaner_segment.hpp"
#include "log/segment_walk.hpp"

namespace cairn::storage {

class CleaningRun {
 public:
  CleaningRun(Environment& environment, std::shared_ptr<PartitionLog> log,
              const CleanerOptions& options, IoThrottle& throttle);

  runtime::Task<Result<CleaningReport>> run(log::CleaningRange range);

  /// `settled`: as it will be once all records are flushed and committed.
  enum class Moment : std::uint8_t { now, settled };
  /// The log's segments as the rules want them.
  static runtime::Task<Result<log::CleaningRange>> range_of(const PartitionLog& log, Moment moment);
  /// What went wrong: the log has changed meanwhile, its disk is broken, or it is damaged.
  static std::unexpected<Error> failed(PartitionLog& log, const Error& error);

 private:
  using Segments = std::vector<std::shared_ptr<Segment>>;

  runtime::Task<Result<>> check_min_lag();
  runtime::Task<Result<>> collect_keys(log::CleaningRange range);
  runtime::Task<Result<bool>> collect_segment(std::shared_ptr<Segment> segment,
                                              std::uint64_t position, log::KeyCollector& keys);
  runtime::Task<Result<>> read_markers(log::KeyCollector& keys);
  runtime::Task<Result<>> restore_aborted(Offset marker);
  runtime::Task<Result<>> clean_groups(log::CleaningRange range);
  runtime::Task<Result<>> clean_group(Segments group, Offset end, log::BatchFilter& filter);
  runtime::Task<Result<>> copy_group(const Segments& group, Offset end, log::BatchFilter& filter,
                                     CleanedSegment& cleaned);
  runtime::Task<Result<>> copy_segment(std::shared_ptr<Segment> segment, log::BatchFilter& filter,
                                       CleanedSegment& cleaned);
  Result<bool> copy_batches(SegmentWalk& walk, log::BatchFilter& filter, CleanedSegment& cleaned,
                            std::uint32_t index_interval, std::size_t write_bytes);
  runtime::Task<Result<>> note_tombstones();
  Result<> check_clean_point(const log::BatchFilter& filter);
  bool has_replica_behind() const;
  runtime::Task<Result<>> swap_in(const Segments& group, CleanedSegment& cleaned);
  runtime::Task<Result<>> rename_files(const Segments& group, const CleanedSegment& cleaned);
  runtime::Task<Result<>> remove_old_files(const Segments& group);

  std::unexpected<Error> stopped(const Segment& segment, std::uint64_t position, Offset offset,
                                 const Error& error);
  Result<> check_end(const Segment& segment, const SegmentWalk& walk);
  runtime::Task<Result<>> record_corruption();

  /// Still the log that the run began with.
  Result<> check_unchanged() const;
  runtime::Task<Result<>> breathe(std::size_t bytes);
  runtime::Task<Result<log::LastOfProducers>> last_of_producers(Offset end);

  Environment& environment_;
  std::shared_ptr<PartitionLog> log_;
  const CleanerOptions options_;
  IoThrottle& throttle_;
  const std::string directory_;
  const std::uint64_t generation_;
  const std::uint32_t patches_;
  std::optional<Offset> unreadable_;  // the base offset of the segment that stopped the run
  Segments segments_;                 // those that may be cleaned
  Offset end_;                        // the base offset of the segment after them
  std::unique_ptr<log::OffsetMap> map_;
  log::CleanedTransactions transactions_;
  std::uint64_t copy_budget_ = 0;  // bytes that the present copy may still write
  bool changed_ = false;           // the group at hand is not what it was
  bool removes_expired_ = false;   // a tombstone or a marker
  CleaningReport report_;
};

}  // namespace cairn::storage
