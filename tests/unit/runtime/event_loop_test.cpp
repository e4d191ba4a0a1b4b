// SPDX-License-Identifier: Apache-2.0
// The event loop's guarantees to tasks and to other threads.
#include <thread>

#include "backends.hpp"

namespace cairn::runtime {
namespace event_loop_test {

using namespace std::chrono_literals;

template <class Backend>
class Loops : public ::testing::Test {};
TYPED_TEST_SUITE(Loops, testing::RealBackends, testing::BackendNames);

Task<> play(Event& own, Event& other) {
  do {
    other.set();
  } while (co_await own.wait());
}

Task<> sleep_beside_play(testing::Seams& s) {
  Event ping;
  Event pong;
  TaskGroup players(s.shard.context());
  players.spawn(play(ping, pong));
  players.spawn(play(pong, ping));
  EXPECT_TRUE(co_await s.shard.clock().sleep_for(2ms));
  players.cancel();
  co_await players.join();
}
TYPED_TEST(Loops, tasks_that_are_always_ready_do_not_hold_up_a_timer) {
  TypeParam::run(sleep_beside_play);
}

Task<> set_at(Clock& clock, Instant time, bool& flag) { flag = co_await clock.sleep_until(time); }

Task<> yield_past_a_deadline(testing::Seams& s) {
  bool due = false;
  TaskGroup group(s.shard.context());
  group.start(set_at(s.shard.clock(), s.shard.clock().now() + 1ms, due));
  std::this_thread::sleep_for(200ms);
  for (int turn = 0; turn < 5; ++turn) co_await let_others();
  EXPECT_TRUE(due);
  co_await group.join();
}
TYPED_TEST(Loops, a_task_that_lets_others_lets_timers_too) {
  TypeParam::run(yield_past_a_deadline);
}

Task<> sleep_until_the_past(testing::Seams& s) {
  EXPECT_TRUE(co_await s.shard.clock().sleep_until(Instant()));
  EXPECT_TRUE(co_await s.shard.clock().sleep_until(Instant::min()));
}
TYPED_TEST(Loops, a_deadline_long_past_is_due_at_once) { TypeParam::run(sleep_until_the_past); }

Task<> take_posts(testing::Seams& s) {
  constexpr int posts = 20'000;
  std::array<int, 3> arrived{};
  std::size_t unfinished = arrived.size();
  Latch all_arrived;
  std::vector<std::jthread> senders;
  for (int& count : arrived) {
    senders.emplace_back([&] {
      for (int i = 0; i < posts; ++i) {
        if (i % 500 == 0) std::this_thread::sleep_for(200us);  // so that the loop falls asleep
        post(s.shard, [&, i] {
          EXPECT_EQ(count++, i);
          if (count == posts && --unfinished == 0) all_arrived.set();
        });
      }
    });
  }
  EXPECT_TRUE(co_await all_arrived.wait_until(s.shard.clock(), s.shard.clock().now() + 60s));
}
TYPED_TEST(Loops, posts_of_several_threads_run_once_and_each_in_its_order) {
  TypeParam::run(take_posts);
}

/// Each call finds the other loop asleep or about to be: a wake-up that is lost ends the count.
Task<> count_there(Shard& here, Shard& there) {
  int count = 0;
  for (int i = 1; i <= 20'000; ++i) {
    EXPECT_EQ(co_await call_on(here, there, [&count] { return ++count; }), i);
  }
}
TEST(RunQueue, no_wake_up_is_lost_between_two) {
  asio::ShardThread there(1, 2);
  there.start("there");
  asio::run_until_done([&](Shard& here) { return count_there(here, there.shard()); });
}

TEST(RunQueue, what_has_not_run_is_destroyed_with_it) {
  const auto held = std::make_shared<bool>(false);
  {
    asio::ShardThread never_run(1, 2);
    post(never_run.shard(), [held] { *held = true; });
    EXPECT_EQ(held.use_count(), 2);
  }
  EXPECT_EQ(held.use_count(), 1);
  EXPECT_FALSE(*held);
}

TEST(RunQueue, a_step_budget_of_one_runs_one_step_for_each_handler) {
  Context context;
  context.set_step_budget(1);
  int steps = 0;
  for (int i = 0; i < 3; ++i) context.run_later([&steps] { ++steps; });
  for (int expected = 1; expected <= 3; ++expected) {
    EXPECT_EQ(context.poll_one(), 1u);
    EXPECT_EQ(steps, expected);
  }
}

TEST(RunQueue, stop_ends_a_drain_and_restart_continues_it) {
  Context context;
  bool second = false;
  context.run_later([&] { context.stop(); });
  context.run_later([&] { second = true; });
  context.run();
  EXPECT_FALSE(second);
  context.restart();
  context.run();
  EXPECT_TRUE(second);
}

TEST(RunQueue, survives_a_function_that_throws) {
  Context context;
  bool second = false;
  context.run_later([] { throw std::runtime_error("first"); });
  context.run_later([&] { second = true; });
  EXPECT_THROW(context.run(), std::runtime_error);
  context.run();
  EXPECT_TRUE(second);
}

Task<> accept_one(Listener& listener) { EXPECT_FALSE(co_await listener.accept()); }

Task<> listen_in_vain(Context& context, Clock& clock, Network& network,
                      std::unique_ptr<Listener>& kept) {
  kept = *co_await network.listen({"127.0.0.1", 0});
  TaskGroup group(context);
  group.spawn(accept_one(*kept));
  co_await clock.sleep_for(2ms);
  group.cancel();
  co_await group.join();
}
TEST(AsiosLoop, returns_after_the_last_task_though_a_socket_is_open) {
  Context context;
  const std::unique_ptr<Clock> clock = asio::make_clock(context);
  asio::Network network(context);
  std::unique_ptr<Listener> kept;
  TaskGroup tasks(context);
  tasks.spawn(listen_in_vain(context, *clock, network, kept));
  context.run_for(60s);
  EXPECT_TRUE(context.stopped()) << "it is out of work, not out of time";
  EXPECT_EQ(tasks.size(), 0u);
}

}  // namespace event_loop_test
}  // namespace cairn::runtime
