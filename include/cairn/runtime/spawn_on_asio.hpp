// SPDX-License-Identifier: Apache-2.0
// A Task where Asio expects an awaitable: in co_spawn, in an awaitable's co_await, and in || and
// &&. The Task runs as a task of the executor's Context. Asio's cancellation slot cancels it, and
// its result or exception is posted back. Owner of such tasks: the Context.
#pragma once

#include <exception>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/post.hpp>

#include <cairn/runtime/waiter.hpp>

namespace cairn::runtime {
namespace detail {

template <class T>
inline constexpr bool is_task = false;
template <class T>
inline constexpr bool is_task<Task<T>> = true;

template <class Where>
Context& context_of(Where& where) {
  if constexpr (std::is_convertible_v<Where&, boost::asio::execution_context&>) {
    return Context::of(where);
  } else {
    return Context::of(boost::asio::query(where, boost::asio::execution::context));
  }
}

/// Starts `task` inside this call, in a group that the context owns.
void start_on(Context& context, Task<> task);

template <class T>
struct TaskResult {
  T take() {
    if (exception) std::rethrow_exception(exception);
    if constexpr (!std::is_void_v<T>) return *std::move(value);
  }

  std::optional<std::conditional_t<std::is_void_v<T>, std::monostate, T>> value;
  std::exception_ptr exception;
};

/// The completion signature of an awaited Task, which selects the awaiter at the end of this file.
template <class T>
struct TaskCompletion : TaskResult<T> {};

template <class T>
struct ToAsio {
  template <class Token>
  static auto initiate(Task<T> task, Token&& token) {
    const auto start = [](auto handler, Task<T> started) {
      auto executor = boost::asio::get_associated_executor(handler);
      start_on(context_of(executor), run(std::move(started), std::move(handler)));
    };
    return boost::asio::async_initiate<Token, void(TaskCompletion<T>)>(start, token,
                                                                       std::move(task));
  }

  template <class Handler>
  static Task<> run(Task<T> task, Handler handler) {
    TaskState& state = co_await OwnState{};
    state.throws_if_cancelled = true;
    auto slot = boost::asio::get_associated_cancellation_slot(handler);
    if (slot.is_connected()) {
      slot.assign([&state](boost::asio::cancellation_type type) { state.cancel(type); });
    }
    TaskCompletion<T> result;
    try {
      if constexpr (std::is_void_v<T>) {
        co_await std::move(task);
      } else {
        result.value.emplace(co_await std::move(task));
      }
    } catch (...) {
      result.exception = std::current_exception();
    }
    slot.clear();
    const auto executor = boost::asio::get_associated_executor(handler);
    boost::asio::post(executor,
                      [handler = std::move(handler), result = std::move(result)]() mutable {
                        std::move(handler)(std::move(result));
                      });
  }

  template <class AwaitableExecutor = boost::asio::any_io_executor>
  static boost::asio::awaitable<T, AwaitableExecutor> as_awaitable(Task<T> task) {
    co_return co_await std::move(task);
  }

  /// Every type of cancellation passes through, because the Task has a filter of its own.
  template <class MakeTask>
  static boost::asio::awaitable<T> spawned(MakeTask make) {
    co_await boost::asio::this_coro::reset_cancellation_state(
        boost::asio::enable_total_cancellation());
    co_return co_await make();
  }
};

/// An operand of || or &&, as an awaitable.
template <class T>
boost::asio::awaitable<T> operand(Task<T> task) {
  return ToAsio<T>::as_awaitable(std::move(task));
}
template <class T, class AwaitableExecutor>
boost::asio::awaitable<T> operand(boost::asio::awaitable<T, AwaitableExecutor> awaitable) {
  if constexpr (std::is_same_v<AwaitableExecutor, boost::asio::any_io_executor>) {
    return awaitable;
  } else {
    return operand(Task<T>(std::move(awaitable)));
  }
}

template <class Left, class Right>
concept TaskOperands = (is_task<Left> || is_task<Right>) && requires(Left left, Right right) {
  detail::operand(std::move(left));
  detail::operand(std::move(right));
};

}  // namespace detail

/// As Asio's awaitable operators: the first to succeed cancels the other.
template <class Left, class Right>
  requires detail::TaskOperands<Left, Right>
auto operator||(Left left, Right right) {
  auto first = boost::asio::experimental::awaitable_operators::operator||(
      detail::operand(std::move(left)), detail::operand(std::move(right)));
  return Task<typename decltype(first)::value_type>(std::move(first));
}

/// As Asio's awaitable operators: waits for both, unless one throws.
template <class Left, class Right>
  requires detail::TaskOperands<Left, Right>
auto operator&&(Left left, Right right) {
  auto both = boost::asio::experimental::awaitable_operators::operator&&(
      detail::operand(std::move(left)), detail::operand(std::move(right)));
  return Task<typename decltype(both)::value_type>(std::move(both));
}

}  // namespace cairn::runtime

namespace boost::asio {

/// `where` is a cairn::runtime::Context or one of its executors; anything else throws at once.
template <class Where, class MakeTask, class Token>
  requires cairn::runtime::detail::is_task<std::invoke_result_t<MakeTask&>>
auto co_spawn(Where&& where, MakeTask make, Token&& token) {
  namespace bridge = cairn::runtime::detail;
  using T = typename std::invoke_result_t<MakeTask&>::value_type;
  bridge::context_of(where);
  return boost::asio::co_spawn(where, bridge::ToAsio<T>::spawned(std::move(make)),
                               std::forward<Token>(token));
}

template <class Where, class T, class Token>
auto co_spawn(Where&& where, cairn::runtime::Task<T> task, Token&& token) {
  auto make = [task = std::move(task)]() mutable { return std::move(task); };
  return boost::asio::co_spawn(where, std::move(make), std::forward<Token>(token));
}

/// Unwraps the result for the awaitable. The usual signature (exception_ptr, T) would need a
/// default-constructible T, and Boost 1.81 cannot await it.
template <class T, class Operation, class Executor>
class detail::awaitable_async_op<void(cairn::runtime::detail::TaskCompletion<T>), Operation,
                                 Executor>
    : public awaitable_async_op<void(cairn::runtime::detail::TaskResult<T>), Operation, Executor> {
  using Plain =
      awaitable_async_op<void(cairn::runtime::detail::TaskResult<T>), Operation, Executor>;

 public:
  using Plain::Plain;

  T await_resume() { return Plain::await_resume().take(); }
};

}  // namespace boost::asio
