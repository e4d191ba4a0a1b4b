// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/base/random.hpp>
#include <cairn/transaction/commit_hold.hpp>

namespace cairn::transaction::commit_hold_test {

using namespace std::chrono_literals;

TEST(CommitHold, ends_by_itself_and_is_not_extended) {
  CommitHold hold;
  const Instant now{1h};
  EXPECT_FALSE(hold.is_held(now));
  hold.begin(now);
  hold.begin(now + 200ms);
  EXPECT_EQ(hold.end(), now + 250ms);
}

TEST(CommitHold, that_is_released_leaves_the_rest_for_another) {
  CommitHold hold;
  const Instant now{1h};
  hold.begin(now);
  hold.release(now + 50ms);
  EXPECT_FALSE(hold.is_held(now + 50ms));
  hold.begin(now + 1s);
  EXPECT_EQ(hold.end(), now + 1200ms);
}

TEST(CommitHold, never_exceeds_its_allowance_whatever_is_requested) {
  for (const double releases : {0.0, 0.01, 0.5}) {
    Random random(1);
    CommitHold hold;
    std::vector<int> held_until{0};
    for (std::size_t ms = 0; ms < 60'000; ++ms) {
      const Instant now = Instant(1h) + std::chrono::milliseconds(ms);
      if (random.chance(releases)) hold.release(now);
      if (random.chance(0.2)) hold.begin(now);
      held_until.push_back(held_until.back() + (hold.is_held(now) ? 1 : 0));
      ASSERT_LE(held_until.back() - held_until[ms < 10'000 ? 0 : ms + 1 - 10'000], 250);
    }
    EXPECT_GT(held_until.back(), 250);
  }
}

}  // namespace cairn::transaction::commit_hold_test
