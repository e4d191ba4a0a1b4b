// SPDX-License-Identifier: Apache-2.0
#include <numeric>

#include <gtest/gtest.h>

#include <cairn/base/random.hpp>
#include <cairn/replication/read_budget.hpp>

namespace cairn::replication::read_budget_test {

using Sizes = std::vector<std::size_t>;

struct Log {
  Sizes batches;
  std::size_t limit = 1'000'000;
  std::size_t overestimate = 0;

  std::size_t read(std::size_t max_bytes, bool is_first) const {
    std::size_t bytes = 0;
    for (const std::size_t batch : batches) {
      if (bytes + batch > max_bytes && !(is_first && bytes == 0)) break;
      bytes += batch;
    }
    return bytes;
  }
};

struct Outcome {
  Sizes bytes;
  int rounds = 0;
};

Outcome read_all(const std::vector<Log>& logs, std::size_t max_bytes) {
  std::vector<ReadOffer> offers;
  for (std::size_t i = logs.size(); i-- > 0;) {
    const std::size_t size = std::reduce(logs[i].batches.begin(), logs[i].batches.end());
    offers.push_back({.rank = {1, i},
                      .source = i % 3,
                      .index = i,
                      .available = size + logs[i].overestimate,
                      .limit = logs[i].limit});
  }
  ReadBudget budget(offers, 3);
  Outcome outcome{Sizes(logs.size())};
  for (bool is_last = false; !is_last; ++outcome.rounds) {
    ReadRound round = budget.next_round(max_bytes);
    for (PlannedRead& read : round.reads) {
      outcome.bytes[read.index] = read.bytes = logs[read.index].read(read.max_bytes, read.is_first);
      budget.spend(read);
    }
    is_last = round.is_last;
  }
  return outcome;
}

TEST(ReadBudget, only_the_first_batch_of_the_response_exceeds_the_limit) {
  EXPECT_EQ(read_all(std::vector(6, Log{{900'000}}), 1'000'000).bytes,
            (Sizes{900'000, 0, 0, 0, 0, 0}));
  EXPECT_EQ(read_all(std::vector(3, Log{{35'000'000}}), 50'000'000).bytes,
            (Sizes{35'000'000, 0, 0}));
}

TEST(ReadBudget, one_partition_may_take_everything) {
  const Outcome outcome = read_all({Log{Sizes(5000, 1000)}}, 1'000'000);
  EXPECT_EQ(outcome.bytes, Sizes{1'000'000});
  EXPECT_EQ(outcome.rounds, 1);
}

TEST(ReadBudget, reads_everything_in_one_round_if_it_fits) {
  const Outcome outcome = read_all(std::vector(100, Log{{2000}}), 1'000'000);
  EXPECT_EQ(outcome.bytes, Sizes(100, 2000));
  EXPECT_EQ(outcome.rounds, 1);
}

TEST(ReadBudget, stops_looking_when_nothing_fits_any_more) {
  EXPECT_LE(read_all(std::vector(1000, Log{{900'000}}), 1'000'000).rounds,
            ReadBudget::most_misses + 2);
}

TEST(ReadBudget, what_sources_may_add_stays_within_the_limit) {
  ReadBudget budget({{.rank = {}, .available = 100, .limit = 1000}}, 4);
  const ReadRound round = budget.next_round(600);
  ASSERT_TRUE(round.is_last);
  EXPECT_GT(round.spare, 0u);
  EXPECT_LE(round.reads.at(0).max_bytes + 4 * round.spare, 600u);
}

TEST(ReadBudget, gives_what_reading_one_by_one_gives) {
  Random random(7);
  for (int run = 0; run < 5000; ++run) {
    std::vector<Log> logs(1 + random.below(ReadBudget::most_misses));
    for (Log& log : logs) {
      log = {Sizes(1 + random.below(4)), random.below(300), random.below(2) * random.below(500)};
      for (std::size_t& batch : log.batches) batch = 1 + random.below(100);
    }
    const std::size_t max_bytes = random.below(1000);
    Sizes expected;
    std::size_t sum = 0;
    for (const Log& log : logs) {
      const std::size_t left = max_bytes - std::min(sum, max_bytes);
      sum += expected.emplace_back(log.read(std::min(left, log.limit), sum == 0));
    }
    ASSERT_EQ(read_all(logs, max_bytes).bytes, expected) << "run " << run;
  }
}

}  // namespace cairn::replication::read_budget_test
