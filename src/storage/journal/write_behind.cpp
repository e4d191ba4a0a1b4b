// SPDX-License-Identifier: Apache-2.0
#include "write_behind.hpp"

#include <algorithm>

#include "log/segment.hpp"

namespace cairn::storage {
namespace {

constexpr std::uint64_t pieces_left_unwritten = 16;  // so that neighbouring appends share a write
constexpr std::uint64_t smallest_writes_in_a_piece = 8;
constexpr std::uint64_t most_allowances_queued = 16;  // the checkpoint writes what is dropped
/// Under a heavy load, this makes the writes larger instead of more numerous.
constexpr Duration least_delay = std::chrono::milliseconds(250);
/// A rented volume counts operations, and the journal needs most of them.
constexpr Duration least_time_per_write = std::chrono::milliseconds(1);
constexpr Duration longest_wait_for_commit = std::chrono::milliseconds(20);

}  // namespace

bool WriteBehind::note(PartitionLog& log, const log::JournalEntry& entry) {
  const std::uint64_t unit = options_.piece_bytes / smallest_writes_in_a_piece;
  const std::uint64_t from = entry.position / unit * unit;
  const std::uint64_t end = (entry.position + entry.size) / unit * unit;
  if (from == end) return false;
  queue_.push_back({.log = log.weak_from_this(),
                    .releases = log.journal().releases(),
                    .segment = entry.segment,
                    .end = end,
                    .bytes = end - from,
                    .due = log.environment().clock.now() + least_delay});
  queued_bytes_ += end - from;
  while (queued_bytes_ > most_allowances_queued * allowance()) take_oldest();
  return queued_bytes_ > allowance() && !std::exchange(is_running_, true);
}

runtime::Task<> WriteBehind::run(runtime::Shard& shard, DeviceBudget& budget) {
  runtime::Clock& clock = shard.clock();
  for (Instant next{}; queued_bytes_ > allowance();) {
    next = std::max(next, queue_.front().due);
    co_await wait_for_commit(clock, next);
    const Instant began = clock.now();
    int writes = 0;
    const DeviceBudget::Step step = [&] { return write_piece(clock.now(), writes); };
    co_await budget.spend(shard, step);
    next = began + writes * static_cast<int>(shards_) * least_time_per_write;
  }
  is_running_ = false;
}

/// After a commit the shard is awake. A timer would wake it once more for almost every append.
runtime::Task<> WriteBehind::wait_for_commit(runtime::Clock& clock, Instant earliest) {
  while (clock.now() < earliest) {
    if (!co_await committed_.wait_until(clock, earliest + longest_wait_for_commit)) break;
  }
}

void WriteBehind::clear() {
  queue_.clear();
  queued_bytes_ = 0;
}

std::uint64_t WriteBehind::allowance() const {
  return std::max(options_.piece_bytes, pieces_left_unwritten * options_.piece_bytes / shards_);
}

WriteBehind::Unwritten WriteBehind::take_oldest() {
  Unwritten oldest = std::move(queue_.front());
  queue_.pop_front();
  queued_bytes_ -= oldest.bytes;
  return oldest;
}

/// The last, partly filled block of a segment is left out, because the next append changes it.
runtime::Task<> WriteBehind::write_piece(Instant now, int& writes) {
  const std::uint64_t piece = options_.piece_bytes;
  for (std::uint64_t written = 0; written < piece && is_due(now);) {
    const Unwritten oldest = take_oldest();
    const std::shared_ptr<PartitionLog> log = oldest.log.lock();
    if (!log || log->journal().releases() != oldest.releases) continue;
    const Segment& active = log->files().active();
    const std::uint64_t from = active.size - log->journal().dirty_bytes();
    if (active.base_offset != oldest.segment || from >= oldest.end) continue;
    const std::uint64_t end =
        std::max(oldest.end, active.size - active.size % options_.block_bytes);
    const std::uint64_t size = std::min(piece, end - from);
    co_await log->journal().write_back(size);
    written += size;
    ++writes;
  }
}

}  // namespace cairn::storage
