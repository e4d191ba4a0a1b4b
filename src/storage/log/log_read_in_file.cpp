// SPDX-License-Identifier: Apache-2.0
// Reads that leave their records in the segment's file, for sendfile (ADR 0013). They find the same
// batches as a copying read, from the offset index and a few batch headers. Whenever a condition is
// not met or a header is unexpected, the copying read takes over, and reports what is corrupt.
#include <algorithm>
#include <array>
#include <ranges>

#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>

#include "log_reader.hpp"

namespace cairn::storage {

/// A position between two batches, which moves forward by their headers.
struct LogReader::Walk {
  static constexpr int most_steps = 128;  // more than lie between two entries of a usual index

  /// Passes the batches for which `passes(header, end position)` holds, up to `span.to`. False: a
  /// header is invalid, or there are too many.
  template <class Passes>
  runtime::Task<Result<bool>> pass(const Span& span, Passes passes) {
    std::array<std::byte, record::batch_header_size> header{};
    for (int step = 0; position < span.to; ++step) {
      CO_TRY(const std::size_t got, co_await file.read_at(position, header));
      const auto size = record::batch_size_from_front(BytesView(header).first(got));
      if (step == most_steps || got < header.size() || !size) co_return false;
      const auto batch = record::BatchView::trusted(header);
      const bool is_in_place = batch.base_offset() >= next_offset &&
                               batch.base_offset() < span.end && batch.last_offset_delta() >= 0 &&
                               batch.next_offset() <= span.end && *size <= span.to - position;
      if (!is_in_place) co_return false;
      if (indexed && batch.last_offset() != required(std::exchange(indexed, {}))) co_return false;
      if (!passes(batch, position + *size)) break;
      position += *size;
      next_offset = batch.next_offset();
    }
    co_return true;
  }

  runtime::File& file;
  std::uint64_t position = 0;
  Offset next_offset;                  // behind the last batch that was passed
  std::optional<Offset> indexed = {};  // the index says that the next batch ends with this offset
};

bool LogReader::may_leave_in_file(const LogRead& request, const Span& span, runtime::File& file) {
  const auto size = std::min<std::uint64_t>(span.to - span.from, request.max_bytes);
  if (!request.may_stay_in_file || size < environment_.limits.smallest_zero_copy) return false;
  if (request.offset >= log_.high_watermark()) return false;
  Segment& segment = *span.segment;
  const WallTime version = file.modified();
  if (std::exchange(segment.zero_copy.version, version) != version && !MUTANT("Z2")) {
    // The appends to an active segment would hide a change by another program.
    segment.zero_copy.verified.forget_checksummed();
    if (segment.rolled) segment.zero_copy.verified.forget();
  }
  const std::uint64_t middle = span.from + size / 2;  // the exact range is not known yet
  if (!segment.zero_copy.verified.covers(middle, middle + 1, environment_.clock.now()))
    return false;
  if (file.is_cached(span.from, static_cast<std::size_t>(size))) return true;
  // The disk is read next, and its read-ahead brings later pages into the cache unchecked.
  if (!MUTANT("Z3")) segment.zero_copy.verified.forget();
  return false;
}

/// Moves `walk` behind the last batch that ends at or before `limit` and begins below the bound.
runtime::Task<Result<bool>> LogReader::find_end(const Span& span, std::uint64_t limit, Walk& walk) {
  if (span.exact && span.to <= limit && !span.segment->rolled) {
    walk.position = span.to;
    walk.next_offset = span.ends_at_bound ? span.bound : span.end;
    co_return true;
  }
  CO_TRY(const auto indexes, co_await span.segment->indexes(files_.directory()));
  const log::OffsetIndex& index = indexes->offsets;
  const auto numbers = std::views::iota(std::size_t{0}, index.entries());
  const auto within =
      std::ranges::partition_point(numbers,
                                   [&](std::size_t number) {
                                     const log::OffsetPosition entry = index.entry(number);
                                     return entry.position <= limit && entry.offset < span.bound;
                                   }) -
      numbers.begin();
  // The last of these entries may be a batch that does not fit; the one before it does.
  if (within >= 2) {
    const log::OffsetPosition entry = index.entry(static_cast<std::size_t>(within) - 2);
    if (entry.position > walk.position) {
      walk.position = entry.position;
      walk.indexed = entry.offset;
    }
  }
  const std::uint64_t begin = walk.position;
  auto fits = [&](const record::BatchView& batch, std::uint64_t end) {
    return end <= limit && batch.base_offset() < span.bound;
  };
  CO_TRY(const bool found, co_await walk.pass(span, fits));
  co_return found&& walk.position > begin;
}

/// False: the records have to be copied.
runtime::Task<Result<bool>> LogReader::leave_in_file(const LogRead& request, const Span& span,
                                                     runtime::File& file, LogSlice& slice) {
  Segment& segment = *span.segment;
  Walk walk{.file = file,
            .position = span.from,
            .next_offset = segment.base_offset,
            .indexed = span.start.indexed};
  bool skips_offsets = false;
  auto is_too_early = [&](const record::BatchView& batch, std::uint64_t) {
    skips_offsets = batch.base_offset() > std::max(request.offset, segment.base_offset);
    return batch.next_offset() <= request.offset;
  };
  CO_TRY(const bool has_begin, co_await walk.pass(span, is_too_early));
  const std::uint64_t from = walk.position;
  if (!has_begin || from == span.to) co_return false;
  if (skips_offsets && !files_.may_have_gaps()) co_return false;
  const std::uint64_t limit = from + std::min<std::uint64_t>(span.to - from, request.max_bytes);
  CO_TRY(const bool has_end, co_await find_end(span, limit, walk));
  const bool may_change = cut_meanwhile() || segment.gone() ||
                          segment.zero_copy.is_being_truncated ||
                          walk.next_offset > log_.high_watermark();
  if (!has_end || may_change ||
      !segment.zero_copy.verified.covers(from, walk.position, environment_.clock.now()))
    co_return false;
  auto region = file.region(from, static_cast<std::size_t>(walk.position - from));
  if (!region) co_return false;
  segment.zero_copy.sent_to = std::max(segment.zero_copy.sent_to, walk.next_offset);
  slice.records = protocol::Records::in_file(std::move(region));
  slice.next_offset = walk.next_offset;
  files_.positions().note_read({walk.next_offset, segment.base_offset, walk.position});
  co_return true;
}

}  // namespace cairn::storage
