// SPDX-License-Identifier: Apache-2.0
#include "checkpoint_flush.hpp"

#include <algorithm>

#include <cairn/base/assert.hpp>

#include "directories/parallel.hpp"

namespace cairn::storage {
namespace {

constexpr std::size_t logs_in_a_group = 16;
constexpr int flushes_when_behind = 2;  // the others are left to clients
constexpr std::uint64_t work_of_a_flush = std::uint64_t{16} << 10;  // the file system's own writes

}  // namespace

CheckpointFlush::CheckpointFlush(Owner owner, std::vector<JournaledLog> logs)
    : owner_(owner), logs_(std::move(logs)) {
  entries_.reserve(logs_.size());
  for (const JournaledLog& each : logs_) {
    if (each.is_released()) continue;
    const std::uint64_t dirty = each.log->journal().dirty_bytes();
    entries_.push_back({.of = &each,
                        .mark = each.log->journal().flush_mark(),
                        .work = dirty + work_of_a_flush,
                        .pieces_left = 2 * dirty / owner_.options.piece_bytes});
    work_left_ += entries_.back().work;
  }
}

runtime::Task<> CheckpointFlush::step(Urgency urgency) {
  ASSERT(next_ < entries_.size(), "a step has a log to flush");
  switch (urgency) {
    case Urgency::none:
      return write_one_piece();
    case Urgency::behind:
      return flush_in_parallel(take(logs_in_a_group), flushes_when_behind);
    case Urgency::awaited:
      return flush_in_parallel(take(entries_.size()),
                               owner_.environment.limits.flushes_per_directory);
    case Urgency::closing:
      break;
  }
  return flush_file_system(take(entries_.size()));
}

std::span<CheckpointFlush::Entry> CheckpointFlush::take(std::size_t count) {
  const std::span<Entry> rest = std::span(entries_).subspan(next_);
  const std::span<Entry> taken = rest.first(std::min(count, rest.size()));
  next_ += taken.size();
  return taken;
}

/// One log, or several that fill at most one piece together.
std::size_t CheckpointFlush::group_size() const {
  std::size_t count = 0;
  std::uint64_t bytes = 0;
  for (const Entry& entry : std::span(entries_).subspan(next_)) {
    if (!entry.is_done()) bytes += entry.journal().dirty_bytes();
    if (bytes > owner_.options.piece_bytes || count == logs_in_a_group) break;
    ++count;
  }
  return std::max<std::size_t>(count, 1);
}

/// Writes a part of the next log, or flushes a group of logs. Once the data of a whole group is
/// written, one commit of the file system serves all its flushes.
runtime::Task<> CheckpointFlush::write_one_piece() {
  const std::uint64_t piece = owner_.options.piece_bytes;
  Entry& next = entries_[next_];
  if (!next.is_done() && next.pieces_left > 0 && next.journal().dirty_bytes() > piece) {
    --next.pieces_left;
    count(next, piece);
    co_return co_await next.journal().write_back(piece);
  }
  const std::span<Entry> group = take(group_size());
  for (const Entry& entry : group.subspan(1)) {
    if (!entry.is_done()) co_await entry.journal().write_back(piece);
  }
  for (Entry& entry : group) co_await flush(entry);
}

runtime::Task<> CheckpointFlush::flush_in_parallel(std::span<Entry> entries, int width) {
  auto flush_one = [this, entries](std::size_t index) { return flush(entries[index]); };
  co_await for_each_in_parallel(owner_.context, entries.size(), static_cast<std::size_t>(width),
                                flush_one);
}

/// Thousands of flushes would delay the shutdown by seconds.
runtime::Task<> CheckpointFlush::flush_file_system(std::span<Entry> entries) {
  if (entries.size() > owner_.options.logs_flushed_singly) {
    const Result<bool> synced = co_await owner_.sync_all();
    if (!synced) {
      result_ = std::unexpected(synced.error());
      co_return;
    }
    for (const Entry& entry : entries) {
      if (*synced && !entry.is_done()) entry.journal().note_flushed_to(entry.mark);
    }
  }
  co_await flush_in_parallel(entries, owner_.environment.limits.flushes_per_directory);
}

runtime::Task<> CheckpointFlush::flush(Entry& entry) {
  if (!entry.is_done()) {
    const Result<> flushed = co_await entry.journal().flush_batches_to(entry.mark.end.offset);
    if (!flushed) result_ = flushed;
  }
  count(entry, entry.work);
}

void CheckpointFlush::count(Entry& entry, std::uint64_t work) {
  const std::uint64_t counted = std::min(work, entry.work);
  entry.work -= counted;
  work_left_ -= counted;
}

}  // namespace cairn::storage
