// SPDX-License-Identifier: Apache-2.0
// Finds the exact corrupt ranges of one segment, and records them in the log's damage. Readers only
// suspect corruption; this decides. The base offset and the leader epoch are outside the checksum:
//
//   base offset   A batch is corrupt if it overlaps its predecessor, or if it follows a gap and
//                 overlaps its successor. Any other gap inside a segment comes from compaction.
//   leader epoch  A batch is corrupt if it contradicts the epoch cache, unless a neighbor
//                 contradicts it in the same way. Then the cache is wrong. An only copy
//                 distrusts the cache at once; for other replicas, the repair decides.
//
// Owner: the checking task, in its frame. It runs beside the writer.
#pragma once

#include <cairn/storage/partition_log.hpp>

#include "segment.hpp"
#include "segment_walk.hpp"

namespace cairn::storage {

/// Whether the log's epoch cache has another epoch for the batch that ends with `last`.
bool contradicts_epochs(const PartitionLog& log, Offset last, Epoch epoch);

class SegmentInspection {
 public:
  struct Outcome {
    Offset next;  // behind what was checked
    std::uint64_t bytes = 0;
    /// The first valid batch that ends above the offset asked for; else the segment's end.
    Position first_valid = {};
    bool found_corruption = false;
  };

  SegmentInspection(PartitionLog& log, std::shared_ptr<Segment> segment);

  /// Checks from the batch that holds `from`, up to the first valid batch after `max_bytes`. Once.
  /// offset_not_available: the segment changed meanwhile.
  runtime::Task<Result<Outcome>> run(Offset from, std::uint64_t max_bytes);
  runtime::Task<Result<Outcome>> run_whole() { return run(segment_->base_offset, UINT64_MAX); }

 private:
  /// A batch whose checksum matches.
  struct Stored {
    std::uint64_t position = 0, end = 0;
    Offset base, next;
    Epoch epoch;
  };
  using MaybeStored = std::optional<Stored>;

  SegmentWalk walk_from(std::uint64_t position) const;
  static runtime::Task<Result<MaybeStored>> next_of(SegmentWalk& walk);
  runtime::Task<Result<>> find_start();
  runtime::Task<Result<bool>> check_run();
  bool needs_successor(const Stored& batch) const;
  bool is_in_place(const Stored& batch, const MaybeStored& successor);
  void begin_range();
  void accept(const Stored& batch);
  bool has_enough() const;
  void finish_segment();
  void record(const CorruptRange& range);
  Result<> check_unchanged() const;

  PartitionLog& log_;
  const std::shared_ptr<Segment> segment_;
  const std::uint64_t generation_;
  const std::uint32_t patches_;
  const std::uint64_t size_;
  const bool is_active_;
  const Offset end_;  // no offset of the segment lies at or above it
  std::shared_ptr<runtime::File> file_;
  Offset from_;
  std::uint64_t max_bytes_ = 0;
  std::uint64_t position_ = 0;
  Offset valid_from_, valid_to_;  // the latest run of valid batches
  MaybeStored previous_;
  std::optional<CorruptRange> open_;  // its end is not known yet
  Outcome outcome_;
};

}  // namespace cairn::storage
