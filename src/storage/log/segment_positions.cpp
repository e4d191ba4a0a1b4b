// SPDX-License-Identifier: Apache-2.0
// Where a walk through a segment may begin. Indexes have no checksum, and a walk from a wrong entry
// misses batches without an error, so each entry is compared with its batch first.
#include <algorithm>
#include <array>

#include "segment.hpp"
#include "segment_walk.hpp"

namespace cairn::storage {

runtime::Task<Result<bool>> Segment::confirms(std::string directory, log::OffsetPosition entry) {
  if (entry.position == 0 || MUTANT("L30-position")) co_return true;
  CO_TRY(auto log_file, co_await file(directory));
  // The offset is read first, because other bytes may pass for a length as large as the segment.
  std::array<std::byte, record::batch_front_size> buffer{};
  const MutableBytes into(buffer);
  CO_TRY(const std::size_t got, co_await log_file->read_at(entry.position, into));
  const BytesView front = BytesView(into).first(got);
  std::optional<std::size_t> length = record::batch_size_from_front(front);
  if (!length) length = record::legacy_size_from_front(front);
  const Offset first(load_big_endian<std::int64_t>(buffer.data()));
  if (!length || first <= base_offset || first > entry.offset) co_return false;
  const std::uint64_t end = std::uint64_t{entry.position} + *length;
  if (end > size) co_return false;
  SegmentWalk walk(environment_, std::move(log_file), base_offset, entry.position, end);
  CO_TRY(const auto batch, co_await walk.next_whole());
  co_return (batch && batch->crc_matches());
}

runtime::Task<Result<std::uint64_t>> Segment::last_indexed_position(std::string directory) {
  CO_TRY(const log::OffsetPosition last, co_await last_indexed_offset(directory));
  CO_TRY(const bool is_right, co_await confirms(directory, last));
  if (is_right) co_return last.position;
  co_return fail(ErrorCode::corrupt_message, "the offset index's last entry points to no batch");
}

/// From the end of the offset index.
runtime::Task<Result<log::OffsetPosition>> Segment::last_indexed_offset(std::string directory) {
  if (indexes_ && rolled) co_return indexes_->offsets.last().value_or(log::OffsetPosition());
  std::string name = path(directory, log::FileKind::offset_index);
  CO_TRY(auto index_file,
         co_await environment_.disk.open(std::move(name), runtime::OpenMode::read));
  CO_TRY(const std::uint64_t end, co_await index_file->size());
  std::byte entry[log::OffsetIndex::entry_size];
  const std::uint64_t from = end - std::min<std::uint64_t>(end, sizeof entry);
  const MutableBytes into(entry);
  CO_TRY(const std::size_t got, co_await index_file->read_at(from, into));
  CO_TRY(const auto offsets, log::OffsetIndex::decode(base_offset, BytesView(into).first(got)));
  const auto last = offsets.last();
  if (!last || last->position >= size) {
    co_return fail(ErrorCode::corrupt_message, "the offset index has no valid last entry");
  }
  co_return *last;
}

runtime::Task<Result<std::uint64_t>> Segment::position_for_offset(std::string directory,
                                                                  Offset offset) {
  if (offset <= base_offset) co_return 0;
  CO_TRY(const auto held, co_await indexes(directory));
  const log::OffsetPosition entry = held->offsets.lookup(offset);
  CO_TRY(const bool is_right, co_await confirms(directory, entry));
  co_return (is_right ? entry.position : 0);
}

runtime::Task<Result<std::optional<TimedBatch>>> Segment::batch_at(std::string directory,
                                                                   Offset offset) {
  CO_TRY(const std::uint64_t from, co_await position_for_offset(directory, offset));
  CO_TRY(auto log_file, co_await file(directory));
  SegmentWalk walk(environment_, std::move(log_file), base_offset, from, size);
  CO_TRY(auto batch, co_await walk.next_whole());
  while (batch && batch->last_offset() < offset) {
    CO_TRY(batch, co_await walk.next_whole());
  }
  if (!batch || !batch->crc_matches()) co_return std::nullopt;
  co_return TimedBatch{walk.batch_position(), {batch->max_timestamp(), batch->last_offset()}};
}

runtime::Task<Result<std::uint64_t>> Segment::position_for_time(std::string directory,
                                                                std::int64_t timestamp) {
  CO_TRY(const auto held, co_await indexes(directory));
  // An entry for `timestamp` itself cannot be confirmed, because earlier batches may have it too.
  const log::TimestampOffset entry = held->times.lookup(std::max<std::int64_t>(timestamp, 0) - 1);
  if (entry.timestamp == no_timestamp) co_return 0;
  CO_TRY(const auto batch, co_await batch_at(directory, entry.offset));
  if (!batch) co_return 0;
  const bool is_right = batch->largest.timestamp == entry.timestamp || MUTANT("L30-time");
  co_return (is_right ? batch->position : 0);
}

}  // namespace cairn::storage
