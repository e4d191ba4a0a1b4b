// SPDX-License-Identifier: Apache-2.0
#include "src/cli/records/copying.hpp"

#include <gtest/gtest.h>

namespace cairn::cli {
namespace {

std::vector<BrokerId> ids(std::initializer_list<int> numbers) {
  std::vector<BrokerId> out;
  for (const int number : numbers) out.emplace_back(number);
  return out;
}

TEST(Copying, counts_what_new_replicas_lack) {
  const TopicPartition id{"orders", PartitionIndex(0)};
  const std::vector<Copying> copying = {{id, ids({1, 2}), ids({3, 4})}};
  EXPECT_EQ(bytes_left(copying, {{id, {{BrokerId(1), 90}, {BrokerId(2), 100}, {BrokerId(3), 30}}}}),
            170);
  EXPECT_EQ(bytes_left(copying, {}), 0) << "nobody tells";
}

TEST(TimeLeft, goes_by_the_pace_of_late) {
  TimeLeft left;
  const Instant began{};
  left.note(began, 1000);
  EXPECT_FALSE(left.guess());
  left.note(began + std::chrono::seconds(10), 900);
  ASSERT_TRUE(left.guess());
  EXPECT_EQ(rough_time(*left.guess()), "90 s");
  left.note(began + std::chrono::seconds(20), 1200);
  EXPECT_FALSE(left.guess()) << "it grows";
  EXPECT_EQ(rough_time(std::chrono::minutes(7)), "7 min");
  EXPECT_EQ(rough_time(std::chrono::hours(5)), "5 h");
}

}  // namespace
}  // namespace cairn::cli
