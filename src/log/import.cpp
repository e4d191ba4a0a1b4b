// SPDX-License-Identifier: Apache-2.0
#include <cairn/log/import.hpp>
#include <cairn/record/batch.hpp>

namespace cairn::log {
namespace {

bool is_plain(const record::BatchView& batch) {
  const std::int64_t base = batch.base_offset().value();
  return !batch.has_producer() && !batch.is_transactional() && !batch.is_control() &&
         batch.codec() && base >= 0 && base < INT64_MAX - 2 * most_imported_offsets &&
         batch.last_offset_delta() >= 0 && batch.record_count() >= 0 &&
         batch.record_count() - 1 <= batch.last_offset_delta();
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

}  // namespace cairn::log
