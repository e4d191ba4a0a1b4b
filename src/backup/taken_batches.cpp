// SPDX-License-Identifier: Apache-2.0
#include "taken_batches.hpp"

#include <cairn/record/legacy.hpp>

namespace cairn::backup {

Result<TakenBatches> take_below(const Fetched& fetched, const Copy& copy, Offset target) {
  TakenBatches taken{.to = copy.end, .high_watermark = fetched.high_watermark};
  BytesView records = fetched.records;
  if (record::holds_legacy(records)) {
    Bytes converted = record::up_convert_all(records, record::ConvertedTo::store);
    if (!converted.empty()) taken.converted = std::make_unique<Bytes>(std::move(converted));
  }
  if (taken.converted) records = *taken.converted;
  record::BatchIterator batches(records, record::BatchIterator::Check::crc);
  std::size_t begin = 0, end = 0;
  while (taken.to < target) {
    const auto batch = batches.next();
    if (!batch) break;
    if (batch->next_offset() <= copy.end && begin == end) {
      begin = end = batches.position();
      continue;
    }
    if (batch->last_offset_delta() < 0 || (begin != end && batch->base_offset() < taken.to))
      return fail(ErrorCode::corrupt_message, "the offsets of its batches do not rise");
    taken.has_gap |= batch->base_offset() > taken.to;
    taken.to = std::min(batch->base_offset(), target);
    taken.last.reset();
    if (batch->base_offset() >= target) break;
    taken.has_gap |= batch->record_count() <= batch->last_offset_delta();
    taken.to = batch->next_offset();
    taken.last = batch;
    taken.records += batch->record_count();
    end = batches.position();
  }
  const bool is_corrupt =
      batches.fault() != record::BatchFault::none && batches.fault() != record::BatchFault::cut;
  if (is_corrupt && taken.to == copy.end)
    return fail(ErrorCode::corrupt_message, "a batch is corrupt on the broker");
  taken.batches = records.subspan(begin, end - begin);
  return taken;
}

bool is_last_of(const record::BatchView& batch, const Copy& copy) {
  const bool is_cleaned =
      batch.record_count() <= batch.last_offset_delta() || batch.has_delete_horizon();
  return batch.next_offset() == copy.end && batch.leader_epoch() == copy.epoch &&
         (is_cleaned || batch.crc() == copy.last_checksum);
}

}  // namespace cairn::backup
