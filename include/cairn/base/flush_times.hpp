// SPDX-License-Identifier: Apache-2.0
// Durations of flushes in buckets that double in width. Each bucket keeps its sum, so the median is
// exact for a disk with a steady latency. A value.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>

#include <cairn/base/time.hpp>

namespace cairn {

struct FlushTimes {
  static constexpr std::size_t bucket_count = 20;  // from 65 microseconds to 17 seconds

  struct Bucket {
    std::int64_t count = 0;
    Duration sum{0};
  };

  static std::size_t bucket_of(Duration time) {
    const auto units = static_cast<std::uint64_t>(std::max<Duration::rep>(time.count(), 0)) >> 16;
    return std::min(static_cast<std::size_t>(std::bit_width(units)), bucket_count - 1);
  }

  void record(Duration time) {
    Bucket& bucket = buckets[bucket_of(time)];
    ++bucket.count;
    bucket.sum += time;
  }
  void add(const FlushTimes& other) {
    for (std::size_t i = 0; i < bucket_count; ++i) {
      buckets[i].count += other.buckets[i].count;
      buckets[i].sum += other.buckets[i].sum;
    }
  }

  std::int64_t count() const {
    std::int64_t all = 0;
    for (const Bucket& bucket : buckets) all += bucket.count;
    return all;
  }
  /// The mean of the bucket that holds the median; zero if there are no flushes.
  Duration median() const {
    std::int64_t left = (count() + 1) / 2;
    for (const Bucket& bucket : buckets) {
      left -= bucket.count;
      if (left <= 0 && bucket.count > 0) return bucket.sum / bucket.count;
    }
    return Duration::zero();
  }

  std::array<Bucket, bucket_count> buckets{};
};

}  // namespace cairn
