// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/clamp.hpp>
#include <cairn/runtime/disk_activity.hpp>

namespace cairn::runtime {
namespace {

// A bucket's word: the count above these bits, and the sum of microseconds in them.
constexpr int flush_sum_bits = 40;
constexpr std::uint64_t one_flush = std::uint64_t{1} << flush_sum_bits;

/// Linux writes back what has been dirty for 30 s, and checks for that every 5 s.
constexpr Duration writeback_age = std::chrono::seconds(35);

/// Cheaper than fetch_add, and enough for a counter with one writer.
void add_as_only_writer(std::atomic<std::uint64_t>& counter, std::uint64_t amount) {
  counter.store(counter.load(std::memory_order_relaxed) + amount, std::memory_order_release);
}

}  // namespace

void DiskActivity::Slot::note_written(std::uint64_t bytes) { add_as_only_writer(written_, bytes); }
void DiskActivity::Slot::note_flushed(std::uint64_t bytes) { add_as_only_writer(flushed_, bytes); }

void DiskActivity::Slot::note_flush(Duration time) {
  const Duration bounded = clamp_value<Duration>(time, Duration::zero(), std::chrono::hours(1));
  const auto microseconds = static_cast<std::uint64_t>(bounded / std::chrono::microseconds(1));
  flushes_[FlushTimes::bucket_of(time)].fetch_add(one_flush + microseconds,
                                                  std::memory_order_relaxed);
}

bool DiskActivity::contains(std::string_view path) const {
  std::string_view root = path_;
  while (root.ends_with('/')) root.remove_suffix(1);
  return path.starts_with(root) && (path.size() == root.size() || path[root.size()] == '/');
}

std::optional<Instant> DiskActivity::oldest_pending() const {
  Instant oldest = Instant::max();
  for (const Slot& slot : slots_) {
    oldest = std::min(oldest, slot.oldest_.load(std::memory_order_relaxed));
  }
  if (oldest == Instant::max()) return std::nullopt;
  return oldest;
}

std::uint64_t DiskActivity::written_bytes() const {
  std::uint64_t written = 0;
  for (const Slot& slot : slots_) written += slot.written_;
  return written;
}

void DiskActivity::set_usual_flush_time(Duration time) {
  const auto limit = clamp_value<Duration>(4 * time, least_response_time, std::chrono::seconds(1));
  responsive_within_.store(limit, std::memory_order_relaxed);
}

std::uint64_t DiskActivity::recently_written(Instant now, std::uint64_t new_bytes) {
  if (new_bytes > 0) recent_writes_.push_back({now, new_bytes});
  while (!recent_writes_.empty() && now - recent_writes_.front().until > writeback_age) {
    recent_writes_.pop_front();
  }
  std::uint64_t bytes = 0;
  for (const Writes& writes : recent_writes_) bytes += writes.bytes;
  return bytes;
}

DiskActivity::Reading DiskActivity::take_reading(Instant now) {
  Reading reading{.oldest_pending = oldest_pending(),
                  .ran_out_of_space = no_space_.exchange(false)};
  // Both are read before the bytes written, so neither can exceed those.
  const std::uint64_t all_flushed_at = all_flushed_at_;
  std::uint64_t flushed = 0;
  for (Slot& slot : slots_) {
    flushed += slot.flushed_;
    for (std::size_t i = 0; i < FlushTimes::bucket_count; ++i) {
      if (slot.flushes_[i].load(std::memory_order_relaxed) == 0) continue;
      const std::uint64_t word = slot.flushes_[i].exchange(0, std::memory_order_relaxed);
      FlushTimes::Bucket& bucket = reading.flushes.buckets[i];
      bucket.count += static_cast<std::int64_t>(word / one_flush);
      bucket.sum += std::chrono::microseconds(static_cast<std::int64_t>(word % one_flush));
    }
  }
  const std::uint64_t written = written_bytes();
  reading.written_bytes = written - written_at_reading_;
  backlog_ += reading.written_bytes;
  backlog_ -= std::min(backlog_, flushed - flushed_at_reading_);
  backlog_ =
      std::min({backlog_, written - all_flushed_at, recently_written(now, reading.written_bytes)});
  reading.unflushed_bytes = backlog_;
  written_at_reading_ = written;
  flushed_at_reading_ = flushed;
  return reading;
}

}  // namespace cairn::runtime
