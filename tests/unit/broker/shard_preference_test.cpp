// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/broker/shard_preference.hpp>

namespace cairn::broker {
namespace shard_preference_test {

constexpr int here = 0;

/// Requests until the connection moves from `here`; -1: it never does.
int requests_until_move(ShardPreference& preference, const std::vector<int>& shards, int most) {
  for (int i = 0; i < most; ++i) {
    preference.note(shards[static_cast<std::size_t>(i) % shards.size()]);
    if (preference.better_than(here)) return i + 1;
  }
  return -1;
}

TEST(ShardPreference, is_the_only_shard_that_is_queried) {
  ShardPreference preference;
  EXPECT_EQ(requests_until_move(preference, {2}, 100), 8);
  EXPECT_EQ(preference.better_than(here), 2);
  EXPECT_EQ(preference.better_than(2), std::nullopt);
}

TEST(ShardPreference, is_the_shard_of_most_requests) {
  ShardPreference preference;
  EXPECT_NE(requests_until_move(preference, {2, 2, 2, 0}, 100), -1);
  EXPECT_EQ(preference.better_than(here), 2);
}

TEST(ShardPreference, is_none_where_shards_take_turns) {
  ShardPreference preference;
  EXPECT_EQ(requests_until_move(preference, {0, 1}, 10'000), -1);
  EXPECT_EQ(requests_until_move(preference, {0, 1, 2}, 10'000), -1);
}

TEST(ShardPreference, needs_a_clearer_lead_after_each_move) {
  ShardPreference preference;
  EXPECT_EQ(requests_until_move(preference, {2}, 100), 8);
  preference.note_move();
  EXPECT_EQ(requests_until_move(preference, {1}, 100), 16);
}

TEST(ShardPreference, follows_a_client_that_turns_to_another_shard) {
  ShardPreference preference;
  for (int i = 0; i < 1'000'000; ++i) preference.note(here);
  EXPECT_LE(requests_until_move(preference, {1}, 100), 32);
}

}  // namespace shard_preference_test
}  // namespace cairn::broker
