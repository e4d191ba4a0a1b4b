// SPDX-License-Identifier: Apache-2.0
// A transaction's timeout is neither shortened nor extended by a wrong wall clock.
#include "world.hpp"

namespace cairn::transaction::testing {
namespace {

TEST(TransactionTimeout, is_not_shortened_by_a_clock_that_is_in_doubt_CLK9) {
  World world;
  world.open();
  world.advance(10s);
  world.now.expiry_limit = world.now.wall;
  world.now.wall += 24h;
  world.crash();
  world.advance(49s);
  EXPECT_EQ(world.state(), State::ongoing);
  world.advance(1s);
  EXPECT_EQ(world.state(), State::prepare_abort);
}

TEST(TransactionTimeout, counts_from_the_load_if_the_start_is_in_the_future_CLK10) {
  World world;
  world.open();
  world.now.wall -= std::chrono::days(30);
  world.crash();
  world.advance(59s);
  EXPECT_EQ(world.state(), State::ongoing);
  protocol::ListTransactionsRequest request;
  request.duration_filter = 58'000;
  EXPECT_EQ(world.machine.list(request, world.now).size(), 1);
  world.advance(1s);
  EXPECT_EQ(world.state(), State::prepare_abort);
}

TEST(TransactionTimeout, ignores_steps_of_the_wall_clock_CLK10) {
  for (const auto step : {5min, -5min}) {
    World world;
    const Producer producer = world.open();
    world.now.wall += step;
    world.add(producer, {{"u", PartitionIndex(0)}});
    world.advance(59s);
    EXPECT_EQ(world.state(), State::ongoing);
    world.advance(1s);
    EXPECT_EQ(world.state(), State::prepare_abort);
  }
}

TEST(TransactionTimeout, starts_again_with_each_transaction) {
  World world;
  const Producer first = world.open();
  world.advance(50s);
  const Producer next = world.end(first, Outcome::commit).producer;
  world.mark_all();
  world.add(next);
  world.advance(59s);
  EXPECT_EQ(world.state(), State::ongoing);
}

}  // namespace
}  // namespace cairn::transaction::testing
