// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/record/record.hpp>

#include "log_reader.hpp"
#include "lost_segment.hpp"
#include "segment_ages.hpp"
#include "segment_inspection.hpp"

namespace cairn::storage {

namespace {

/// The first record of the batch at or above `start` with at least this timestamp.
Result<std::optional<TimestampHit>> first_in(const record::BatchView& batch, std::int64_t timestamp,
                                             Offset start) {
  if (batch.max_timestamp() < timestamp || batch.next_offset() <= start) return std::nullopt;
  TRY(record::RecordReader records,
      record::RecordReader::open(batch, record::DecompressionLimit::stored()));
  while (const auto record = records.next()) {
    if (record->timestamp >= timestamp && record->offset >= start) {
      return TimestampHit{record->timestamp, record->offset, batch.leader_epoch()};
    }
  }
  return std::nullopt;
}

/// Repeats `read` while the log's segments change under it.
template <class Read>
std::invoke_result_t<Read, LogReader&> until_unchanged(PartitionLog& log, Read read) {
  for (;;) {
    CO_TRY(log.usable());
    LogReader reader(log);
    auto found = co_await read(reader);
    if (found) co_return found;
    if (!LogReader::look_again(found.error())) co_return reader.failed(found.error());
    co_await reader.await_change();
  }
}

}  // namespace

/// Where a walk for `offset` may begin: at the batch that holds it, or a little before.
runtime::Task<Result<>> LogReader::find_position(Span& span, Offset offset) {
  const Segment& segment = *span.segment;
  span.start = {.lowest = segment.base_offset, .is_exact = true};
  if (span.segment == examined_) {
    span.from = examined_start_.at;
    span.start = {.lowest = examined_start_.offset, .is_checked = true};
    co_return Result<>();
  }
  if (offset <= segment.base_offset) co_return Result<>();
  if (const Position* recent = files_.positions().of_read(offset);
      recent != nullptr && recent->segment == segment.base_offset && recent->at <= segment.size) {
    span.from = recent->at;
    span.start.lowest = offset;
    co_return Result<>();
  }
  CO_TRY(const auto indexes, co_await span.segment->indexes(files_.directory()));
  const log::OffsetPosition entry = indexes->offsets.lookup(offset);
  span.from = entry.position;
  if (entry.position > 0) span.start = {.lowest = segment.base_offset, .indexed = entry.offset};
  co_return Result<>();
}

runtime::Task<Result<LogReader::Span>> LogReader::locate(Offset offset, Offset bound,
                                                         ReadBound kind) {
  Span span;
  span.segment = files_.segments()[files_.index_of(offset)];
  span.bound = bound;
  CO_TRY(co_await find_position(span, offset));
  if (span.segment->damage.needs_check) {
    CO_TRY(co_await check_whole(span.segment));
  }
  if (cut_meanwhile()) co_return fail(ErrorCode::offset_not_available, "cut");
  const Segment& active = files_.active();
  const Offset base = span.segment->base_offset;
  const Position& mark = files_.positions().high_watermark;
  span.to = span.segment->size;
  const std::size_t next = files_.index_of(base) + 1;
  span.end =
      next < files_.segments().size() ? files_.segments()[next]->base_offset : log_.log_end();
  if (kind == ReadBound::log_end || bound == log_.log_end()) {
    span.exact = true;
  } else if (bound == mark.offset) {
    span.exact = mark.segment >= base;
    span.ends_at_bound = mark.segment == base;
    if (span.ends_at_bound) span.to = mark.at;
  } else {
    span.exact = base != active.base_offset && bound >= active.base_offset;
  }
  co_return span;
}

/// Unless the segment is known to be corrupt already.
runtime::Task<Result<>> LogReader::check_whole(std::shared_ptr<Segment> segment) {
  const bool was_due = std::exchange(segment->damage.needs_check, false);
  if (!was_due && log_.damage().has_corrupt_bytes(segment->base_offset)) co_return Result<>();
  SegmentInspection check(log_, std::move(segment));
  CO_TRY(co_await check.run_whole());
  co_return Result<>();
}

/// The segment gave no batch for `offset`. Records any corruption, and finds the first valid batch
/// from there on, at which the next attempt begins.
runtime::Task<Result<>> LogReader::examine(std::shared_ptr<Segment> segment, Offset offset,
                                           Found found) {
  SegmentInspection check(log_, segment);
  CO_TRY(const SegmentInspection::Outcome outcome, co_await check.run(offset, 1));
  examined_ = segment;
  examined_start_ = outcome.first_valid;
  if (found != Found::no_indexed_batch || outcome.found_corruption) co_return Result<>();
  logging::error("corrupt offset index: file={}",
                 segment->path(files_.directory(), log::FileKind::offset_index));
  // The index of the active segment is the writer's.
  if (segment->rolled) co_return co_await segment->renew_indexes(files_.directory());
  co_return Result<>();
}

runtime::Task<Result<LogReader::Found>> LogReader::read_span(const LogRead& request,
                                                             const Span& span, LogSlice& slice) {
  if (span.from >= span.to) co_return Found::nothing;
  Segment& segment = *span.segment;
  std::shared_ptr<runtime::File> file = segment.open_file();
  if (!file) {
    CO_TRY(file, co_await segment.file(files_.directory()));
  }
  if (may_leave_in_file(request, span, *file)) {
    CO_TRY(const bool done, co_await leave_in_file(request, span, *file, slice));
    if (done) co_return Found::batches;
  }
  const Offset bound = span.exact ? Offset(INT64_MAX) : span.bound;
  BatchSelection selection(log_, span.start, {request.offset, bound, span.end});
  std::uint64_t from = span.from;
  std::size_t wanted = std::max(request.max_bytes, record::batch_header_size);
  for (;;) {
    wanted = static_cast<std::size_t>(std::min<std::uint64_t>(wanted, span.to - from));
    const BufferPool::Lent buffer = environment_.buffers->lend(wanted);
    CO_TRY(const std::size_t got, co_await file->read_once(from, buffer.bytes));
    if (cut_meanwhile() || segment.gone()) co_return fail(ErrorCode::offset_not_available, "cut");
    const BytesView bytes = BytesView(buffer.bytes).first(got);
    const bool by_index = span.start.indexed && from == span.from;
    if (by_index && got >= sizeof(std::int64_t) &&
        Offset(load_big_endian<std::int64_t>(bytes.data())) > *span.start.indexed) {
      co_return Found::no_indexed_batch;
    }
    const Instant now = environment_.clock.now();
    const bool is_fresh = !segment.rolled && segment.zero_copy.verified.was_just_written(from, now);
    const Cut cut =
        selection.cut(bytes, span.to - from, is_fresh ? Scrutiny::framing : Scrutiny::everything);
    from += cut.skip;
    const std::size_t size = std::max(cut.length, cut.needed);
    const bool is_short = got < wanted || cut.needed > span.to - from;
    if (cut.length > 0 && !is_fresh) {
      segment.zero_copy.verified.note_checksummed(from, from + cut.length, now);
    }
    if (size > request.max_bytes && request.first_batch == FirstBatch::if_it_fits &&
        (cut.length > 0 || !is_short)) {
      slice.first_batch_left_out = true;
      co_return Found::batches;
    }
    if (cut.length > 0) {
      slice.records = protocol::Records(bytes.subspan(cut.skip, cut.length), buffer.owner);
      slice.next_offset = cut.next_offset;
      files_.positions().note_read({cut.next_offset, segment.base_offset, from + cut.length});
      co_return Found::batches;
    }
    if (cut.at_bound) co_return Found::batches;
    if (from >= span.to) co_return Found::nothing;
    if (cut.is_misplaced) co_return Found::suspect_batch;
    if (is_short || (cut.needed == 0 && cut.skip == 0)) {
      co_return (by_index && cut.skip == 0) ? Found::no_indexed_batch : Found::suspect_batch;
    }
    wanted = std::max(
        {request.max_bytes, record::batch_header_size, cut.needed + BatchSelection::lookahead});
  }
}

/// For a segment that gave no batch. Returns the offset at which the read continues.
runtime::Task<Result<Offset>> LogReader::continue_after(const LogRead& request, const Span& span,
                                                        Offset offset, Found found) {
  const bool is_last = span.segment == files_.segments().back();
  const bool is_expected = is_last || span.ends_at_bound || files_.may_have_gaps() ||
                           !log::reaches(span.segment->base_offset, span.end - 1);
  const auto range = log_.damage().range_at(offset);
  const bool is_suspect = found != Found::nothing;
  const bool is_known = range && range->is_missing() != is_suspect;
  if (span.segment != examined_ && !is_known && (is_suspect || !is_expected)) {
    CO_TRY(co_await examine(span.segment, offset, found));
    const auto now = log_.damage().range_at(offset);
    if (!now || now->is_missing()) co_return offset;
    co_return fail(ErrorCode::corrupt_message, "the segment is corrupt");
  }
  if (is_suspect || (range && !range->is_missing())) {
    co_return fail(ErrorCode::corrupt_message, "the segment is corrupt");
  }
  if (range && request.missing == MissingOffsets::fail) {
    co_return fail(ErrorCode::corrupt_message, "records are missing from the log");
  }
  co_return is_last ? span.bound : span.end;
}

runtime::Task<Result<LogSlice>> LogReader::read(const LogRead& request) {
  for (;;) {
    CO_TRY(log_.usable());
    generation_ = log_.generation();
    examined_.reset();
    LogSlice slice;
    slice.next_offset = request.offset;
    slice.log_start = log_.earliest();
    slice.log_end = log_.log_end();
    slice.high_watermark = log_.high_watermark();
    slice.last_stable = log_.last_stable();
    if (request.offset < log_.log_start() || request.offset > slice.log_end) {
      co_return fail(ErrorCode::offset_out_of_range, "the offset is outside the log's range");
    }
    const Offset bound = log_.bound_of(request.bound);
    for (Offset offset = request.offset;;) {
      if (offset >= bound) co_return slice;
      const auto span = co_await locate(offset, bound, request.bound);
      if (!span && co_await has_lost_segment(log_, offset, span.error())) break;
      if (!span && !cut_meanwhile() && !look_again(span.error())) co_return failed(span.error());
      if (!span) break;
      const Result<Found> found = co_await read_span(request, *span, slice);
      // Cut, or retention or the cleaner took the segment: look again at what there is then.
      if (cut_meanwhile() || span->segment->gone()) break;
      if (!found && co_await has_lost_segment(log_, offset, found.error())) break;
      if (!found) co_return failed(found.error());
      if (*found == Found::batches) co_return slice;
      const Result<Offset> next = co_await continue_after(request, *span, offset, *found);
      if (cut_meanwhile() || (!next && look_again(next.error()))) break;
      if (!next) co_return failed(next.error());
      offset = *next;
    }
    co_await await_change();
  }
}

runtime::Task<> LogReader::await_change() { const auto turn = co_await log_.writer_.begin(); }

runtime::Task<Result<LogSlice>> PartitionLog::read(LogRead request) {
  LogReader reader(*this);
  co_return co_await reader.read(request);
}

std::uint64_t PartitionLog::bytes_available(Offset offset, ReadBound bound) const {
  if (offset >= bound_of(bound)) return 0;
  std::uint64_t from = 0;
  const Segment& segment = *files_.segments()[files_.index_of(offset)];
  const Position* recent = files_.positions().of_read(offset);
  if (recent != nullptr && recent->segment == segment.base_offset) from = recent->at;
  std::uint64_t bytes = segment.size - std::min(from, segment.size);
  if (&segment != &active()) bytes += active().size;
  return std::max<std::uint64_t>(bytes, 1);
}

bool PartitionLog::in_older_segment(Offset offset, ReadBound bound) const {
  const Offset end = bound_of(bound);
  return offset < end && files_.index_of(offset) < files_.index_of(end);
}

/// A broken disk ends the log; a file that retention has just renamed does not, nor one that cannot
/// be opened for now.
std::unexpected<Error> LogReader::failed(const Error& error) {
  const bool passes = runtime::is_not_found(error) || runtime::is_no_descriptor(error);
  if (error.code == ErrorCode::kafka_storage_error && !passes) return log_.poison(error, "read");
  return std::unexpected(error);
}

// ---- by time ----

runtime::Task<Result<std::optional<TimestampHit>>> LogReader::search(
    std::shared_ptr<Segment> segment, std::int64_t timestamp, Offset bound) {
  CO_TRY(const std::uint64_t from,
         co_await segment->position_for_time(files_.directory(), timestamp));
  CO_TRY(auto file, co_await segment->file(files_.directory()));
  SegmentWalk walk(environment_, std::move(file), segment->base_offset, from, segment->size);
  const std::uint32_t patches = log_.damage().patches();
  std::optional<TimestampHit> hit;
  bool is_suspect = segment->damage.needs_check || segment->damage.was_indexed;
  for (bool is_first = true; !hit; is_first = false) {
    const Offset expected = walk.next_offset();
    CO_TRY(const auto batch, co_await walk.next_whole());
    if (!batch || !batch->crc_matches()) {
      is_suspect = is_suspect || batch || !walk.is_complete();
      break;
    }
    const bool follows_gap = (!is_first || from == 0) && batch->base_offset() != expected;
    is_suspect = is_suspect || (follows_gap && !files_.may_have_gaps()) ||
                 contradicts_epochs(log_, batch->last_offset(), batch->leader_epoch());
    if (batch->base_offset() >= bound) break;
    CO_TRY(hit, first_in(*batch, timestamp, log_.log_start()));
  }
  if (cut_meanwhile()) co_return fail(ErrorCode::offset_not_available, "cut");
  if (is_suspect) {
    CO_TRY(co_await check_whole(segment));
    if (patches != log_.damage().patches())
      co_return fail(ErrorCode::offset_not_available, "patch");
    if (log_.damage().has_corrupt_bytes(segment->base_offset)) {
      co_return fail(ErrorCode::corrupt_message, "the segment is corrupt");
    }
  }
  if (hit && hit->offset >= bound) co_return std::nullopt;
  co_return hit;
}

runtime::Task<Result<std::optional<TimestampHit>>> LogReader::first_at(std::int64_t timestamp,
                                                                       Offset bound) {
  const std::vector<std::shared_ptr<Segment>> segments = files_.segments();
  for (const auto& segment : segments) {
    if (segment->base_offset >= bound && segment->base_offset > log_.log_start()) break;
    if (segment->gone()) co_return fail(ErrorCode::offset_not_available, "segment was removed");
    const auto largest = co_await segment->largest_timestamp(files_.directory());
    const bool is_earlier = largest && (largest->timestamp < timestamp || segment->size == 0);
    if (is_earlier && !segment->damage.was_indexed) continue;
    auto hit = co_await search(segment, timestamp, bound);
    if (!hit || *hit) co_return hit;
  }
  co_return std::nullopt;
}

runtime::Task<Result<std::optional<TimestampHit>>> LogReader::at_max_timestamp() {
  const std::vector<std::shared_ptr<Segment>> segments = files_.segments();
  std::shared_ptr<Segment> latest;
  std::int64_t timestamp = no_timestamp;
  for (const auto& segment : segments) {
    CO_TRY(const auto largest, co_await segment->largest_timestamp(files_.directory()));
    if (largest.timestamp > timestamp) {
      timestamp = largest.timestamp;
      latest = segment;
    }
  }
  if (!latest) co_return std::nullopt;
  CO_TRY(const auto hit, co_await search(latest, timestamp, log_.log_end()));
  if (hit || !latest->damage.has_unchecked_age) co_return hit;
  CO_TRY(co_await measure_age(log_, latest));
  co_return fail(ErrorCode::offset_not_available, "the segment's largest timestamp was measured");
}

runtime::Task<Result<std::optional<TimestampHit>>> PartitionLog::offset_for_timestamp(
    std::int64_t timestamp, ReadBound bound) {
  return until_unchanged(
      *this, [=, this](LogReader& reader) { return reader.first_at(timestamp, bound_of(bound)); });
}

runtime::Task<Result<std::optional<TimestampHit>>> PartitionLog::offset_of_max_timestamp() {
  return until_unchanged(*this, [](LogReader& reader) { return reader.at_max_timestamp(); });
}

// ---- aborted transactions ----

runtime::Task<Result<std::vector<log::AbortedTransaction>>> PartitionLog::aborted_transactions(
    Offset from, Offset upper_bound) {
  return until_unchanged(*this,
                         [=](LogReader& reader) { return reader.aborted(from, upper_bound); });
}

}  // namespace cairn::storage
