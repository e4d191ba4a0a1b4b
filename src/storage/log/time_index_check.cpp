// SPDX-License-Identifier: Apache-2.0
#include "time_index_check.hpp"

#include <cairn/base/mutant.hpp>

#include "segment_walk.hpp"

namespace cairn::storage {

bool has_doubtful_offset(const Segment& segment, log::TimestampOffset entry) {
  const std::int64_t offsets = entry.offset.value() - segment.base_offset.value();
  return std::cmp_greater(offsets, segment.size) && !MUTANT("D16");
}

runtime::Task<Result<>> check_time_index_end(Environment& environment, Segment& segment,
                                             std::string directory, const SegmentIndexes& indexes) {
  const log::TimestampOffset last = indexes.times.last();
  if (!has_doubtful_offset(segment, last)) co_return Result<>();
  const log::OffsetPosition indexed = indexes.offsets.lookup(last.offset);
  CO_TRY(const bool is_right, co_await segment.confirms(directory, indexed));
  CO_TRY(auto file, co_await segment.file(directory));
  SegmentWalk walk(environment, std::move(file), segment.base_offset,
                   is_right ? indexed.position : 0, segment.size);
  for (bool more = true; more;) {
    while (const auto batch = walk.next()) {
      if (batch->last_offset() >= last.offset) co_return Result<>();
    }
    CO_TRY(more, co_await walk.fill());
  }
  // Indexes that are rebuilt from a corrupt segment would end at the corrupt batch.
  if (!walk.is_complete()) co_return Result<>();
  co_return fail(ErrorCode::corrupt_message, "the time index points beyond the segment");
}

runtime::Task<Result<>> confirm_largest_timestamp(Segment& segment, std::string directory) {
  if (segment.size == 0 || MUTANT("SEG10")) co_return Result<>();
  CO_TRY(const auto batch, co_await segment.batch_at(directory, segment.max_timestamp.offset));
  if (batch && batch->largest.timestamp > segment.max_timestamp.timestamp)
    segment.max_timestamp = batch->largest;
  co_return Result<>();
}

}  // namespace cairn::storage
