// SPDX-License-Identifier: Apache-2.0
// How many writes of a journal are in flight, and when they count (ADR 0020). A volume behind a
// network is slow for each write, but serves many at once. Invariant: the depth affects only speed,
// and a record counts only with all earlier ones. Pure. Owner: storage::Journal.
#pragma once

#include <chrono>
#include <cstdint>
#include <vector>

#include <cairn/base/time.hpp>

namespace cairn::log {

inline constexpr int most_overlapping_writes = 8;

struct OverlapLimits {
  /// Overlapping writes are smaller and more, and volumes limit their operations: the smallest
  /// rented ones to 3,000 per second. The depth keeps the mean time between two writes above this.
  Duration write_interval = std::chrono::microseconds(500);
  std::size_t window = 32;  // writes between two decisions
  /// Writes that take this many times as long as single ones are queued in the device.
  double queueing = 1.5;
};

/// Chooses the depth from the times of the writes. It doubles with each window, up to what the
/// device's latency is worth, and is halved when writes queue. Each further time that they do, the
/// next rise comes twice as late. Now and then it returns to 1, to measure single writes again.
class WriteDepth {
 public:
  explicit WriteDepth(OverlapLimits limits = {}) : limits_(limits) {}

  void note_write(Duration time);
  int value() const { return depth_; }

 private:
  struct Times {
    Duration median{0}, mean{0};
  };

  void decide(Times window);
  bool is_queueing(Duration median) const;
  void change_to(int depth);

  OverlapLimits limits_;
  std::vector<Duration> window_;
  Times single_;                 // at depth 1; the mean is smoothed over several windows
  Duration recent_mean_{0};      // smoothed likewise, since the depth last fell
  int overlapping_windows_ = 0;  // since the last one at depth 1
  int depth_ = 1;
  int calm_windows_ = 0;  // since the depth last changed
  int windows_before_rise_ = 1;
};

/// Which records are durable, when their writes end in any order. Records are numbered from 1.
class WriteOrder {
 public:
  /// This record and all earlier ones are durable.
  std::uint64_t durable() const { return durable_; }
  /// The records before `record` that do not count yet. REQUIRES: it is above durable().
  std::uint64_t overlap_of(std::uint64_t record) const { return record - durable_ - 1; }
  /// REQUIRES: the record's overlap was below most_overlapping_writes when its write began.
  void note_written(std::uint64_t record);
  /// The records up to `record` are no longer needed, whether or not they were written.
  void skip_to(std::uint64_t record);

 private:
  void advance();

  std::uint64_t durable_ = 0;
  std::uint32_t written_ = 0;  // bit i: the record durable_ + 1 + i
};

}  // namespace cairn::log
