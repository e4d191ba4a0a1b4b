// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/log.hpp>
#include <cairn/coordinator/replay.hpp>
#include <cairn/record/batch.hpp>
#include <cairn/record/control.hpp>
#include <cairn/record/legacy.hpp>

namespace cairn::coordinator {

Result<> Replay::feed(BytesView batches, Offset from) {
  Bytes converted;
  if (record::legacy_size_from_front(batches)) {
    converted = record::up_convert_all(batches);
    batches = converted;
  }
  record::BatchIterator iterator(batches);
  while (const auto batch = iterator.next()) {
    if (batch->is_control()) {
      const auto marker = record::parse_marker_batch(*batch);
      if (!marker) continue;  // of another kind: it says nothing about transactions
      const bool commits = marker->type == record::ControlType::commit;
      end_(batch->producer_id(), commits ? machine::Outcome::commit : machine::Outcome::abort,
           batch->base_offset());
      continue;
    }
    const ProducerId transaction = batch->is_transactional() ? batch->producer_id() : no_producer;
    Result<> applied;
    const auto take = [&](const record::RecordView& record) {
      if (!applied || record.offset < from) return;
      if (!record.key) {
        logging::warn("coordinator skipped a record without a key offset={}", record.offset);
        return;
      }
      ++records_;
      applied = apply_(*record.key, record.value, {record.offset, transaction});
    };
    TRY(record::for_each_record(*batch, {}, take));
    TRY(applied);
  }
  return iterator.status();
}

}  // namespace cairn::coordinator
