// SPDX-License-Identifier: Apache-2.0
#include <random>
#include <set>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cairn/base/display.hpp>
#include <cairn/base/event_codes.hpp>
#include <cairn/base/history.hpp>

namespace cairn {
namespace {

std::vector<HistoryEvent> combined_events_of(const std::vector<History>& shards) {
  std::vector<HistoryEvent> all;
  for (const History& shard : shards) std::ranges::move(shard.events(), std::back_inserter(all));
  return combine_shard_events(std::move(all));
}

std::multiset<std::string> event_lines(const std::vector<HistoryEvent>& events) {
  std::multiset<std::string> lines;
  for (const HistoryEvent& event : events) {
    lines.insert(fmt::format("{} {} {}-{} x{} {} {}", to_string(event.kind), event.client_id,
                             to_timestamp(event.first), to_timestamp(event.last), event.count,
                             event.detail, event.offset));
  }
  return lines;
}

}  // namespace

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

TEST(History, keeps_a_rare_code_through_a_flood_of_another_for_a_day_REP7) {
  History history;
  const auto keeps_rare_after_flood = [&history](WallTime time) {
    for (int i = 0; i < 1'000; ++i)
      history.record({.kind = EventKind::replication, .code = "flood", .partition = i}, time);
    return std::ranges::count(history.events(), "rare", &HistoryEvent::code) == 1;
  };
  history.record({.kind = EventKind::replication, .code = "rare"}, from_timestamp(0));
  EXPECT_TRUE(keeps_rare_after_flood(from_timestamp(0) + std::chrono::hours(23)));
  EXPECT_FALSE(keeps_rare_after_flood(from_timestamp(0) + std::chrono::hours(25)));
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

TEST(History, combined_shards_equal_one_history) {
  for (unsigned count = 1; count <= 64; ++count) {
    std::mt19937 random(count);
    History single;
    std::vector<History> shards(count);
    WallTime now = from_timestamp(0);
    for (int i = 0; i < 120; ++i) {
      now += std::chrono::seconds(1 + random() % 20);
      const HistoryEvent event{.kind = random() % 2 == 0 ? EventKind::denial : EventKind::reading,
                               .client_id = std::to_string(random() % 2),
                               .detail = std::to_string(i),
                               .offset = Offset(i)};
      single.record(event, now);
      shards[random() % count].record(event, now);
    }
    EXPECT_EQ(event_lines(combined_events_of(shards)), event_lines(single.events())) << count;
  }
}

TEST(History, counts_a_stall_that_all_shards_record_once) {
  for (const char* code : {event_code::stalled, event_code::paused}) {
    std::vector<History> shards(8);
    for (std::int64_t time : {0, 30'000}) {
      for (History& shard : shards) shard.record({.code = code}, from_timestamp(++time));
    }
    const auto events = combined_events_of(shards);
    ASSERT_EQ(events.size(), 1U);
    EXPECT_EQ(events[0].count, 2);
  }
}

TEST(Display, writes_counts_durations_and_control_characters) {
  EXPECT_EQ(human_count(-1'234'567), "-1,234,567");
  EXPECT_EQ(human_count(999), "999");
  EXPECT_EQ(human_duration(std::chrono::seconds(360)), "6 min");
  EXPECT_EQ(printable("a\x1b[2J\n\u00e9\u009b"), "a\\x1b[2J\\x0a\u00e9\\x9b");
}

}  // namespace cairn
