// SPDX-License-Identifier: Apache-2.0
#include "src/console/lag_rates.hpp"

#include <gtest/gtest.h>

namespace cairn::console {
namespace {

/// A survey every 2.1 s of a group that commits every 5 s, with 1,000 new records per second.
std::optional<double> slope_with_growth(std::int64_t per_second, std::int64_t seconds = 60) {
  std::vector<diagnosis::LagSample> samples;
  for (std::int64_t ms = 0; ms < seconds * 1000; ms += 2'100)
    samples.push_back({from_timestamp(ms), 100'000 + ms % 5'000 + per_second * ms / 1000});
  return lag_slope(samples);
}

TEST(LagRates, the_variation_between_commits_is_no_trend) {
  for (std::int64_t seconds = 18; seconds <= 60; ++seconds)
    EXPECT_EQ(slope_with_growth(0, seconds), 0) << seconds;
  EXPECT_EQ(slope_with_growth(0, 10), std::nullopt);
}

TEST(LagRates, a_lasting_change_is_its_slope) {
  EXPECT_NEAR(slope_with_growth(300).value_or(0), 300, 30);
  EXPECT_NEAR(slope_with_growth(-300).value_or(0), -300, 30);
}

}  // namespace
}  // namespace cairn::console
