// SPDX-License-Identifier: Apache-2.0
// A Task inside an Asio program, and Asio's operations inside a Task.
#include <stdexcept>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/use_future.hpp>
#include <gtest/gtest.h>

#include <cairn/runtime/asio.hpp>

namespace cairn::runtime::asio_interop_test {

using namespace std::chrono_literals;
namespace net = boost::asio;

template <class Work>
auto run(Context& context, Work work) {
  auto result = net::co_spawn(context, std::move(work), net::use_future);
  context.restart();
  context.run();
  return result.get();
}

struct NoDefault {
  explicit NoDefault(int of) : value(std::make_unique<int>(of)) {}
  std::unique_ptr<int> value;
};

Task<int> number(int value) {
  co_await let_others();
  co_return value;
}

Task<> failing() {
  co_await let_others();
  throw std::runtime_error("from a task");
}

net::awaitable<NoDefault> boxed(int value) {
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): it outlives the task
  auto make = [value]() -> Task<NoDefault> { co_return NoDefault(co_await number(value)); };
  co_return co_await make();
}

TEST(AsioInterop, co_spawn_takes_a_task_or_a_callable_on_a_context_or_an_executor) {
  Context context;
  EXPECT_EQ(run(context, number(1)), 1);
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): it outlives the task
  EXPECT_EQ(run(context, [two = 2]() -> Task<int> { co_return co_await number(two); }), 2);
  int sum = 0;
  const auto add = [&sum](const std::exception_ptr&, int value) { sum += value; };
  net::co_spawn(context.get_executor(), number(3), add);
  net::co_spawn(net::any_io_executor(context.get_executor()), number(4), add);
  net::co_spawn(net::make_strand(context), number(5), add);
  context.restart();
  context.run();
  EXPECT_EQ(sum, 12);
}

TEST(AsioInterop, a_plain_io_context_is_refused_at_once) {
  net::io_context plain;
  EXPECT_THROW(net::co_spawn(plain, number(1), net::detached), std::invalid_argument);
}

TEST(AsioInterop, tasks_and_awaitables_await_each_other) {
  Context context;
  EXPECT_EQ(run(context, []() -> Task<int> { co_return *(co_await boxed(7)).value; }), 7);
  net::awaitable<int, Executor> converted = number(8);
  Task<int> back = std::move(converted);
  EXPECT_EQ(run(context, std::move(back)), 8);
}

TEST(AsioInterop, an_exception_crosses_tasks_and_awaitables) {
  Context context;
  const auto through_awaitable = []() -> net::awaitable<void> { co_await failing(); };
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): it outlives the task
  const auto catching = [&]() -> Task<std::string> {
    try {
      co_await through_awaitable();
    } catch (const std::runtime_error& error) {
      co_return error.what();
    }
    co_return "nothing";
  };
  EXPECT_EQ(run(context, catching), "from a task");
  EXPECT_THROW(run(context, failing()), std::runtime_error);
}

TEST(AsioInterop, a_task_awaits_operations_with_any_token) {
  Context context;
  const auto wait = []() -> Task<bool> {
    net::steady_timer timer(co_await net::this_coro::executor, 1ms);
    co_await timer.async_wait(use_task);
    co_await timer.async_wait(net::use_awaitable);
    co_await timer.async_wait(net::deferred);
    const auto [error] = co_await timer.async_wait(net::as_tuple(use_task));
    co_return !error;
  };
  EXPECT_TRUE(run(context, wait));
}

template <class Token>
Task<> wait_long(Token token, bool& aborted) {
  net::steady_timer timer(co_await net::this_coro::executor, 1h);
  try {
    co_await timer.async_wait(token);
  } catch (const boost::system::system_error& error) {
    aborted = error.code() == net::error::operation_aborted;
  }
}

TEST(AsioInterop, a_task_group_cancels_operations_and_awaitables) {
  Context context;
  TaskGroup group(context);
  bool operation = false;
  bool awaitable = false;
  group.spawn(wait_long(use_task, operation));
  group.spawn(wait_long(net::use_awaitable, awaitable));
  context.poll();
  group.cancel();
  context.run();
  EXPECT_TRUE(operation);
  EXPECT_TRUE(awaitable);
}

TEST(AsioInterop, a_cancellation_slot_cancels_a_task) {
  Context context;
  Event never;
  net::cancellation_signal signal;
  bool aborted = false;
  // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): it outlives the task
  const auto work = [&]() -> Task<> {
    co_await net::this_coro::reset_cancellation_state(net::enable_total_cancellation());
    EXPECT_FALSE(co_await never.wait()) << "Cairn's operations report it";
    EXPECT_NE((co_await net::this_coro::cancellation_state).cancelled(),
              net::cancellation_type::none);
    co_await wait_long(use_task, aborted);
  };
  net::co_spawn(context, work, net::bind_cancellation_slot(signal.slot(), net::detached));
  context.poll();
  signal.emit(net::cancellation_type::total);
  context.run();
  EXPECT_TRUE(aborted) << "Asio's operations throw";
}

TEST(AsioInterop, operators_race_and_join_tasks) {
  Context context;
  Event never;
  net::steady_timer timer(context, 1ms);
  EXPECT_EQ(run(context, never.wait() || timer.async_wait(net::use_awaitable)).index(), 1u);
  EXPECT_EQ(run(context, never.wait() || never.wait() || number(3)).index(), 2u);
  EXPECT_EQ(run(context, number(1) && number(2)), std::tuple(1, 2));
}

TEST(AsioInterop, awaiters_convert_to_tasks) {
  Context context;
  EXPECT_FALSE(run<Task<bool>>(context, cancelled()));
  run<Task<>>(context, let_others());
  Waiter waiter;
  waiter.wake(Wake::timed_out);
  run<Task<>>(context, waiter.suspend());
  EXPECT_EQ(waiter.why(), Wake::timed_out);
}

TEST(AsioInterop, a_context_destroys_the_tasks_that_asio_started) {
  Event never;
  const auto held = std::make_shared<int>();
  {
    Context context;
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): it outlives the task
    const auto inner = [&]() -> net::awaitable<void> { co_await never.wait(); };
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): it outlives the task
    net::co_spawn(context, [held, inner]() -> Task<> { co_await inner(); }, net::detached);
    context.poll();
    EXPECT_TRUE(never.has_waiters());
  }
  EXPECT_FALSE(never.has_waiters());
  EXPECT_EQ(held.use_count(), 1);
}

}  // namespace cairn::runtime::asio_interop_test
