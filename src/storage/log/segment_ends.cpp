// SPDX-License-Identifier: Apache-2.0
#include "segment_ends.hpp"

#include <algorithm>

#include "segment.hpp"
#include "segment_inspection.hpp"
#include "segment_walk.hpp"

namespace cairn::storage {

runtime::Task<Result<SegmentEnd>> find_segment_end(Environment& environment, std::string directory,
                                                   Segment& segment, std::uint64_t from) {
  if (segment.size == 0) co_return SegmentEnd{.next = segment.base_offset};
  CO_TRY(auto file, co_await segment.file(directory));
  SegmentWalk walk(environment, std::move(file), segment.base_offset, from, segment.size);
  for (bool more = true; more;) {
    CO_TRY(const auto batch, co_await walk.next_whole());
    more = batch.has_value();
  }
  co_return SegmentEnd{walk.position(), walk.next_offset()};
}

runtime::Task<Result<>> check_segment_end(PartitionLog& log, std::shared_ptr<Segment> segment) {
  const std::uint64_t generation = log.generation();
  const std::string directory = log.files().directory();
  // Without a valid offset index, the whole segment is read.
  const Result<std::uint64_t> indexed = co_await segment->last_indexed_position(directory);
  const Result<SegmentEnd> end =
      co_await find_segment_end(log.environment(), directory, *segment, indexed.value_or(0));
  CO_TRY(log.usable());
  const LogFiles::Segments& segments = log.files().segments();
  const std::size_t successor = log.files().index_of(segment->base_offset) + 1;
  if (segment->deleted || generation != log.generation() || successor == segments.size() ||
      segments[successor - 1] != segment) {
    co_return fail(ErrorCode::offset_not_available, "the segment changed during its check");
  }
  CO_TRY(end);
  const bool has_gap =
      end->next != segments[successor]->base_offset && !log.files().may_have_gaps();
  if (end->position != segment->size || has_gap || segment->damage.needs_check) {
    SegmentInspection inspection(log, segment);
    CO_TRY(const SegmentInspection::Outcome found, co_await inspection.run_whole());
    segment->damage.needs_check = false;
    if (found.found_corruption) segment->damage.doubtful_bytes = segment->size - end->position;
  }
  segment->damage.has_unchecked_end = false;
  co_return Result<>();
}

bool has_unknown_age(const PartitionLog& log, const Segment& segment) {
  const auto lies_in_segment = [&](const CorruptRange& range) {
    return range.segment == segment.base_offset;
  };
  const auto begins_in_segment = [&](const RemovedRange& range) {
    return log.files().index_of(range.first) == log.files().index_of(segment.base_offset) &&
           range.next > segment.base_offset;
  };
  return segment.damage.was_indexed ||
         std::ranges::any_of(log.damage().ranges(), lies_in_segment) ||
         std::ranges::any_of(log.damage().removed().ranges, begins_in_segment);
}

}  // namespace cairn::storage
