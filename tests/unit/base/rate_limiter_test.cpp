// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/base/rate_limiter.hpp>

namespace cairn {
namespace {

using namespace std::chrono_literals;

const Instant start{1h};

TEST(RateLimiter, lets_everything_pass_without_a_rate) {
  RateLimiter limiter;
  limiter.record(1 << 30, start);
  EXPECT_FALSE(limiter.exceeded(start + 1ms));
}

TEST(RateLimiter, holds_the_average_whatever_size_the_pieces_have) {
  for (const double piece : {100.0, 10'000.0, 250'000.0}) {
    RateLimiter limiter({.per_second = 100'000});
    double moved = 0;
    for (Instant now = start; now < start + 10s; now += 1ms) {
      if (limiter.exceeded(now)) continue;
      limiter.record(piece, now);
      moved += piece;
    }
    EXPECT_LE(moved, 1'000'000 + piece);
    EXPECT_GE(moved, 850'000);
  }
}

TEST(RateLimiter, says_when_it_is_free) {
  RateLimiter limiter({.per_second = 1'000});
  EXPECT_EQ(limiter.free_at(start), start);
  limiter.record(500, start);
  EXPECT_TRUE(limiter.exceeded(start + 499ms));
  EXPECT_EQ(limiter.free_at(start + 100ms), start + 500ms);
  EXPECT_FALSE(limiter.exceeded(limiter.free_at(start)));
}

TEST(RateLimiter, pays_what_is_owed_at_the_new_rate) {
  RateLimiter limiter({.per_second = 1});
  limiter.record(10'000, start);
  limiter.set_rate({.per_second = 10'000}, start + 1s);
  EXPECT_TRUE(limiter.exceeded(start + 1500ms));
  EXPECT_FALSE(limiter.exceeded(start + 2001ms));
  limiter.record(5, start + 3s);
  limiter.set_rate({}, start + 3s);
  EXPECT_FALSE(limiter.exceeded(start + 3001ms));
}

TEST(RateLimiter, lets_a_burst_pass_after_a_quiet_time) {
  RateLimiter limiter({.per_second = 5, .burst = 50});
  for (int i = 0; i < 50; ++i) limiter.record(1, start);
  EXPECT_EQ(limiter.free_at(start), start);
  limiter.record(1, start);
  EXPECT_EQ(limiter.free_at(start), start + 200ms);
  EXPECT_EQ(limiter.free_at(start + 1s), start + 1s);
}

TEST(RateLimiter, keeps_the_rate_when_all_clients_honour_the_delay) {
  RateLimiter limiter({.per_second = 10, .burst = 100});
  Instant now = start;
  for (int i = 0; i < 5000; ++i) {
    limiter.record(1, now);
    now = limiter.free_at(now);
  }
  EXPECT_NEAR(5000 / to_seconds(now - start), 10, 0.5);
}

TEST(RateLimiter, nothing_waits_for_ever) {
  RateLimiter limiter({.per_second = 0});
  limiter.record(1, start);
  EXPECT_EQ(limiter.free_at(start), start + 1s);
  limiter.record(10'000, start);
  EXPECT_EQ(limiter.free_at(start), start + 1h);
}

}  // namespace
}  // namespace cairn
