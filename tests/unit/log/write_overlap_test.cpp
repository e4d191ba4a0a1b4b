// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <functional>

#include <gtest/gtest.h>

#include <cairn/log/journal_format.hpp>
#include <cairn/log/write_overlap.hpp>

namespace cairn::log::write_overlap_test {

using namespace std::chrono_literals;

/// The time of a write, by the number of writes in flight.
using Device = std::function<Duration(int)>;

/// Keeps the device as busy as the depth allows. Returns the mean depth.
double run(WriteDepth& depth, const Device& device, int writes) {
  double sum = 0;
  for (int i = 0; i < writes; ++i) {
    sum += depth.value();
    depth.note_write(device(depth.value()));
  }
  return sum / writes;
}

TEST(WriteDepth, stays_at_one_on_a_fast_disk) {
  WriteDepth depth;
  EXPECT_EQ(run(depth, [](int) { return 900us; }, 10'000), 1);
}

TEST(WriteDepth, rises_with_the_latency_up_to_two_thousand_writes_per_second) {
  for (const auto& [latency, expected] : {std::pair(1200us, 2), {2200us, 4}, {20'000us, 8}}) {
    WriteDepth depth;
    run(depth, [time = latency](int) { return time; }, 300);
    EXPECT_EQ(depth.value(), expected);
  }
}

TEST(WriteDepth, rarely_overlaps_on_a_device_that_serves_one_write_at_a_time) {
  WriteDepth depth;
  EXPECT_LT(run(depth, [](int in_flight) { return in_flight * 5ms; }, 100'000), 1.02);
}

TEST(WriteDepth, stays_near_a_limit_of_a_thousand_operations_per_second) {
  WriteDepth depth;
  const Device limited = [](int in_flight) { return std::max<Duration>(3ms, in_flight * 1ms); };
  EXPECT_LE(run(depth, limited, 100'000), 4.5);
}

TEST(WriteDepth, falls_if_a_limit_stalls_a_few_writes) {
  WriteDepth depth;
  int count = 0;
  const Device sliced = [&count](int in_flight) -> Duration {
    return in_flight > 1 && ++count % 16 == 0 ? 50ms : 2ms;
  };
  EXPECT_LT(run(depth, sliced, 100'000), 1.1);
}

TEST(WriteDepth, stays_high_if_the_device_stalls_at_any_depth) {
  WriteDepth depth;
  int count = 0;
  const Device noisy = [&count](int) -> Duration { return ++count % 100 == 0 ? 30ms : 2200us; };
  EXPECT_GT(run(depth, noisy, 100'000), 3.8);
}

TEST(WriteDepth, forgets_a_latency_that_it_measured_at_a_bad_moment) {
  WriteDepth depth;
  run(depth, [](int) { return 50ms; }, 1'000);
  const Device serial = [](int in_flight) { return in_flight * 5ms; };
  run(depth, serial, 40'000);
  EXPECT_LT(run(depth, serial, 10'000), 1.05);
}

TEST(WriteDepth, recovers_from_a_stall_and_follows_a_device_that_becomes_fast) {
  WriteDepth depth;
  const Device slow = [](int) { return 2200us; };
  run(depth, slow, 1'000);
  run(depth, [](int) { return 100ms; }, 4);
  run(depth, slow, 300);
  EXPECT_EQ(depth.value(), 4);
  run(depth, [](int) { return 200us; }, 64);
  EXPECT_EQ(depth.value(), 1);
}

TEST(WriteDepth, is_back_within_a_few_windows_when_the_device_becomes_slower) {
  for (const Duration before : {Duration(200us), Duration(10ms)}) {
    WriteDepth depth;
    run(depth, [before](int) { return before; }, 1'000);
    run(depth, [](int) { return 30ms; }, 8 * 32);
    EXPECT_EQ(run(depth, [](int) { return 30ms; }, 1'000), 8);
  }
}

TEST(WriteOrder, counts_a_record_only_with_all_earlier_ones) {
  WriteOrder order;
  order.note_written(3);
  order.note_written(2);
  EXPECT_EQ(order.durable(), 0U);
  EXPECT_EQ(order.overlap_of(4), 3U);
  order.note_written(1);
  EXPECT_EQ(order.durable(), 3U);
  EXPECT_EQ(order.overlap_of(4), 0U);
}

TEST(WriteOrder, skips_released_records_and_ignores_their_late_writes) {
  WriteOrder order;
  order.note_written(3);
  order.note_written(5);
  order.skip_to(2);
  EXPECT_EQ(order.durable(), 3U);
  order.note_written(1);
  EXPECT_EQ(order.durable(), 3U);
  order.skip_to(100);
  EXPECT_EQ(order.durable(), 100U);
}

/// The pairs are the sequence number and the overlap of each valid record, from record 10 on.
std::optional<JournalContinuity::Gap> corrupt_among(
    std::initializer_list<std::pair<std::uint64_t, std::uint8_t>> records) {
  JournalContinuity continuity(10);
  for (const auto& [sequence, overlap] : records) {
    continuity.add({.sequence = sequence, .overlap = overlap, .appends = {}});
  }
  return continuity.corrupt();
}

TEST(JournalContinuity, takes_a_missing_record_for_corrupt_only_if_it_had_been_durable) {
  using Gap = JournalContinuity::Gap;
  EXPECT_FALSE(corrupt_among({{10, 0}, {11, 0}}));
  EXPECT_FALSE(corrupt_among({{10, 0}, {13, 2}, {15, 4}}));
  EXPECT_FALSE(corrupt_among({{11, 5}}));
  EXPECT_EQ(corrupt_among({{10, 0}, {12, 0}}), (Gap{11, 11}));
  EXPECT_EQ(corrupt_among({{10, 0}, {13, 1}}), (Gap{11, 11}));
  EXPECT_EQ(corrupt_among({{10, 0}, {13, 2}, {14, 0}}), (Gap{11, 12}));
  EXPECT_EQ(corrupt_among({{11, 0}}), (Gap{10, 10}));
}

TEST(JournalFormat, keeps_the_overlap_in_a_byte_that_earlier_versions_left_zero) {
  Bytes record(journal_record_header);
  seal_journal_record(record, 7, 0x0102, 3);
  EXPECT_EQ(load_big_endian<std::uint64_t>(record.data() + 16), 0x0300'0000'0000'0102U);
  const auto decoded = decode_journal_record(record, 7);
  ASSERT_TRUE(decoded);
  EXPECT_EQ(decoded->sequence, 0x0102U);
  EXPECT_EQ(decoded->overlap, 3);
}

}  // namespace cairn::log::write_overlap_test
