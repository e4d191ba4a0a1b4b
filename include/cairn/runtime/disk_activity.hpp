// SPDX-License-Identifier: Apache-2.0
// What the shards do on one log directory, readable from any thread while those shards are blocked.
// Invariant: each slot has one writer, and no function waits for a lock or for the disk. Owner: the
// node; it outlives the WatchedDisks that write to it.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/base/flush_times.hpp>

namespace cairn::runtime {

class DiskActivity {
 public:
  /// The part of one shard, on cache lines of its own.
  class alignas(64) Slot {
   public:
    void set_oldest_pending(Instant began) { oldest_.store(began, std::memory_order_relaxed); }
    void clear_pending() { set_oldest_pending(Instant::max()); }
    void note_written(std::uint64_t bytes);
    /// Of the bytes that were noted as written.
    void note_flushed(std::uint64_t bytes);
    void note_flush(Duration time);

   private:
    friend class DiskActivity;

    std::atomic<Instant> oldest_ = Instant::max();
    std::atomic<std::uint64_t> written_ = 0, flushed_ = 0;
    // The count and the sum of a bucket share a word, so that a reader never sees only one of them.
    std::array<std::atomic<std::uint64_t>, FlushTimes::bucket_count> flushes_{};
  };

  struct Reading {
    std::optional<Instant> oldest_pending = {};
    /// An estimate: the kernel also writes back by itself, and files are closed unflushed.
    std::uint64_t unflushed_bytes = 0;
    // These cover the time since the previous reading.
    std::uint64_t written_bytes = 0;
    FlushTimes flushes = {};
    bool ran_out_of_space = false;
  };

  DiskActivity(std::string path, std::size_t shards) : path_(std::move(path)), slots_(shards) {}

  const std::string& path() const { return path_; }
  /// Whether `path` is the directory or lies below it.
  bool contains(std::string_view path) const;
  Slot& slot(std::size_t shard) { return slots_[shard]; }

  std::optional<Instant> oldest_pending() const;
  std::uint64_t written_bytes() const;
  /// The whole file system was flushed, beginning when written_bytes() had this value.
  void note_all_flushed(std::uint64_t written) { all_flushed_at_ = written; }
  void note_no_space() { no_space_.store(true, std::memory_order_relaxed); }

  /// The directory is not responsive while an operation has been pending for this long.
  Duration responsive_within() const { return responsive_within_.load(std::memory_order_relaxed); }
  void set_usual_flush_time(Duration time);

  /// REQUIRES: only one thread calls it.
  Reading take_reading(Instant now);

 private:
  static constexpr Duration least_response_time = std::chrono::milliseconds(50);

  struct Writes {  // between two readings
    Instant until;
    std::uint64_t bytes = 0;
  };

  std::uint64_t recently_written(Instant now, std::uint64_t new_bytes);

  std::string path_;
  std::vector<Slot> slots_;
  std::atomic<std::uint64_t> all_flushed_at_ = 0;
  std::atomic<bool> no_space_ = false;
  std::atomic<Duration> responsive_within_ = least_response_time;
  // These belong to the reader.
  std::uint64_t written_at_reading_ = 0, flushed_at_reading_ = 0, backlog_ = 0;
  std::deque<Writes> recent_writes_;
};

}  // namespace cairn::runtime
