// SPDX-License-Identifier: Apache-2.0
#include "checkpoint_flush.hpp"

#include <algorithm>

#include <cairn/log/journal_policy.hpp>

#include "directories/parallel.hpp"

namespace cairn::storage {
namespace {

constexpr std::size_t logs_in_a_group = 16;
constexpr int flushes_when_behind = 2;  // the others are left to clients
constexpr std::uint64_t work_of_a_flush = std::uint64_t{16} << 10;  // the file system's own writes

}  // namespace

CheckpointFlush::CheckpointFlush(Owner owner, std::span<const std::shared_ptr<PartitionLog>> logs)
    : owner_(std::move(owner)) {
  entries_.reserve(logs.size());
  for (const auto& log : logs) {
    const std::uint64_t work = log->journal().dirty_bytes() + work_of_a_flush;
    entries_.push_back({log.get(), log->journal().flush_mark(), work});
    total_ += work;
  }
}

runtime::Task<Result<>> CheckpointFlush::run() {
  while (next_ < entries_.size()) {
    const bool is_cancelled = co_await runtime::cancelled();
    switch (is_cancelled ? Urgency::awaited : urgency()) {
      case Urgency::none:
        co_await flush_group(take(group_size()));
        break;
      case Urgency::behind:
        co_await flush_in_parallel(take(logs_in_a_group), flushes_when_behind);
        break;
      case Urgency::awaited:
        co_await flush_at_once(take(entries_.size()));
        break;
    }
  }
  co_return result_;
}

CheckpointFlush::Urgency CheckpointFlush::urgency() const {
  return owner_.urgency(static_cast<double>(done_) / static_cast<double>(total_));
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
    bytes += entry.log->journal().dirty_bytes();
    if (bytes > owner_.options.piece_bytes || count == logs_in_a_group) break;
    ++count;
  }
  return std::max<std::size_t>(count, 1);
}

/// Once the data of all its logs is written, one commit of the file system serves all their
/// flushes.
runtime::Task<> CheckpointFlush::flush_group(std::span<Entry> group) {
  co_await write_back_pieces(group.front());
  const Instant began = owner_.environment.clock.now();
  for (const Entry& entry : group.subspan(1)) {
    if (!entry.is_flushed()) co_await entry.log->journal().write_back(owner_.options.piece_bytes);
  }
  for (Entry& entry : group) co_await flush(entry);
  if (next_ < entries_.size()) co_await pause(began);
}

/// Leaves at most one piece to the flush, unless the log grows about as fast as it is written.
runtime::Task<> CheckpointFlush::write_back_pieces(Entry& entry) {
  const std::uint64_t piece = owner_.options.piece_bytes;
  LogJournal& journal = entry.log->journal();
  for (std::uint64_t left = 2 * journal.dirty_bytes() / piece; left > 0; --left) {
    if (journal.dirty_bytes() <= piece || entry.is_flushed() || urgency() != Urgency::none) break;
    const Instant began = owner_.environment.clock.now();
    co_await journal.write_back(piece);
    count(entry, piece);
    co_await pause(began);
  }
}

runtime::Task<> CheckpointFlush::flush_in_parallel(std::span<Entry> entries, int width) {
  auto flush_one = [this, entries](std::size_t index) { return flush(entries[index]); };
  co_await for_each_in_parallel(owner_.context, entries.size(), static_cast<std::size_t>(width),
                                flush_one);
}

/// A follower cannot replicate while its truncation waits, and thousands of flushes take seconds.
runtime::Task<> CheckpointFlush::flush_at_once(std::span<Entry> entries) {
  if (entries.size() > owner_.options.logs_flushed_singly) {
    const Result<bool> synced = co_await owner_.sync_all();
    if (!synced) {
      result_ = std::unexpected(synced.error());
      co_return;
    }
    for (const Entry& entry : entries) {
      if (*synced) entry.log->journal().note_flushed_to(entry.mark);
    }
  }
  co_await flush_in_parallel(entries, owner_.environment.limits.flushes_per_directory);
}

runtime::Task<> CheckpointFlush::flush(Entry& entry) {
  const Result<> flushed = co_await entry.log->journal().flush_batches_to(entry.mark.end.offset);
  if (!flushed) result_ = flushed;
  count(entry, entry.work);
}

runtime::Task<> CheckpointFlush::pause(Instant step_began) {
  runtime::Clock& clock = owner_.environment.clock;
  if (urgency() == Urgency::none) {
    co_await clock.sleep_for(log::pause_after(clock.now() - step_began));
  }
}

void CheckpointFlush::count(Entry& entry, std::uint64_t work) {
  const std::uint64_t counted = std::min(work, entry.work);
  entry.work -= counted;
  done_ += counted;
}

}  // namespace cairn::storage
