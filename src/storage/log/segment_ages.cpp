// SPDX-License-Identifier: Apache-2.0
#include "segment_ages.hpp"

#include <cairn/base/log.hpp>

#include "segment.hpp"
#include "segment_inspection.hpp"
#include "segment_walk.hpp"

namespace cairn::storage {

namespace {

/// By the batches from the one that holds `from`. Only a whole, valid segment lowers the timestamp.
/// Corrupt batches may hide a later one, so they are recorded, which makes the age unknown.
runtime::Task<Result<>> correct_age(PartitionLog& log, std::shared_ptr<Segment> segment,
                                    Offset from) {
  const std::uint64_t generation = log.generation();
  const std::string directory = log.files().directory();
  CO_TRY(const std::uint64_t position, co_await segment->position_for_offset(directory, from));
  CO_TRY(auto file, co_await segment->file(directory));
  SegmentWalk walk(log.environment(), std::move(file), segment->base_offset, position,
                   segment->size);
  walk.read_behind();
  log::TimestampOffset largest{no_timestamp, segment->base_offset};
  bool is_valid = true;
  for (bool more = true; more;) {
    while (const auto batch = walk.next()) {
      if (!batch->crc_matches()) {
        is_valid = false;
      } else if (batch->max_timestamp() > largest.timestamp) {
        largest = {batch->max_timestamp(), batch->last_offset()};
      }
    }
    CO_TRY(more, co_await walk.fill());
  }
  if (!is_valid || !walk.is_complete()) {
    SegmentInspection inspection(log, segment);
    CO_TRY(co_await inspection.run_whole());
  }
  if (segment->deleted || generation != log.generation())
    co_return fail(ErrorCode::offset_not_available, "the segment changed during its check");
  if (position == 0) segment->damage.has_unchecked_age = false;
  const std::int64_t indexed = segment->max_timestamp.timestamp;
  const bool is_exact = is_valid && position == 0 && walk.position() == segment->size;
  if (largest.timestamp > indexed || (largest.timestamp < indexed && is_exact)) {
    logging::warn("the time index has a wrong largest timestamp: file={} indexed={} actual={}",
                  segment->path(directory, log::FileKind::time_index), indexed, largest.timestamp);
    segment->max_timestamp = largest;
  }
  if (segment->rolled) segment->drop_written_indexes();
  co_return Result<>();
}

bool is_dated_by_index(const Segment& segment) {
  return segment.damage.has_unchecked_age && segment.size > 0 && segment.max_timestamp_known;
}

}  // namespace

bool has_unchecked_expiry(const Segment& segment, std::int64_t kept_from) {
  // Retention and compaction have different limits, so a check for one may not serve the other.
  const bool is_old_file = segment.damage.age_checked_by_file.value_or(kept_from) < kept_from;
  return is_dated_by_index(segment) && segment.max_timestamp.timestamp < kept_from && !is_old_file;
}

runtime::Task<Result<>> check_expiry(PartitionLog& log, std::shared_ptr<Segment> segment,
                                     std::int64_t kept_from) {
  std::string name = segment->path(log.files().directory(), log::FileKind::segment);
  CO_TRY(const runtime::FileStatus file, co_await log.environment().disk.stat(std::move(name)));
  const std::int64_t written = MUTANT("L30-age") ? 0 : to_timestamp(file.modified);
  if (written >= kept_from) co_return co_await measure_age(log, std::move(segment));
  CO_TRY(co_await correct_age(log, segment, segment->max_timestamp.offset));
  segment->damage.age_checked_by_file = written;
  co_return Result<>();
}

bool has_unchecked_future(const PartitionLog& log, const Segment& segment) {
  return is_dated_by_index(segment) && !segment.damage.is_age_confirmed &&
         segment.max_timestamp.timestamp > log.environment().now_ms();
}

runtime::Task<Result<>> check_future_age(PartitionLog& log, std::shared_ptr<Segment> segment) {
  const log::TimestampOffset indexed = segment->max_timestamp;
  CO_TRY(const auto batch, co_await segment->batch_at(log.files().directory(), indexed.offset));
  if (!batch || batch->largest.timestamp != indexed.timestamp)
    co_return co_await measure_age(log, std::move(segment));
  segment->damage.is_age_confirmed = segment->rolled;
  if (segment->rolled) segment->drop_written_indexes();
  co_return Result<>();
}

runtime::Task<Result<>> measure_age(PartitionLog& log, std::shared_ptr<Segment> segment) {
  const Offset from = segment->base_offset;
  return correct_age(log, std::move(segment), from);
}

}  // namespace cairn::storage
