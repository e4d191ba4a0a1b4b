// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/log/compaction_gaps.hpp>
#include <cairn/record/batch.hpp>

namespace cairn::log {

std::optional<Offset> end_of_gaps(BytesView batches, Offset from, Offset bound) {
  std::optional<Offset> end;
  record::BatchIterator all(batches);
  for (auto batch = all.next(); batch && from < bound; batch = all.next()) {
    if (batch->base_offset() > from) end = std::min(batch->base_offset(), bound);
    const bool lacks_records = batch->record_count() <= batch->last_offset_delta();
    from = batch->next_offset();
    if (lacks_records && batch->base_offset() < bound) end = std::min(from, bound);
  }
  return end;
}

}  // namespace cairn::log
