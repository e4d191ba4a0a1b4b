// SPDX-License-Identifier: Apache-2.0
// A segment's largest and first timestamp, found without reading its indexes whole.
#include "segment.hpp"
#include "time_index_check.hpp"

namespace cairn::storage {

using log::FileKind;

runtime::Task<Result<log::TimestampOffset>> Segment::largest_timestamp(
    const std::string& directory) {
  CO_TRY(co_await find_indexed_timestamp(directory));
  CO_TRY(co_await look_behind_time_index(directory));
  co_return max_timestamp;
}

runtime::Task<Result<>> Segment::find_indexed_timestamp(const std::string& directory) {
  if (max_timestamp_known || size == 0) co_return Result<>();
  const auto last = co_await last_indexed_time(directory);
  if (gone()) co_return replaced();
  if (max_timestamp_known) co_return Result<>();  // another task was quicker
  if (last && !has_doubtful_offset(*this, *last)) {
    max_timestamp = *last;
    max_timestamp_known = true;
  } else {
    CO_TRY(co_await indexes(directory));
  }
  co_return Result<>();
}

/// Kafka before 4.4 may cut a time index together with its log and go on as if its last entry were
/// still the largest (KAFKA-20979). Where the last batches say more, all behind that entry count.
runtime::Task<Result<>> Segment::look_behind_time_index(const std::string& directory) {
  if (end_checked_ || size == 0) co_return Result<>();
  const log::TimestampOffset indexed = max_timestamp;
  auto position = co_await last_indexed_position(directory);
  if (!position) position = co_await position_for_offset(directory, Offset(INT64_MAX));
  CO_TRY(const std::uint64_t last, std::move(position));
  CO_TRY(co_await raise_max_timestamp(directory, last));
  if (max_timestamp.timestamp > indexed.timestamp) {
    CO_TRY(const std::uint64_t from, co_await position_for_offset(directory, indexed.offset));
    CO_TRY(co_await raise_max_timestamp(directory, from));
  }
  if (gone()) co_return replaced();
  end_checked_ = true;
  co_return Result<>();
}

/// From the end of the time index. Retention asks every segment once after a start, and all their
/// indexes together are larger than many a memory.
runtime::Task<Result<log::TimestampOffset>> Segment::last_indexed_time(std::string directory) {
  std::string name = path(directory, FileKind::time_index);
  CO_TRY(auto index_file,
         co_await environment_.disk.open(std::move(name), runtime::OpenMode::read));
  CO_TRY(const std::uint64_t end, co_await index_file->size());
  std::byte entries[2 * log::TimeIndex::entry_size];  // two, to see that they rise
  const std::uint64_t from = end - std::min<std::uint64_t>(end, sizeof entries);
  const MutableBytes into(entries);
  CO_TRY(const std::size_t got, co_await index_file->read_at(from, into));
  CO_TRY(const auto times, log::TimeIndex::decode(base_offset, BytesView(into).first(got)));
  if (times.entries() == 0 || end % log::TimeIndex::entry_size != 0) {
    co_return fail(ErrorCode::corrupt_message, "the time index has no valid last entry");
  }
  co_return times.last();
}

runtime::Task<Result<std::int64_t>> Segment::age_timestamp(const std::string& directory,
                                                           std::int64_t enough) {
  CO_TRY(co_await find_indexed_timestamp(directory));
  if (max_timestamp.timestamp < enough) {
    const bool had_indexes = has_indexes();
    if (enough < std::numeric_limits<std::int64_t>::max() && !damage.is_age_confirmed) {
      CO_TRY(co_await confirm_largest_timestamp(*this, directory));
      damage.is_age_confirmed = rolled;
    }
    CO_TRY(co_await look_behind_time_index(directory));
    if (!had_indexes && rolled) drop_written_indexes();
  }
  if (max_timestamp.timestamp >= 0) co_return max_timestamp.timestamp;
  std::string name = path(directory, FileKind::segment);
  CO_TRY(const runtime::FileStatus status, co_await environment_.disk.stat(std::move(name)));
  co_return to_timestamp(status.modified);
}

runtime::Task<Result<std::optional<std::int64_t>>> Segment::first_batch_timestamp(
    const std::string& directory) {
  if (first_timestamp || size == 0) co_return first_timestamp;
  CO_TRY(auto log_file, co_await file(directory));
  std::byte header[record::batch_header_size];
  const MutableBytes into(header);
  CO_TRY(const std::size_t got, co_await log_file->read_at(0, into));
  if (got < record::batch_front_size + 9) co_return first_timestamp;
  const auto magic = load_big_endian<std::int8_t>(header + record::layout::magic);
  if (magic == record::magic_v2 && got == sizeof header) {
    first_timestamp = load_big_endian<std::int64_t>(header + record::layout::max_timestamp);
  } else if (magic == 1) {  // magic 0 has none
    first_timestamp = load_big_endian<std::int64_t>(header + record::batch_front_size + 1);
  }
  co_return first_timestamp;
}

}  // namespace cairn::storage
