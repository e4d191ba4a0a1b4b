// SPDX-License-Identifier: Apache-2.0
// One wait and one budget over three simulated shards. The sources hold plain byte counts.
#include "sharding/scattered_read.hpp"

#include <gtest/gtest.h>

#include "simulation/world/world.hpp"

namespace cairn::broker::scattered_read_test {

using namespace std::chrono_literals;

struct Stock {
  void add(std::size_t more) {
    bytes += more;
    if (changed != nullptr) changed->ring();
  }

  std::size_t bytes = 0, taken = 0;
  bool is_urgent = false, is_finished = false;
  Doorbell* changed = nullptr;
};

class Source final : public ReadSource {
 public:
  Source(Stock& stock, std::size_t position) : stock_(stock), position_(position) {}
  ~Source() override { stock_.changed = nullptr; }

  void watch(Doorbell& changed) override { stock_.changed = &changed; }
  Readable offer() override {
    Readable readable{.offers = {}, .partitions = 1, .is_urgent = stock_.is_urgent};
    if (stock_.bytes == 0) return readable;
    readable.offers.push_back({.rank = {1, position_}, .available = stock_.bytes, .limit = 10'000});
    return readable;
  }
  runtime::Task<> read(std::span<replication::PlannedRead> reads) override {
    co_await runtime::let_others();
    for (auto& read : reads) stock_.taken = read.bytes = std::min(read.max_bytes, stock_.bytes);
  }
  runtime::Task<> finish(std::size_t) override {
    stock_.is_finished = true;
    co_return;
  }

 private:
  Stock& stock_;
  std::size_t position_;
};

class Scattered : public ::testing::Test {
 protected:
  void start(std::uint64_t min_bytes, std::size_t max_bytes) {
    process.shard(1).tasks().spawn(run(min_bytes, max_bytes), canceller);
    world.run_ready();
  }
  runtime::Task<> run(std::uint64_t min_bytes, std::size_t max_bytes) {
    ScatteredRead reads(process.shard(1), 3, {.min_bytes = min_bytes, .max_wait = 500ms});
    for (std::size_t i = 0; i < 3; ++i) {
      reads.add(process.shard(static_cast<int>(i)),
                [this, i] { return std::make_unique<Source>(stocks[i], i); });
    }
    const Duration duration = co_await reads.wait();
    co_await reads.read({.max_bytes = max_bytes});
    EXPECT_TRUE(std::ranges::all_of(stocks, &Stock::is_finished));
    waited = duration;
  }
  std::vector<std::size_t> taken() const {
    return {stocks[0].taken, stocks[1].taken, stocks[2].taken};
  }

  std::array<Stock, 3> stocks;
  std::optional<Duration> waited;
  runtime::Canceller canceller;
  world::World world{3};
  world::Process& process = world.start("node", 3);
};

TEST_F(Scattered, min_bytes_counts_all_shards) {
  for (Stock& stock : stocks) stock.add(400);
  start(1000, 5000);
  EXPECT_EQ(waited, 0ms);
  EXPECT_EQ(taken(), (std::vector<std::size_t>{400, 400, 400}));
}

TEST_F(Scattered, waits_until_the_sum_is_enough) {
  start(1000, 5000);
  stocks[0].add(500);
  stocks[1].add(400);
  world.run_for(100ms);
  EXPECT_FALSE(waited);
  stocks[2].add(100);
  world.run_ready();
  EXPECT_EQ(waited, 100ms);
}

TEST_F(Scattered, returns_what_there_is_at_the_deadline) {
  stocks[2].add(10);
  start(1000, 5000);
  world.run_for(1s);
  EXPECT_EQ(waited, 500ms);
  EXPECT_EQ(taken(), (std::vector<std::size_t>{0, 0, 10}));
}

TEST_F(Scattered, one_shard_may_take_the_whole_budget_and_all_together_no_more) {
  for (Stock& stock : stocks) stock.add(4000);
  start(1, 5000);
  EXPECT_EQ(taken(), (std::vector<std::size_t>{4000, 1000, 0}));
}

TEST_F(Scattered, something_urgent_on_another_shard_ends_the_wait) {
  start(1000, 5000);
  stocks[0].is_urgent = true;
  stocks[0].add(0);
  world.run_ready();
  EXPECT_EQ(waited, 0ms);
}

TEST_F(Scattered, a_cancelled_request_releases_every_source) {
  start(1000, 5000);
  canceller.cancel();
  world.run_ready();
  EXPECT_EQ(waited, 0ms);
  for (const Stock& stock : stocks) EXPECT_EQ(stock.changed, nullptr);
}

TEST_F(Scattered, a_process_may_be_killed_during_the_wait) {
  start(1000, 5000);
  world.kill("node");
  EXPECT_FALSE(waited);
  for (const Stock& stock : stocks) EXPECT_EQ(stock.changed, nullptr);
}

}  // namespace cairn::broker::scattered_read_test
