// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/base/display.hpp>
#include <cairn/base/history.hpp>

namespace cairn {

TEST(History, counts_a_repetition_within_a_minute_instead_of_adding_it) {
  History history;
  for (const int second : {0, 50, 100, 200})
    history.record({.code = "a", .detail = std::to_string(second)},
                   from_timestamp(second * 1000LL));
  const auto events = history.events();
  ASSERT_EQ(events.size(), 2U);
  EXPECT_EQ(events[0].count, 3);
  EXPECT_EQ(events[0].detail, "100");
  EXPECT_EQ(events[0].last - events[0].first, std::chrono::seconds(100));
}

TEST(History, has_fixed_memory_and_a_flood_displaces_only_its_own_kind) {
  History history;
  history.record({.kind = EventKind::rebalance}, from_timestamp(0));
  for (int i = 1; i <= 1'000; ++i) {
    history.record(
        {.kind = EventKind::denial, .partition = i, .client_id = std::string(9'000, 'x')},
        from_timestamp(i));
  }
  const auto events = history.events();
  ASSERT_EQ(events.size(), History::events_per_kind + 1);
  EXPECT_EQ(events.front().kind, EventKind::rebalance);
  for (std::size_t i = 1; i < events.size(); ++i) {
    EXPECT_GT(events[i].partition, 1'000 - static_cast<int>(History::events_per_kind));
    EXPECT_LT(events[i].client_id.capacity(), 2 * History::longest_text);
  }
}

TEST(Display, writes_counts_durations_and_control_characters) {
  EXPECT_EQ(human_count(-1'234'567), "-1,234,567");
  EXPECT_EQ(human_count(999), "999");
  EXPECT_EQ(human_duration(std::chrono::seconds(360)), "6 min");
  EXPECT_EQ(printable("a\x1b[2J\n\u00e9\u009b"), "a\\x1b[2J\\x0a\u00e9\\x9b");
}

}  // namespace cairn
