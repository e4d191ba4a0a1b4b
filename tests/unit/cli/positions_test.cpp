// SPDX-License-Identifier: Apache-2.0
#include "src/cli/records/positions.hpp"

#include <gtest/gtest.h>

namespace cairn::cli {
namespace {

constexpr std::int64_t noon = 1'769'860'800'000;  // 2026-01-31 12:00:00 UTC

TEST(Positions, read_times_as_people_type_them) {
  for (const char* text :
       {"@2026-01-31 12:00", "2026-01-31T12:00:00Z", "@2026-01-31 12:00:00 UTC", "-1h", "@-60m",
        "@2026-01-31T13:30:00+01:30", "@2026-01-31 07:00 -0500", "@2026-01-31 13:00:00+01",
        "@2026-01-31T12:00:00,000123456+00:00", "1 hour ago", "-30m1800s", "-0.5h30min"}) {
    const auto point = parse_start_point(text, from_timestamp(noon + 3'600'000));
    ASSERT_TRUE(point) << text;
    EXPECT_EQ(point->kind, StartPoint::Kind::time) << text;
    EXPECT_EQ(point->number, noon) << text;
  }
}

TEST(Positions, reject_times_that_could_be_misread) {
  for (const char* text : {"1h", "-1M", "-1y", "-h", "-1h30", "@2026-01-31 12:00 CET", "@12:00",
                           "@2026-01-31-12", "@31/01/2026", "@2026-02-30", "-1e3s", "-9999999999w"})
    EXPECT_FALSE(parse_start_point(text)) << text;
}

TEST(Positions, a_time_before_1970_is_not_the_end_of_the_log) {
  EXPECT_EQ(parse_start_point("@1969-12-31T23:59:59.999")->number, 0);
}

TEST(Positions, a_time_of_day_is_no_range_of_offsets) {
  for (const char* text : {"09:30", "10:05", "00:00", "9:30:00"})
    EXPECT_FALSE(parse_position_range(text, {})) << text;
  for (const char* text : {"0:10", "10:20", "00000000000000000100:200"})
    EXPECT_TRUE(parse_position_range(text, {})) << text;
}

TEST(Positions, an_offset_beyond_every_end_must_not_look_like_a_time) {
  const auto is_accepted = [](std::int64_t number, std::int64_t end) {
    return check_is_no_time({StartPoint::Kind::offset, number}, Offset(end), "--to").has_value();
  };
  for (const std::int64_t time :
       {noon / 1000, noon, noon * 1000, noon * 1'000'000, std::int64_t{20'260'131},
        std::int64_t{202'601'311'200}, std::int64_t{20'260'131'120'000}}) {
    EXPECT_FALSE(is_accepted(time, 48)) << time;
    EXPECT_TRUE(is_accepted(time, time)) << time;
  }
  for (const std::int64_t far : {std::int64_t{99'999}, std::int64_t{1'000'000'000},
                                 std::int64_t{9'999'999'999}, std::int64_t{INT32_MAX}, INT64_MAX})
    EXPECT_TRUE(is_accepted(far, 48)) << far;
}

TEST(Positions, a_range_is_split_between_its_times) {
  const WallTime now = from_timestamp(noon);
  const auto until = [now](const char* text) {
    return parse_position_range(text, now).value().until.value_or(StartPoint{}).number;
  };
  EXPECT_EQ(until("5:8"), 8);
  EXPECT_EQ(until(":8"), 8);
  EXPECT_EQ(until("@-2h:-1h"), noon - 3'600'000);
  EXPECT_EQ(until("@2026-01-31 11:00:2026-01-31 12:00"), noon);
  EXPECT_EQ(until("@1769860700000:1769860800000"), noon);
  EXPECT_FALSE(parse_position_range("@2026-01-31T12:00:30", now)->until);
  EXPECT_FALSE(parse_position_range("@2026-01-31T12:00:99", now));
}

}  // namespace
}  // namespace cairn::cli
