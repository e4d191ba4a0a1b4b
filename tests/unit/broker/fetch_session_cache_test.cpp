// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/broker/fetch_session_cache.hpp>

namespace cairn::broker::fetch_session_cache_test {

using namespace std::chrono_literals;
using Session = FetchSessionCache::Session;

constexpr Instant opened_at{1h};
constexpr Instant later = opened_at + 3min;

class SessionCache : public ::testing::Test {
 protected:
  Session open(std::size_t partitions, Instant now = opened_at) {
    return cache.open({}, partitions, random, now).session;
  }
  Session open_for_follower(std::size_t partitions) {
    return cache.open({.is_follower = true}, partitions, random, opened_at).session;
  }
  bool is_alive(const Session& session, std::int32_t epoch, Instant now) const {
    return session->advance(epoch, {}, now) && cache.find(session->id) == session;
  }

  FetchSessionCache cache{2};
  Random random{5};
};

TEST_F(SessionCache, refuses_unknown_ids_and_wrong_epochs) {
  const Session session = open(1);
  EXPECT_EQ(cache.find(session->id + 1), nullptr);
  EXPECT_EQ(code_of(session->advance(5, {}, opened_at)), ErrorCode::invalid_fetch_session_epoch);
  EXPECT_EQ(code_of(session->advance(1, {.uses_topic_ids = true}, opened_at)),
            ErrorCode::fetch_session_topic_id_error);
  EXPECT_EQ(session->advance(1, {}, opened_at), 2u);
  EXPECT_EQ(code_of(session->advance(1, {}, opened_at)), ErrorCode::invalid_fetch_session_epoch);
}

TEST_F(SessionCache, continues_only_for_the_same_caller_under_the_same_acls) {
  const FetchSessionTerms terms{.permission = {"User:a", "10.0.0.1", std::make_shared<int>()}};
  const Session session = cache.open(terms, 1, random, opened_at).session;
  std::vector others(3, terms);
  others[0].permission.principal = "User:b";
  others[1].permission.host = "10.0.0.2";
  others[2].permission.acls = std::make_shared<int>();
  for (const FetchSessionTerms& other : others) {
    EXPECT_EQ(code_of(session->advance(1, other, opened_at)),
              ErrorCode::fetch_session_id_not_found);
  }
  EXPECT_TRUE(session->advance(1, terms, opened_at));
}

TEST_F(SessionCache, a_closed_session_ends_for_requests_that_still_hold_it) {
  const Session first = open(1);
  const Session second = open(1);
  EXPECT_EQ(cache.close(first->id), first);
  EXPECT_EQ(cache.close(first->id), nullptr);
  EXPECT_EQ(code_of(first->advance(1, {}, opened_at)), ErrorCode::fetch_session_id_not_found);
  EXPECT_TRUE(is_alive(second, 1, opened_at));
  EXPECT_EQ(cache.size(), 1u);
}

TEST_F(SessionCache, evicts_the_idle_first) {
  const Session idle = open(1);
  const Session busy = open(1);
  EXPECT_EQ(open(1), nullptr);  // both are young
  EXPECT_TRUE(is_alive(busy, 1, later));
  EXPECT_EQ(cache.open({}, 1, random, later).evicted, idle);
  EXPECT_FALSE(is_alive(idle, 1, later));
  EXPECT_TRUE(is_alive(busy, 2, later));
}

TEST_F(SessionCache, lets_a_larger_session_push_out_a_small_old_one) {
  const Session small = open(1);
  const Session large = open(9);
  EXPECT_TRUE(is_alive(small, 1, later) && is_alive(large, 1, later));
  EXPECT_NE(open(5, later), nullptr);
  EXPECT_FALSE(is_alive(small, 2, later));
  EXPECT_TRUE(is_alive(large, 2, later));
}

TEST_F(SessionCache, lets_a_follower_push_out_a_consumer_at_once) {
  open(9);
  open(9);
  EXPECT_NE(open_for_follower(1), nullptr);
  EXPECT_EQ(cache.size(), 2u);
}

TEST_F(SessionCache, keeps_followers_from_consumers) {
  const Session one = open_for_follower(1);
  const Session two = open_for_follower(1);
  EXPECT_EQ(open(1'000), nullptr);
  EXPECT_TRUE(is_alive(one, 1, opened_at) && is_alive(two, 1, opened_at));
}

TEST_F(SessionCache, keeps_no_session_without_slots) {
  cache = FetchSessionCache(0);
  EXPECT_EQ(open(1), nullptr);
}

TEST_F(SessionCache, finds_an_idle_session_in_a_large_cache_within_a_few_attempts) {
  const std::size_t slots = 3 * FetchSessionCache::most_examined;
  cache = FetchSessionCache(slots);
  for (std::size_t i = 1; i < slots; ++i) open(1, later);
  const Session idle = open(1);
  for (int attempt = 0; attempt < 3; ++attempt) open(1, later);
  EXPECT_TRUE(idle->is_closed());
}

}  // namespace cairn::broker::fetch_session_cache_test
