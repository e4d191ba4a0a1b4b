// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/backup/plain_log.hpp>
#include <cairn/base/assert.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/import.hpp>
#include <cairn/record/control.hpp>

namespace cairn::backup {
namespace {

/// The smallest segment.bytes, so that a chunk fits into any segment.
constexpr std::size_t largest_chunk = std::size_t{1} << 20;

namespace layout = record::layout;

void set_attributes(MutableBytes batch, int attributes) {
  store_big_endian(batch.data() + layout::attributes, static_cast<std::int16_t>(attributes));
}

/// Also removes a delete horizon: the copy may have the older values of a tombstone, so the time
/// for which consumers can read it must begin when the target's cleaner has removed those.
void remove_producer(MutableBytes batch) {
  const auto view = record::BatchView::trusted(batch);
  int removed = record::attribute::transactional;
  if (!MUTANT("RST2")) removed |= record::attribute::delete_horizon;
  if (!view.has_producer() && (view.attributes() & removed) == 0) return;
  set_attributes(batch, view.attributes() & ~removed);
  store_big_endian(batch.data() + layout::producer_id, no_producer.value());
  store_big_endian(batch.data() + layout::producer_epoch, no_producer_epoch.value());
  store_big_endian(batch.data() + layout::base_sequence, no_sequence);
  record::stamp_crc(batch);
}

/// It has the source's timestamp, which counts for the age of its segment. A marker before `last`
/// has reached its delete horizon, so that the first cleaning removes it.
Bytes plain_marker(Offset offset, std::int64_t timestamp, Offset last) {
  Bytes marker =
      record::build_marker_batch({record::ControlType::commit}, no_producer, no_producer_epoch,
                                 std::max(timestamp, no_timestamp), offset);
  const bool is_expired = offset < last && timestamp >= 0;
  set_attributes(marker,
                 record::attribute::control | (is_expired ? record::attribute::delete_horizon : 0));
  record::stamp_crc(marker);
  return marker;
}

/// A segment rolls by the timestamp of its first batch. This one lies just before that of `next`,
/// so that a search for the largest timestamp does not end at the empty batch.
Bytes empty_batch_before(const record::BatchView& next, Offset first) {
  Bytes batch = record::empty_batch(first, next.base_offset(), no_epoch);
  if (next.max_timestamp() <= 0) return batch;
  store_big_endian(batch.data() + layout::base_timestamp, next.max_timestamp() - 1);
  store_big_endian(batch.data() + layout::max_timestamp, next.max_timestamp() - 1);
  record::stamp_crc(batch);
  return batch;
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
    if (batch->next_offset() <= covered_ || base >= end_ || batch->record_count() == 0) continue;
    last_timestamp_ = batch->max_timestamp();
    if (!batch->is_control() && !is_visible(*batch)) continue;
    if (base < next_)
      return fail(ErrorCode::corrupt_message, "the target's log ends inside a batch");
    const std::size_t rest = batches.size() - all.position();
    if (batch->is_control()) {
      const Bytes marker = plain_marker(base, last_timestamp_, end_ - 1);
      emit(record::BatchView::trusted(marker), rest);
    } else {
      remove_producer(emit(*batch, rest));
    }
  }
  covered_ = std::max(covered_, extent.to);
  return all.status();
}

Result<> PlainLog::finish(std::int64_t advance) {
  if (covered_ < end_) return lacks_records();
  const Offset last = end_ + advance - 1;
  if (next_ <= last && start_ <= last && !MUTANT("RST3")) {
    const Bytes marker = plain_marker(last, last_timestamp_, last);
    emit(record::BatchView::trusted(marker), 0);
  }
  fill_up_to(last + 1);
  return {};
}

bool PlainLog::is_visible(const record::BatchView& batch) const {
  if (!batch.is_transactional()) return true;
  const auto after = dropped_.upper_bound({batch.producer_id(), batch.base_offset()});
  if (after == dropped_.begin()) return true;
  const auto& [first, marker] = *std::prev(after);
  return first.first != batch.producer_id() || marker <= batch.base_offset();
}

/// `expected_bytes` may follow the batch.
MutableBytes PlainLog::emit(const record::BatchView& batch, std::size_t expected_bytes) {
  const Offset base = batch.base_offset(), to = batch.next_offset();
  ASSERT(base >= next_, "the batches of a plain log do not overlap");
  while (next_ < base && to - next_ > log::most_imported_offsets)
    fill_up_to(next_ + std::min(base - next_, log::most_imported_offsets));
  const Bytes gap = next_ < base ? empty_batch_before(batch, next_) : Bytes();
  Chunk& chunk = chunk_for(gap.size() + batch.size(), to, expected_bytes);
  append(chunk.batches, gap);
  append(chunk.batches, batch.bytes());
  return MutableBytes(chunk.batches).last(batch.size());
}

/// The chunk to which the caller appends `bytes`, which end at the offset `to`.
PlainLog::Chunk& PlainLog::chunk_for(std::size_t bytes, Offset to, std::size_t expected_bytes) {
  if (chunks_.empty() || chunks_.back().batches.size() + bytes > largest_chunk ||
      to - chunks_.back().from > log::most_imported_offsets) {
    chunks_.push_back({{}, next_, next_});
    chunks_.back().batches.reserve(std::min(bytes + expected_bytes, largest_chunk));
  }
  chunks_.back().to = next_ = to;
  return chunks_.back();
}

void PlainLog::fill_up_to(Offset to) {
  while (next_ < to) {
    const Offset end = next_ + std::min(to - next_, log::most_imported_offsets);
    const Bytes gap = record::empty_batch(next_, end, no_epoch);
    append(chunk_for(gap.size(), end, 0).batches, gap);
  }
}

std::optional<Bytes> without_markers(BytesView batches) {
  Bytes plain;
  bool has_marker = false;
  for (record::BatchIterator all(batches); const auto batch = all.next();) {
    has_marker |= batch->is_control();
    if (batch->is_control()) {
      append(plain, record::empty_batch(batch->base_offset(), batch->next_offset(), no_epoch));
    } else {
      append(plain, batch->bytes());
    }
  }
  return has_marker ? std::optional(std::move(plain)) : std::nullopt;
}

}  // namespace cairn::backup
