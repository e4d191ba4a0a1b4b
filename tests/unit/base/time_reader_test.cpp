// SPDX-License-Identifier: Apache-2.0
#include <optional>

#include <gtest/gtest.h>

#include <cairn/base/time_reader.hpp>

namespace cairn::time_reader_test {
namespace {

std::optional<std::int64_t> ms_of(std::string_view text) {
  TimeReader reader(text);
  std::int64_t seconds = reader.days() * 86'400;
  reader.require("T");
  seconds += reader.seconds();
  const std::int64_t fraction = reader.fraction(3);
  seconds -= reader.zone_seconds();
  return reader.is_complete() ? std::optional(seconds * 1000 + fraction) : std::nullopt;
}

TEST(TimeReader, reads_fractions_and_zones) {
  EXPECT_EQ(ms_of("2026-01-31T12:00:00Z"), 1'769'860'800'000);
  EXPECT_EQ(ms_of("2026-01-31T12:00:00.5Z"), 1'769'860'800'500);
  EXPECT_EQ(ms_of("2026-01-31T12:00:00.123000Z"), 1'769'860'800'123);
  EXPECT_EQ(ms_of("2026-01-31T13:30:00+01:30"), 1'769'860'800'000);
  EXPECT_EQ(ms_of("1969-12-31T23:00:00-01:00"), 0);
}

TEST(TimeReader, refuses_what_it_cannot_read_exactly) {
  for (const char* text :
       {"", "2026-02-29T12:00:00Z", "2026-1-31T12:00:00Z", "2026-01-31T24:00:00Z",
        "2026-01-31T12:-1:00Z", "2026-01-31T12:00:00.Z", "2026-01-31T12:00:00.1234Z",
        "2026-01-31T12:00:00", "2026-01-31T12:00:00Z "})
    EXPECT_EQ(ms_of(text), std::nullopt) << text;
}

}  // namespace
}  // namespace cairn::time_reader_test
