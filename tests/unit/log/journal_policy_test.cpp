// SPDX-License-Identifier: Apache-2.0
// The pace of a checkpoint, and the choice between the journal and direct flushes on model devices.
#include <algorithm>

#include <gtest/gtest.h>

#include <cairn/log/journal_policy.hpp>

namespace cairn::log::journal_policy_test {

using namespace std::chrono_literals;

TEST(CheckpointPace, is_behind_only_if_the_journal_fills_faster_than_the_work_proceeds) {
  EXPECT_FALSE(is_behind({.done = 0, .added = 20, .allowance = 100}));
  EXPECT_TRUE(is_behind({.done = 0, .added = 30, .allowance = 100}));
  EXPECT_FALSE(is_behind({.done = 0.5, .added = 70, .allowance = 100}));
  EXPECT_TRUE(is_behind({.done = 1, .added = 130, .allowance = 100}));
}

TEST(CheckpointPace, leaves_half_of_the_time_to_the_journal_but_does_not_repeat_a_stall) {
  EXPECT_EQ(pause_after(2ms), 2ms);
  EXPECT_LT(pause_after(30s), 100ms);
}

/// The load of 100 ms with `writes` journal writes, after one write that took 1 ms.
JournalLoad load_of(int writes, Duration each) {
  JournalMeter meter;
  const Instant start{};
  EXPECT_FALSE(meter.take(start));
  meter.note_write(1ms);
  EXPECT_TRUE(meter.take(start + 100ms));
  meter.note_appends({.bytes = 1'010, .large_bytes = 1'000});
  for (int i = 0; i < writes; ++i) meter.note_write(each);
  EXPECT_FALSE(meter.take(start + 150ms));
  return meter.take(start + 200ms).value_or(JournalLoad{});
}

TEST(JournalMeter, counts_large_appends_as_delayed_if_writes_are_continuous_and_slow) {
  EXPECT_EQ(load_of(20, 5ms).bytes, 1'010U);
  EXPECT_EQ(load_of(20, 5ms).delayed_bytes, 1'000U);
}

TEST(JournalMeter, does_not_mistake_latency_or_a_spike_for_saturation) {
  EXPECT_EQ(load_of(66, 1500us).delayed_bytes, 0U);
  EXPECT_EQ(load_of(1, 30ms).delayed_bytes, 0U);
  EXPECT_EQ(load_of(0, 0ms).delayed_bytes, 0U);
}

/// Rates are in bytes per second.
struct Device {
  std::uint64_t journaled = 0, direct = 0, grouped = 0;
  std::uint64_t demand = 1'000'000;
  bool has_large_appends = true;
  WritePath path = {};
  Instant now{};

  /// Returns the share of the time in which large appends bypassed the journal.
  double run_for(Duration time) {
    const std::int64_t steps = time / 100ms;
    std::int64_t direct_steps = 0;
    for (std::int64_t i = 0; i < steps; ++i) {
      const bool is_direct = path.path() != AppendPath::journal;
      const std::uint64_t flushed = path.path() == AppendPath::flush ? direct : grouped;
      const std::uint64_t bytes = std::min(demand, is_direct ? flushed : journaled) / 10;
      const bool is_delayed = has_large_appends && !is_direct && demand >= journaled;
      now += 100ms;
      path.observe(now, {.bytes = bytes, .delayed_bytes = is_delayed ? bytes : 0});
      direct_steps += is_direct ? 1 : 0;
    }
    return static_cast<double>(direct_steps) / static_cast<double>(steps);
  }
};

TEST(WritePath, flushes_directly_on_a_device_that_lacks_bandwidth) {
  Device device{.journaled = 60'000, .direct = 110'000};
  device.run_for(3s);
  EXPECT_EQ(device.run_for(50s), 1);
  EXPECT_GT(device.run_for(1h), 0.995);
}

TEST(WritePath, groups_flushes_only_where_that_gives_more_throughput) {
  Device limited{.journaled = 60'000, .direct = 60'000, .grouped = 120'000};
  limited.run_for(10s);
  EXPECT_EQ(limited.path.path(), AppendPath::grouped_flush);
  Device fast{.journaled = 60'000, .direct = 110'000, .grouped = 112'000};
  fast.run_for(10s);
  EXPECT_EQ(fast.path.path(), AppendPath::flush);
}

TEST(WritePath, keeps_the_journal_on_a_device_that_lacks_operations) {
  Device device{.journaled = 60'000, .direct = 30'000};
  EXPECT_LE(device.run_for(1min), 2 * 3.0 / 60) << "two comparisons of 3 s";
  EXPECT_LE(device.run_for(1h), 4 * 3.0 / 3600);
}

TEST(WritePath, tries_nothing_for_a_load_that_fits_or_for_small_appends) {
  Device light{.journaled = 60'000, .direct = 110'000, .demand = 50'000};
  EXPECT_EQ(light.run_for(1h), 0);
  Device small{.journaled = 60'000, .direct = 110'000, .has_large_appends = false};
  EXPECT_EQ(small.run_for(1h), 0);
}

TEST(WritePath, ignores_a_burst_of_one_second) {
  Device device{.journaled = 60'000, .direct = 110'000, .demand = 30'000};
  device.run_for(10s);
  device.demand = 100'000;
  EXPECT_EQ(device.run_for(1s), 0);
  device.demand = 30'000;
  EXPECT_EQ(device.run_for(10s), 0);
}

TEST(WritePath, returns_to_the_journal_only_when_the_load_fits_with_a_margin) {
  Device device{.journaled = 60'000, .direct = 110'000};
  device.run_for(5s);
  device.demand = 55'000;
  EXPECT_EQ(device.run_for(10s), 1);
  device.demand = 30'000;
  device.run_for(2s);
  EXPECT_EQ(device.run_for(1min), 0);
}

TEST(WritePath, corrects_a_comparison_that_a_slow_moment_has_falsified) {
  Device device{.journaled = 10'000, .direct = 30'000};
  device.run_for(5s);
  device.journaled = 60'000;
  device.run_for(70s);
  EXPECT_LT(device.run_for(10min), 0.02);
}

}  // namespace cairn::log::journal_policy_test
