// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/storage/log_patch.hpp>

#include "segment.hpp"

namespace cairn::storage {

namespace {

std::unexpected<Error> other_batches() {
  return fail(ErrorCode::invalid_record, "the other replica has different batches");
}

std::int64_t largest_timestamp_of(BytesView batches) {
  std::int64_t largest = no_timestamp;
  for (record::BatchIterator all(batches); const auto batch = all.next();) {
    largest = std::max(largest, batch->max_timestamp());
  }
  return largest;
}

/// The producer state was rebuilt without corrupt batches of `patched`, so it is wrong, and so are
/// the snapshots and aborts that were derived from it since. Readers see the old state meanwhile.
runtime::Task<Result<>> replay_producers(LogFiles& files, Segment& patched,
                                         log::ProducerState& producers, Offset end) {
  patched.damage.hides_producers = false;
  // An older segment was replayed only for its own aborts, and a replay of all later ones is slow.
  if (files.index_of(patched.base_offset) + 2 < files.segments().size()) {
    patched.transactions_lost = patched.transactions_lost || patched.has_transaction_index;
    co_return Result<>();
  }
  co_await files.drop_snapshots(patched.base_offset + 1, Offset(INT64_MAX));
  log::ProducerState replayed(files.options()->producers);
  CO_TRY(co_await files.rebuild(replayed, end));
  const auto has_marker = [](const log::ProducerEntry& one) { return one.coordinator_epoch >= 0; };
  if (std::ranges::any_of(replayed.entries(), has_marker)) {
    for (std::size_t i = files.index_of(patched.base_offset); i < files.segments().size(); ++i) {
      CO_TRY(co_await files.rebuild_aborted(files.segments()[i]));
    }
  }
  producers = std::move(replayed);
  co_return Result<>();
}

}  // namespace

PartitionLog::Patch::Patch(PartitionLog& log, const CorruptRange& range)
    : log_(log),
      range_(range),
      segment_(log.files_.segments()[log.files_.index_of(range.segment)]),
      generation_(log.generation()),
      next_(range.first) {}

runtime::Task<Result<>> PartitionLog::Patch::add(BytesView fetched) {
  const std::uint64_t begin = range_.from + batches_.size();
  std::size_t taken = 0;
  Offset next = next_;
  record::BatchIterator batches(fetched, record::BatchIterator::Check::crc);
  while (next < range_.next) {
    const auto batch = batches.next();
    if (!batch) break;
    const bool has_gaps = log_.files_.may_have_gaps();
    if (has_gaps && batch->base_offset() >= range_.next) {
      next = range_.next;
      break;
    }
    const bool is_in_range =
        (has_gaps ? batch->base_offset() >= next : batch->base_offset() == next) &&
        batch->last_offset_delta() >= 0 && batch->next_offset() <= range_.next &&
        begin + batches.position() <= range_.to;
    if (!is_in_range) co_return other_batches();
    bool is_same =
        log_.epochs().epoch_of(batch->last_offset()).value_or(no_epoch) == batch->leader_epoch();
    if (is_same && has_gaps) {
      CO_TRY(is_same, co_await was_stored(*batch, begin + taken));
    }
    if (!is_same && !MUTANT("D7")) co_return other_batches();
    taken = batches.position();
    next = batch->next_offset();
  }
  if (next == next_) {
    if (record::holds_legacy(fetched)) co_return other_batches();
    co_return fail(ErrorCode::corrupt_message, "the response contains no valid batch");
  }
  if (next == range_.next && begin + taken != range_.to) co_return other_batches();
  append(batches_, fetched.first(taken));
  next_ = next;
  co_return Result<>();
}

runtime::Task<Result<bool>> PartitionLog::Patch::was_stored(record::BatchView batch,
                                                            std::uint64_t position) {
  CO_TRY(const auto file, co_await segment_->file(log_.files_.directory()));
  Bytes stored(batch.size());
  CO_TRY(co_await file->read_at(position, stored));
  const auto ours = record::BatchView::trusted(stored);
  co_return ours.crc() == batch.crc() || ours.computed_crc() == batch.crc();
}

Result<> PartitionLog::Patch::check_unchanged() const {
  TRY(log_.usable());
  if (generation_ == log_.generation() && !segment_->deleted &&
      log_.damage().range_at(range_.first) == range_) {
    return {};
  }
  return fail(ErrorCode::offset_not_available, "the log changed during its repair");
}

runtime::Task<Result<>> PartitionLog::Patch::apply() {
  const auto turn = co_await log_.writer_.begin();
  CO_TRY(check_unchanged());
  const Result<> written = co_await write();
  LogDamage& damage = log_.damage();
  damage.note_patch();
  if (!written && runtime::is_no_space(written.error())) co_return written;
  if (!written) co_return log_.poison(written.error(), "repair");
  const std::uint64_t end = range_.from + batches_.size();
  if (is_complete()) {
    damage.forget(range_.first, range_.next);
  } else {
    damage.add({range_.segment, end, range_.to, next_, range_.next});
  }
  log_.files_.positions().reads.clear();
  if (range_.from == 0) segment_->first_timestamp.reset();
  const log::TimestampOffset largest = segment_->max_timestamp;
  if (largest.offset >= range_.first && largest.offset < next_ &&
      largest.timestamp > largest_timestamp_of(batches_)) {
    segment_->damage.was_indexed = true;
  }
  if (damage.has_corrupt_bytes(range_.segment)) co_return Result<>();
  if (segment_->damage.hides_producers) {
    const Result<> replayed =
        co_await replay_producers(log_.files_, *segment_, log_.producers_, log_.log_end_);
    if (!replayed) co_return log_.poison(replayed.error(), "producer state");
    log_.producers_.on_high_watermark(log_.high_watermark_);
    log_.settlement_ = Settlement::behind;
  }
  if (!segment_->damage.was_indexed) co_return Result<>();
  const Result<> indexed = co_await segment_->reindex_after_patch(log_.files_.directory());
  damage.note_patch();
  if (indexed || runtime::is_no_space(indexed.error())) co_return Result<>();
  co_return log_.poison(indexed.error(), "index");
}

runtime::Task<Result<>> PartitionLog::Patch::write() {
  // Of two concurrent syncs only one is told of a write error (L31).
  const auto no_flush = co_await log_.flush_turn_.begin();
  CO_TRY(const auto file, co_await segment_->file(log_.files_.directory()));
  const BytesView parts[] = {batches_};
  CO_TRY(co_await file->write_at(range_.from, parts));
  CO_TRY(co_await file->sync());
  Bytes stored(batches_.size());
  CO_TRY(co_await file->read_once(range_.from, stored));
  if (stored == batches_) co_return Result<>();
  co_return fail(ErrorCode::kafka_storage_error, "the disk returns other bytes than were written");
}

}  // namespace cairn::storage
