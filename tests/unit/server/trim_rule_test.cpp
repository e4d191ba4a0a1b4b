// SPDX-License-Identifier: Apache-2.0
#include "trim_rule.hpp"

#include <gtest/gtest.h>

namespace cairn::server {
namespace trim_rule_test {

constexpr std::uint64_t mib = std::uint64_t{1} << 20;

TEST(TrimRule, memory_that_stays_free_after_a_burst_is_returned_once) {
  TrimRule rule;
  EXPECT_FALSE(rule.is_due(69 * mib, 3 * mib));
  EXPECT_TRUE(rule.is_due(69 * mib, 3 * mib));
  rule.trimmed(30 * mib, 3 * mib);
  for (int i = 0; i < 10; ++i) EXPECT_FALSE(rule.is_due(30 * mib, 3 * mib));
}

TEST(TrimRule, a_fluctuating_load_causes_no_trim) {
  TrimRule rule;
  for (int i = 0; i < 10; ++i) EXPECT_FALSE(rule.is_due(200 * mib, (i % 2 == 0 ? 20 : 180) * mib));
  for (int i = 0; i < 10; ++i) EXPECT_FALSE(rule.is_due(200 * mib, 120 * mib));
}

}  // namespace trim_rule_test
}  // namespace cairn::server
