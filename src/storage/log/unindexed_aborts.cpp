// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>

#include <cairn/record/control.hpp>
#include <cairn/storage/unindexed_aborts.hpp>

#include "segment.hpp"

namespace cairn::storage {
namespace {

/// A read skips missing offsets. A consumer that got an entry whose marker is among them would skip
/// all later transactions of that producer in the slice.
Offset first_served(const PartitionLog& log, Offset from, const LogSlice& slice) {
  if (const auto gap = log.damage().range_at(from)) from = gap->next;
  if (slice.records.file() != nullptr) return from;
  const auto first = record::BatchIterator(slice.records.view()).next();
  return first ? std::max(from, first->base_offset()) : from;
}

}  // namespace

std::vector<log::AbortedTransaction> find_unindexed_aborts(
    const protocol::Records& batches, std::span<const log::AbortedTransaction> indexed) {
  if (batches.file() != nullptr) return {};
  std::vector<log::AbortedTransaction> aborted;
  std::map<ProducerId, Offset> open;
  for (record::BatchIterator all(batches.view()); const auto batch = all.next();) {
    if (!batch->is_transactional()) continue;
    if (!batch->is_control()) {
      // The cleaner drops an entry once it has removed the records, and may keep an empty batch.
      if (batch->record_count() > 0) open.try_emplace(batch->producer_id(), batch->base_offset());
      continue;
    }
    const auto begun = open.extract(batch->producer_id());
    if (begun.empty()) continue;
    const auto marker = record::parse_marker_batch(*batch);
    if (!marker || marker->type != record::ControlType::abort) continue;
    aborted.push_back({begun.key(), begun.mapped(), batch->base_offset(), no_offset});
  }
  if (aborted.empty()) return aborted;
  std::vector<Offset> markers;
  markers.reserve(indexed.size());
  for (const log::AbortedTransaction& one : indexed) markers.push_back(one.last_offset);
  std::ranges::sort(markers);
  std::erase_if(aborted, [&markers](const log::AbortedTransaction& one) {
    return std::ranges::binary_search(markers, one.last_offset);
  });
  return aborted;
}

runtime::Task<Result<std::vector<log::AbortedTransaction>>> aborted_in_slice(
    PartitionLog& log, Offset from, const LogSlice& slice) {
  from = first_served(log, from, slice);
  CO_TRY(auto aborted, co_await log.aborted_transactions(from, slice.next_offset));
  const auto unindexed = find_unindexed_aborts(slice.records, aborted);
  if (unindexed.empty()) co_return aborted;
  // A slice lies in one segment, which retention may have deleted since.
  const LogFiles& files = log.files();
  if (const Offset marker = unindexed.front().last_offset; marker >= files.first_base()) {
    files.segments()[files.index_of(marker)]->transactions_lost = true;
    CO_TRY(aborted, co_await log.aborted_transactions(from, slice.next_offset));
  }
  std::ranges::copy(find_unindexed_aborts(slice.records, aborted), std::back_inserter(aborted));
  std::ranges::sort(aborted, {}, &log::AbortedTransaction::first_offset);
  co_return aborted;
}

}  // namespace cairn::storage
