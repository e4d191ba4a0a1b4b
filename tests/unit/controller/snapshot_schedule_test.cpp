// SPDX-License-Identifier: Apache-2.0
#include "src/controller/snapshot_schedule.hpp"

#include <gtest/gtest.h>

namespace cairn::controller {
namespace {

using std::chrono::milliseconds;

constexpr Instant start{std::chrono::hours(1)};

config::MetadataLogConfig limits(std::int64_t bytes = 100, milliseconds age = milliseconds(50)) {
  config::MetadataLogConfig limits{};
  limits.max_record_bytes_between_snapshots = bytes;
  limits.max_snapshot_interval = age;
  return limits;
}

TEST(SnapshotSchedule, is_due_once_enough_was_written_since_the_last) {
  const auto config = limits();
  SnapshotSchedule schedule(config);
  schedule.start_anew(start);
  schedule.note_written(99);
  EXPECT_FALSE(schedule.is_due(start));
  schedule.note_written(1);
  EXPECT_TRUE(schedule.is_due(start));
  schedule.start_anew(start);
  EXPECT_FALSE(schedule.is_due(start));
}

TEST(SnapshotSchedule, is_due_of_anything_new_when_the_last_is_old) {
  const auto config = limits();
  SnapshotSchedule schedule(config);
  schedule.start_anew(start);
  EXPECT_FALSE(schedule.is_due(start + milliseconds(50))) << "there is nothing new";
  EXPECT_EQ(schedule.deadline(), std::nullopt);
  schedule.note_written(1);
  EXPECT_EQ(schedule.deadline(), start + milliseconds(50));
  EXPECT_FALSE(schedule.is_due(start + milliseconds(49)));
  EXPECT_TRUE(schedule.is_due(start + milliseconds(50)));
}

TEST(SnapshotSchedule, is_not_due_while_one_is_written_but_counts_for_the_next) {
  const auto config = limits();
  SnapshotSchedule schedule(config);
  schedule.begin(start);
  schedule.note_written(100);
  EXPECT_FALSE(schedule.is_due(start + milliseconds(50)));
  EXPECT_EQ(schedule.deadline(), std::nullopt);
  schedule.end();
  EXPECT_TRUE(schedule.is_due(start));
}

TEST(SnapshotSchedule, is_due_at_once_when_it_is_forced) {
  const auto config = limits();
  SnapshotSchedule schedule(config);
  schedule.begin(start);
  schedule.force();
  EXPECT_FALSE(schedule.is_due(start)) << "one at a time";
  schedule.end();
  EXPECT_TRUE(schedule.is_due(start));
  schedule.begin(start);
  schedule.end();
  EXPECT_FALSE(schedule.is_due(start));
}

TEST(SnapshotSchedule, a_limit_of_zero_is_none) {
  const auto config = limits(0, milliseconds(0));
  SnapshotSchedule schedule(config);
  schedule.note_written(std::uint64_t{1} << 40);
  EXPECT_FALSE(schedule.is_due(start));
}

}  // namespace
}  // namespace cairn::controller
