// SPDX-License-Identifier: Apache-2.0
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include <cairn/runtime/shared_rates.hpp>

namespace cairn::runtime {
namespace {

using namespace std::chrono_literals;

const Instant noon{12h};

TEST(NamedRates, counts_what_is_taken_under_one_name_together) {
  NamedRates rates;
  const Rate rate{.per_second = 100, .burst = 1000};
  EXPECT_EQ(rates.find("a", rate, noon)->take(1000, noon), 0s);
  EXPECT_EQ(rates.find("a", rate, noon)->take(200, noon), 2s);
  EXPECT_EQ(rates.find("b", rate, noon)->take(200, noon), 0s);
}

TEST(NamedRates, keeps_what_is_owed_when_the_rate_changes) {
  NamedRates rates;
  const auto rate = rates.find("a", {.per_second = 100}, noon);
  rate->take(1000, noon);
  rates.find("a", {.per_second = 500}, noon);
  EXPECT_EQ(rate->take(0, noon), 2s);
}

TEST(NamedRates, takes_all_or_nothing) {
  SharedRate rate({.per_second = 10, .burst = 100});
  Duration wait{};
  EXPECT_TRUE(rate.take_if_free(500, noon, wait));  // any amount passes, or it never could
  EXPECT_EQ(wait, 0s);
  EXPECT_FALSE(rate.take_if_free(1, noon, wait));
  EXPECT_EQ(wait, 40s);
  EXPECT_TRUE(rate.take_if_free(1, noon + 40s, wait));
}

TEST(SharedRate, loses_nothing_that_threads_take_while_they_set_the_rate) {
  SharedRate rate;
  {
    std::vector<std::jthread> shards;
    for (int shard = 1; shard <= 4; ++shard) {
      shards.emplace_back([&rate, shard] {
        for (int i = 0; i < 1'000; ++i) {
          rate.set_rate({.per_second = shard * 1e6}, Instant{});
          rate.take(1, Instant{});
        }
      });
    }
  }
  rate.set_rate({.per_second = 100}, Instant{});
  EXPECT_EQ(rate.wait(Instant{}), 40s);
}

TEST(SharedRate, owes_only_what_was_taken_when_a_shard_with_an_earlier_time_sets_a_limit) {
  SharedRate rate;
  rate.take(100, noon);
  rate.set_rate({.per_second = 100}, noon - 1ms);
  EXPECT_EQ(rate.wait(noon), 1s);
}

TEST(NamedRates, deletes_names_without_debt) {
  NamedRates rates;
  const Rate rate{.per_second = 10};
  for (int i = 0; i < 100'000; ++i) {
    const Instant now = noon + i * 1ms;
    rates.find(std::to_string(i), rate, now)->take(1, now);
  }
  EXPECT_LT(rates.size(), 1'000u);
}

}  // namespace
}  // namespace cairn::runtime
