// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/backup/plain_log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/import.hpp>
#include <cairn/record/builder.hpp>

namespace cairn::backup {
namespace {

/// The smallest segment.bytes, so that a chunk fits into any segment.
constexpr std::size_t largest_chunk = std::size_t{1} << 20;

void remove_producer(MutableBytes batch) {
  namespace layout = record::layout;
  const auto view = record::BatchView::trusted(batch);
  if (!view.has_producer() && !view.is_transactional()) return;
  store_big_endian(
      batch.data() + layout::attributes,
      static_cast<std::int16_t>(view.attributes() & ~record::attribute::transactional));
  store_big_endian(batch.data() + layout::producer_id, no_producer.value());
  store_big_endian(batch.data() + layout::producer_epoch, no_producer_epoch.value());
  store_big_endian(batch.data() + layout::base_sequence, no_sequence);
  record::stamp_crc(batch);
}

std::unexpected<Error> lacks_records() {
  return fail(ErrorCode::corrupt_message, "the backup lacks records that it had a moment ago");
}

}  // namespace

PlainLog::PlainLog(const Copy& copy, const std::vector<AbortedTransaction>& aborted,
                   Offset imported)
    : start_(copy.start), end_(copy.end), next_(imported), covered_(std::max(imported, start_)) {
  for (const AbortedTransaction& one : aborted) {
    if (!MUTANT("B4")) dropped_[{one.producer, one.first}] = one.marker;
  }
  for (const auto& [producer, first] : copy.open_transactions) {
    if (!MUTANT("B5")) dropped_[{producer, first}] = end_;
  }
}

Result<> PlainLog::add(const Extent& extent, BytesView batches) {
  if (extent.from > covered_) return lacks_records();
  record::BatchIterator all(batches);
  while (const auto batch = all.next()) {
    const Offset base = batch->base_offset();
    if (base < Offset(0) || base >= extent.to || batch->last_offset_delta() < 0 ||
        batch->last_offset_delta() >= extent.to - base)
      return fail(ErrorCode::corrupt_message, "a batch lies outside its extent");
    if (batch->next_offset() <= covered_ || base >= end_ || !is_visible(*batch)) continue;
    if (base < next_)
      return fail(ErrorCode::corrupt_message, "the target's log ends inside a batch");
    fill_up_to(base);
    remove_producer(emit(batch->bytes(), batch->next_offset()));
  }
  covered_ = std::max(covered_, extent.to);
  return all.status();
}

Result<> PlainLog::finish(std::int64_t advance) {
  if (covered_ < end_) return lacks_records();
  fill_up_to(end_ + advance);
  return {};
}

bool PlainLog::is_visible(const record::BatchView& batch) const {
  if (batch.is_control() || batch.record_count() == 0) return false;
  if (!batch.is_transactional()) return true;
  const auto after = dropped_.upper_bound({batch.producer_id(), batch.base_offset()});
  if (after == dropped_.begin()) return true;
  const auto& [first, marker] = *std::prev(after);
  return first.first != batch.producer_id() || marker <= batch.base_offset();
}

MutableBytes PlainLog::emit(BytesView batch, Offset to) {
  if (chunks_.empty() || chunks_.back().batches.size() + batch.size() > largest_chunk ||
      to - chunks_.back().from > log::most_imported_offsets)
    chunks_.push_back({{}, next_, next_});
  Chunk& chunk = chunks_.back();
  append(chunk.batches, batch);
  chunk.to = next_ = to;
  return MutableBytes(chunk.batches).last(batch.size());
}

void PlainLog::fill_up_to(Offset to) {
  while (next_ < to) {
    const Offset end = next_ + std::min(to - next_, log::most_imported_offsets);
    emit(record::empty_batch(next_, end, no_epoch), end);
  }
}

}  // namespace cairn::backup
