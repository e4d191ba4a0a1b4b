// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/record/legacy.hpp>
#include <cairn/record/record.hpp>

#include "log_reader.hpp"
#include "segment_walk.hpp"

namespace cairn::storage {

namespace {

/// Whole batches of a buffer that a read may return.
struct Cut {
  std::size_t skip = 0;    // bytes of batches that end below the offset asked for
  std::size_t length = 0;  // of what follows
  Offset next_offset = no_offset;
  std::size_t needed = 0;  // size of the first batch, if it is not whole
  bool at_bound = false;
};

/// A batch of magic 2, or a message of magic 0 or 1: clients read those too, so they are served as
/// they lie there, as Kafka does.
std::optional<std::size_t> stored_size(BytesView front) {
  const auto size = record::batch_size_from_front(front);
  return size ? size : record::legacy_size_from_front(front);
}

/// How far what is about to be served is looked at. What was just written came through validation a
/// moment ago; a rolled segment, or what was there at the start, may have lain on the disk for
/// years.
enum class Scrutiny : std::uint8_t { framing, checksums };

/// Base and next offset of a batch or message that may be served; nothing if it is damaged.
std::optional<std::pair<Offset, Offset>> offsets_of(BytesView stored, Offset from, Offset after,
                                                    Offset end, Scrutiny scrutiny) {
  const auto batch = record::BatchView::trusted(stored);
  const Offset base = batch.base_offset();
  if (base < after || base >= end) return std::nullopt;
  if (load_big_endian<std::int8_t>(stored.data() + record::layout::magic) != record::magic_v2) {
    if (!record::legacy_crc_matches(stored)) return std::nullopt;
    return std::pair(base, base + 1);  // a message has the offset of the last in it
  }
  if (batch.last_offset_delta() < 0) return std::nullopt;
  const bool wanted = batch.next_offset() > from;
  if (wanted && scrutiny == Scrutiny::checksums && !batch.crc_matches()) return std::nullopt;
  return std::pair(base, batch.next_offset());
}

/// `base` and `end`: of the segment the bytes are from.
Cut cut_batches(BytesView bytes, Offset base, Offset end, Offset from, Offset bound,
                Scrutiny scrutiny) {
  Cut cut;
  std::size_t position = 0;
  Offset after = base;
  std::optional<std::size_t> size;
  for (;; position += *size) {
    const BytesView rest = bytes.subspan(position);
    size = stored_size(rest);
    if (!size || *size > rest.size()) break;
    const auto offsets = offsets_of(rest.first(*size), from, after, end, scrutiny);
    if (!offsets || offsets->second > end) return cut;
    if (offsets->first >= bound) {
      cut.at_bound = true;
      return cut;
    }
    after = offsets->second;
    if (after <= from) {
      cut.skip = position + *size;
      continue;
    }
    cut.length = position + *size - cut.skip;
    cut.next_offset = after;
  }
  const std::size_t left = bytes.size() - position;
  if (cut.length == 0 && left > 0) {
    cut.needed = left < record::batch_front_size ? record::batch_header_size : size.value_or(0);
  }
  return cut;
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
  if (offset <= segment.base_offset || span.segment == walked_whole_) co_return Result<>();
  if (const Position* recent = files_.positions().of_read(offset);
      recent != nullptr && recent->segment == segment.base_offset && recent->at <= segment.size) {
    span.from = recent->at;
    co_return Result<>();
  }
  CO_TRY(const auto indexes, co_await span.segment->indexes(files_.directory()));
  const log::OffsetPosition entry = indexes->offsets.lookup(offset);
  span.from = entry.position;
  if (entry.position > 0) span.indexed = entry.offset;
  co_return Result<>();
}

/// An index led to no batch, or too far: it is made anew. That of the segment being written is the
/// writer's; this read goes without.
runtime::Task<Result<>> LogReader::distrust_index(std::shared_ptr<Segment> segment) {
  logging::error("corrupt offset index: file={}",
                 segment->path(files_.directory(), log::FileKind::offset_index));
  walked_whole_ = segment;
  if (segment->rolled) co_return co_await segment->renew_indexes(files_.directory());
  co_return Result<>();
}

runtime::Task<Result<LogReader::Span>> LogReader::locate(Offset offset, Offset bound,
                                                         ReadBound kind) {
  Span span;
  span.segment = files_.segments()[files_.index_of(offset)];
  span.bound = bound;
  CO_TRY(co_await find_position(span, offset));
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

/// Nothing behind damage is served: who reads there is told, and the log says where it is.
std::unexpected<Error> LogReader::damaged(Segment& segment, std::uint64_t position, Offset offset) {
  segment.zero_copy.verified.forget_below(segment.size);
  if (std::exchange(segment.damage_reported, position) != position) {
    logging::error("corrupt batch, not served: file={} position={} reading offset {}",
                   segment.path(files_.directory(), log::FileKind::segment), position, offset);
  }
  return fail(ErrorCode::corrupt_message, "the segment is corrupt");
}

/// The cleaner leaves gaps, and nobody else. What follows is served, as by Kafka.
void LogReader::report_gap(Segment& segment, Offset from, Offset end) const {
  if (log_.options().cleaning.compact || log_.clean_point()) return;
  if (!log::reaches(segment.base_offset, end - 1)) return;  // in the log that this one is a copy of
  if (std::exchange(segment.damage_reported, segment.size) == segment.size) return;
  logging::error("offsets {} to {} are missing: file={}", from, end - 1,
                 segment.path(files_.directory(), log::FileKind::segment));
}

/// True: done. False: this segment holds nothing at or above the offset.
runtime::Task<Result<bool>> LogReader::read_span(const LogRead& request, const Span& span,
                                                 LogSlice& slice) {
  if (span.from >= span.to) co_return false;
  std::shared_ptr<runtime::File> file = span.segment->open_file();
  if (!file) {
    CO_TRY(file, co_await span.segment->file(files_.directory()));
  }
  if (may_leave_in_file(request, span, *file)) {
    CO_TRY(const bool done, co_await leave_in_file(request, span, *file, slice));
    if (done) co_return true;
  }
  const Offset bound = span.exact ? Offset(INT64_MAX) : span.bound;
  std::uint64_t from = span.from;
  std::size_t wanted = std::max(request.max_bytes, record::batch_header_size);
  for (;;) {
    wanted = static_cast<std::size_t>(std::min<std::uint64_t>(wanted, span.to - from));
    const BufferPool::Lent buffer = environment_.buffers->lend(wanted);
    CO_TRY(const std::size_t got, co_await file->read_once(from, buffer.bytes));
    if (cut_meanwhile() || span.segment->gone())
      co_return fail(ErrorCode::offset_not_available, "cut");
    const BytesView bytes = BytesView(buffer.bytes).first(got);
    const bool by_index = span.indexed && from == span.from;
    if (by_index && got >= sizeof(std::int64_t) &&
        Offset(load_big_endian<std::int64_t>(bytes.data())) > *span.indexed) {
      co_return fail(ErrorCode::corrupt_message, "the index is corrupt");
    }
    const bool is_fresh =
        !span.segment->rolled && span.segment->zero_copy.verified.was_written_here(from);
    const Cut cut = cut_batches(bytes, span.segment->base_offset, span.end, request.offset, bound,
                                is_fresh ? Scrutiny::framing : Scrutiny::checksums);
    if (cut.length > 0) {
      if (!is_fresh) {
        span.segment->zero_copy.verified.note_checksummed(from + cut.skip,
                                                          from + cut.skip + cut.length);
      }
      const bool too_large = cut.length > request.max_bytes;
      if (too_large && request.first_batch == FirstBatch::if_it_fits) {
        slice.first_batch_left_out = true;
        co_return true;
      }
      slice.records = protocol::Records(bytes.subspan(cut.skip, cut.length), buffer.owner);
      slice.next_offset = cut.next_offset;
      files_.positions().note_read(
          {cut.next_offset, span.segment->base_offset, from + cut.skip + cut.length});
      co_return true;
    }
    if (cut.at_bound) co_return true;
    from += cut.skip;
    if (from >= span.to) co_return false;
    if (cut.needed == 0) {
      if (cut.skip == 0 && by_index) {
        co_return fail(ErrorCode::corrupt_message, "the index or the segment is corrupt");
      }
      if (cut.skip == 0) co_return damaged(*span.segment, from, request.offset);
      wanted = std::max(request.max_bytes, record::batch_header_size);
      continue;
    }
    if (cut.needed > span.to - from && by_index) {
      co_return fail(ErrorCode::corrupt_message, "the index or the segment is corrupt");
    }
    if (cut.needed > span.to - from) {
      co_return damaged(*span.segment, from, request.offset);
    }
    if (cut.needed > request.max_bytes && request.first_batch == FirstBatch::if_it_fits) {
      slice.first_batch_left_out = true;
      co_return true;
    }
    wanted = std::max(request.max_bytes, cut.needed);
  }
}

runtime::Task<Result<LogSlice>> LogReader::read(const LogRead& request) {
  for (;;) {
    CO_TRY(log_.usable());
    generation_ = log_.generation();
    LogSlice slice;
    slice.next_offset = request.offset;
    slice.log_start = log_.log_start();
    slice.log_end = log_.log_end();
    slice.high_watermark = log_.high_watermark();
    slice.last_stable = log_.last_stable();
    if (request.offset < slice.log_start || request.offset > slice.log_end) {
      co_return fail(ErrorCode::offset_out_of_range, "the offset is outside the log's range");
    }
    const Offset bound = log_.bound_of(request.bound);
    Offset offset = request.offset;
    bool again = false;
    while (offset < bound) {
      auto span = co_await locate(offset, bound, request.bound);
      Result<bool> done = false;
      if (span) {
        done = co_await read_span(request, *span, slice);
      } else {
        done = std::unexpected(span.error());
      }
      // Cut, or retention or the cleaner took the segment: look again at what there is then.
      again = cut_meanwhile() || (span ? span->segment->gone() : look_again(span.error()));
      if (again) {
        co_await await_change();
        break;
      }
      if (!done && span && span->indexed && walked_whole_ != span->segment &&
          done.error().code == ErrorCode::corrupt_message) {
        CO_TRY(co_await distrust_index(span->segment));
        again = true;  // at once: whoever reads may have the writer's turn (LogMove)
        break;
      }
      if (!done) {
        co_return failed(done.error());
      }
      if (*done) break;
      const std::size_t next = files_.index_of(offset) + 1;
      if (next >= files_.segments().size()) break;
      const Offset behind = files_.segments()[next]->base_offset;
      report_gap(*span->segment, offset, behind);
      offset = behind;
    }
    if (!again) co_return slice;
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
  CO_TRY(const auto indexes, co_await segment->indexes(files_.directory()));
  const log::TimestampOffset near = indexes->times.lookup(timestamp);
  const std::uint64_t from = indexes->offsets.lookup(near.offset).position;
  CO_TRY(auto file, co_await segment->file(files_.directory()));
  SegmentWalk walk(environment_, std::move(file), segment->base_offset, from, segment->size);
  bool more = true;
  while (more) {
    while (const auto batch = walk.next()) {
      if (batch->base_offset() >= bound) co_return std::nullopt;
      if (batch->max_timestamp() < timestamp || batch->next_offset() <= log_.log_start()) continue;
      CO_TRY(record::RecordReader records,
             record::RecordReader::open(*batch, record::DecompressionLimit::stored()));
      while (const auto record = records.next()) {
        if (record->timestamp >= timestamp && record->offset >= log_.log_start()) {
          if (record->offset >= bound) co_return std::nullopt;
          co_return TimestampHit{record->timestamp, record->offset, batch->leader_epoch()};
        }
      }
    }
    CO_TRY(more, co_await walk.fill());
  }
  co_return std::nullopt;
}

runtime::Task<Result<std::optional<TimestampHit>>> LogReader::first_at(std::int64_t timestamp,
                                                                       Offset bound) {
  const std::vector<std::shared_ptr<Segment>> segments = files_.segments();
  for (const auto& segment : segments) {
    if (segment->base_offset >= bound && segment->base_offset > log_.log_start()) break;
    if (segment->gone()) co_return fail(ErrorCode::offset_not_available, "segment was removed");
    const auto largest = co_await segment->largest_timestamp(files_.directory());
    if (largest && (largest->timestamp < timestamp || segment->size == 0)) continue;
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
  co_return co_await search(latest, timestamp, log_.log_end());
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

runtime::Task<Result<std::vector<log::AbortedTransaction>>> LogReader::aborted(Offset from,
                                                                               Offset upper_bound) {
  std::vector<log::AbortedTransaction> all;
  const std::vector<std::shared_ptr<Segment>> segments = files_.segments();
  for (std::size_t i = files_.index_of(from); i < segments.size(); ++i) {
    const Segment& segment = *segments[i];
    const SegmentIndexes* in_memory = segment.indexes_in_memory();
    if (!segment.has_transaction_index && (!in_memory || in_memory->aborted.empty())) continue;
    CO_TRY(auto indexes, co_await segments[i]->indexes(files_.directory()));
    if (segment.transactions_lost) {
      CO_TRY(co_await files_.rebuild_aborted(segments[i]));
      CO_TRY(indexes, co_await segments[i]->indexes(files_.directory()));
    }
    const auto found = log::collect_aborted(indexes->aborted, from, upper_bound);
    all.insert(all.end(), found.transactions.begin(), found.transactions.end());
    if (found.complete) break;
  }
  std::ranges::sort(all, {}, [](const log::AbortedTransaction& transaction) {
    return std::pair(transaction.first_offset, transaction.last_offset);
  });
  co_return all;
}

runtime::Task<Result<std::vector<log::AbortedTransaction>>> PartitionLog::aborted_transactions(
    Offset from, Offset upper_bound) {
  return until_unchanged(*this,
                         [=](LogReader& reader) { return reader.aborted(from, upper_bound); });
}

}  // namespace cairn::storage
