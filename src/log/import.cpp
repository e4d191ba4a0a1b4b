// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/log/import.hpp>
#include <cairn/record/control.hpp>

namespace cairn::log {
namespace {

bool is_commit_marker(const record::BatchView& batch) {
  if (batch.is_compressed() || batch.record_count() != 1 || batch.last_offset_delta() != 0)
    return false;
  const auto marker = record::parse_marker_batch(batch);
  return marker && marker->type == record::ControlType::commit;
}

bool is_plain(const record::BatchView& batch) {
  const std::int64_t base = batch.base_offset().value();
  return !batch.has_producer() && !batch.is_transactional() &&
         (!batch.is_control() || is_commit_marker(batch)) && batch.codec() && base >= 0 &&
         base < INT64_MAX - 2 * most_imported_offsets && batch.last_offset_delta() >= 0 &&
         batch.record_count() >= 0 && batch.record_count() - 1 <= batch.last_offset_delta();
}

}  // namespace

Result<std::size_t> first_to_import(BytesView batches, Offset log_end) {
  record::BatchIterator all(batches, record::BatchIterator::Check::crc);
  Offset first = no_offset, next = no_offset;
  std::size_t stored = 0;
  Offset first_new = log_end;
  while (const auto batch = all.next()) {
    if (first == no_offset) first = next = first_new = batch->base_offset();
    if (!is_plain(*batch) || batch->base_offset() != next ||
        batch->next_offset() - first > most_imported_offsets) {
      return fail(ErrorCode::invalid_record,
                  "imported batches must be consecutive, and have no producer");
    }
    next = batch->next_offset();
    if (next > log_end) continue;
    stored = all.position();
    first_new = next;
  }
  TRY(all.status());
  if (stored < batches.size() && first_new != log_end)
    return fail(ErrorCode::offset_out_of_range, "the batches do not begin at the log end offset");
  return stored;
}

std::vector<std::size_t> import_parts(BytesView batches, ActiveSegment active,
                                      const RollLimits& limits, bool is_compacted) {
  std::vector<std::size_t> parts;
  std::size_t part_begin = 0, step_begin = 0;
  std::optional<std::int64_t> first_timestamp;
  std::int64_t max_timestamp = no_timestamp;
  for (record::BatchIterator all(batches); const auto batch = all.next();) {
    if (!first_timestamp) first_timestamp = batch->max_timestamp();
    max_timestamp = std::max(max_timestamp, batch->max_timestamp());
    // An empty batch has the time of the next one, so it must be in the same segment.
    if (batch->record_count() == 0 && all.position() < batches.size()) continue;
    const Incoming step{.bytes = static_cast<std::int64_t>(all.position() - step_begin),
                        .max_timestamp = std::exchange(max_timestamp, no_timestamp),
                        .max_offset = active.base_offset};
    if (should_roll(active, step, limits, active.created_ms) != RollReason::none) {
      if (step_begin > part_begin) parts.push_back(step_begin - part_begin);
      part_begin = step_begin;
      active.size = 0;
    }
    if (active.size == 0) active.first_timestamp = first_timestamp;
    active.size += step.bytes;
    step_begin = all.position();
    first_timestamp.reset();
  }
  if (is_compacted && part_begin > 0) parts.assign(1, part_begin);
  parts.push_back(batches.size() - part_begin);
  return parts;
}

bool joins_later_records(std::int64_t largest_timestamp, std::int64_t retention_ms,
                         std::int64_t now_ms) {
  constexpr std::int64_t two_retention_checks_ms = 600'000;
  return retention_ms >= 0 && largest_timestamp >= 0 &&
         now_ms - largest_timestamp - two_retention_checks_ms > retention_ms && !MUTANT("RST9");
}

}  // namespace cairn::log
