// SPDX-License-Identifier: Apache-2.0
// Rebuilds the producer state at an offset from the newest valid snapshot and the batches after it.
#include <algorithm>
#include <ranges>

#include <cairn/base/log.hpp>
#include <cairn/storage/log_files.hpp>

#include "recovery/producer_tail.hpp"
#include "segment.hpp"
#include "segment_walk.hpp"
#include "transaction_index_sums.hpp"

namespace cairn::storage {

using log::FileKind;

namespace {

/// Passes the valid batches from `position` on to `take`, until it returns false. Corrupt bytes are
/// skipped, because the transactions behind them still count.
runtime::Task<Result<>> for_valid_batches(
    Environment& environment, const std::string& directory, std::shared_ptr<Segment> segment,
    std::uint64_t position, const std::function<bool(const record::BatchView&)>& take) {
  CO_TRY(const auto file, co_await segment->file(directory));
  const std::uint64_t size = segment->size;
  ScanFrom before{segment->base_offset, segment->base_offset};
  while (position < size) {
    SegmentWalk walk(environment, file, segment->base_offset, position, size);
    for (bool more = true; more;) {
      const auto batch = walk.next();
      if (!batch) {
        CO_TRY(more, co_await walk.fill());
        continue;
      }
      if (!batch->crc_matches()) break;
      position = walk.position();
      before.next_offset = batch->next_offset();
      if (!take(*batch)) co_return Result<>();
    }
    if (position == size) break;
    segment->damage.hides_producers = segment->damage.needs_check = true;
    CO_TRY(position, co_await find_sound_batch(environment, file, position + 1, size, before));
  }
  co_return Result<>();
}

}  // namespace

// ---- rebuilding from disk ----

runtime::Task<Result<>> LogFiles::rebuild(log::ProducerState& producers, Offset end) {
  for (;;) {
    const auto after = std::ranges::upper_bound(snapshots_.offsets(), end);
    if (after == snapshots_.offsets().begin()) break;
    const Offset at = *(after - 1);
    CO_TRY(auto entries, co_await snapshots_.read(directory_, at));
    if (!entries) continue;
    log::ProducerRecall recall(std::move(*entries));
    ProducerTail tail(environment_, directory_, recall);
    const auto behind =
        std::ranges::lower_bound(segments_, at, {}, [](const auto& s) { return s->base_offset; });
    std::vector<std::shared_ptr<Segment>> before(segments_.begin(), behind);
    CO_TRY(co_await tail.read(std::move(before), at));
    const Producers known = recall.take_entries();
    producers.clear(at);
    producers.load(known, at, environment_.retention_time_ms());
    co_return co_await replay(producers, at, end);
  }
  const Offset start = segments_.front()->base_offset;
  producers.clear(start);
  co_return co_await replay(producers, start, end);
}

runtime::Task<Result<>> LogFiles::replay(log::ProducerState& producers, Offset from, Offset end) {
  const std::function<bool(const record::BatchView&)> apply = [&](const record::BatchView& batch) {
    if (batch.next_offset() <= from) return true;
    from = batch.next_offset();
    if (batch.base_offset() < end) producers.apply(batch);
    return from < end;
  };
  for (std::size_t i = index_of(from); from < end && i < segments_.size(); ++i) {
    const std::shared_ptr<Segment> segment = segments_[i];
    if (segment->base_offset >= end) break;
    CO_TRY(const std::uint64_t position, co_await segment->position_for_offset(directory_, from));
    CO_TRY(co_await for_valid_batches(environment_, directory_, segment, position, apply));
  }
  producers.set_end_offset(end);
  co_return Result<>();
}

/// Rebuilds a corrupt transaction index from the segment's abort markers. The transactions' first
/// offsets come from the producer state at the segment's base, rebuilt from an earlier snapshot.
runtime::Task<Result<>> LogFiles::rebuild_aborted(std::shared_ptr<Segment> segment) {
  logging::warn("rebuilding a corrupt transaction index: file={}",
                segment->path(directory_, FileKind::transaction_index));
  log::ProducerState producers(options_->producers);
  Offset from = segments_.front()->base_offset;
  const std::vector<Offset> snapshots = snapshots_.offsets();
  for (const Offset at : std::views::reverse(snapshots)) {
    if (at > segment->base_offset) continue;
    CO_TRY(const auto entries, co_await snapshots_.read(directory_, at));
    if (!entries) continue;
    producers.load(*entries, at, 0);  // time 0: no producer expires in this replay
    from = at;
    break;
  }
  std::vector<log::AbortedTransaction> aborted;
  const Segments segments(segments_.begin() + static_cast<std::ptrdiff_t>(index_of(from)),
                          segments_.end());
  for (const auto& one : segments) {
    if (one->base_offset > segment->base_offset) break;
    const std::function<bool(const record::BatchView&)> apply = [&](const auto& batch) {
      const auto ended = batch.next_offset() > from ? producers.apply(batch) : std::nullopt;
      if (one == segment && ended) aborted.push_back(*ended);
      return true;
    };
    CO_TRY(co_await for_valid_batches(environment_, directory_, one, 0, apply));
  }
  CO_TRY(const auto indexes, co_await segment->indexes(directory_));
  for (std::size_t i = 0; i < indexes->aborted.size(); ++i) {  // it may be written to meanwhile
    const bool is_of_file = i < indexes->aborted_unchecked.size() && indexes->aborted_unchecked[i];
    const log::AbortedTransaction& entry = indexes->aborted[i];
    if (!is_of_file && entry.last_offset >= producers.end_offset()) aborted.push_back(entry);
  }
  indexes->aborted = std::move(aborted);
  indexes->aborted_written = 0;
  indexes->aborted_unchecked.clear();
  segment->stale_index_files = true;
  segment->transactions_lost = false;
  segment->aborted_sum.expected = TransactionIndexSum::of(indexes->aborted);
  co_return Result<>();
}

// ---- the snapshots ----

namespace {

/// A recovery scans a large segment from its last index entry, and needs a snapshot from before
/// that entry. The last snapshot may be later than that.
Offset snapshot_for_scan(std::span<const Offset> snapshots, const Segment& active,
                         const EnvironmentLimits& limits) {
  if (active.size < limits.scanned_whole || snapshots.size() < 2) return no_offset;
  const SegmentIndexes* indexes = active.indexes_in_memory();
  const auto entry = indexes != nullptr ? indexes->offsets.last() : std::nullopt;
  const auto earlier = snapshots.first(snapshots.size() - 1);
  const auto behind = entry ? std::ranges::upper_bound(earlier, entry->offset) : earlier.end();
  return behind == earlier.begin() ? no_offset : *(behind - 1);
}

}  // namespace

runtime::Task<> LogFiles::drop_snapshots(Offset from, Offset to) {
  return snapshots_.drop(directory_, from, to);
}

/// Every clean stop leaves a snapshot, but only those at a segment's start and the last one are
/// useful. A kill during shutdown may leave a partial one, so after an unclean stop the last one is
/// read, and deleted if it is invalid.
runtime::Task<> LogFiles::drop_stray_snapshots() {
  const std::vector<Offset> all = snapshots_.offsets();
  const Offset for_scan = snapshot_for_scan(all, active(), environment_.limits);
  for (const Offset at : all) {
    if (at == all.back() || at == for_scan || segments_[index_of(at)]->base_offset == at) continue;
    co_await drop_snapshots(at, at + 1);
  }
}

runtime::Task<Result<LogFiles::Producers>> LogFiles::producers_at(Offset at) {
  if (snapshots_.has(at)) {
    CO_TRY(auto entries, co_await snapshots_.read(directory_, at));
    if (entries) co_return std::move(*entries);
  }
  log::ProducerState producers(options_->producers);
  CO_TRY(co_await rebuild(producers, at));
  co_return producers.entries();
}

runtime::Task<Result<>> LogFiles::write_snapshot(const log::ProducerState& producers) {
  return snapshots_.write(directory_, producers.entries(), producers.end_offset());
}

runtime::Task<Result<>> LogFiles::write_scan_start(const log::ProducerState& producers) {
  CO_TRY(co_await active().spill(directory_, Durability::synced));
  CO_TRY(co_await update_transaction_index_sums(environment_.disk, *this));
  CO_TRY(co_await write_snapshot(producers));
  co_await drop_stray_snapshots();
  co_return Result<>();
}

runtime::Task<Result<>> LogFiles::settle_producers(Producers producers, Offset at) {
  return snapshots_.write_durably(directory_, std::move(producers), at);
}

}  // namespace cairn::storage
