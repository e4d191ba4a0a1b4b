// SPDX-License-Identifier: Apache-2.0
// What a Task can await of Asio: awaitables, deferred operations and this_coro. An awaitable runs
// by co_spawn on the task's Context; the task's cancellation reaches it, and its exception returns.
// Used by CalledFrame::await_transform.
#pragma once

#include <optional>
#include <utility>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <cairn/runtime/use_task.hpp>

namespace cairn::runtime::detail {

struct Bridged {
  static constexpr bool exists = true;
};

template <class T>
struct Ready : std::suspend_never {
  T await_resume() const { return value; }

  T value;
};

template <class T, class AwaitableExecutor>
struct FromAsio<boost::asio::awaitable<T, AwaitableExecutor>> : Bridged {
  template <class Value>
  using Awaitable = boost::asio::awaitable<Value, AwaitableExecutor>;

  static Task<T> adapt(TaskState& state, Awaitable<T> awaitable) {
    const Executor executor = state.context.get_executor();
    if constexpr (std::is_void_v<T>) {
      co_await boost::asio::co_spawn(executor, std::move(awaitable), use_task);
    } else {
      // co_spawn can only return values that have a default constructor.
      std::optional<T> value;
      co_await boost::asio::co_spawn(executor, store(std::move(awaitable), value), use_task);
      co_return *std::move(value);
    }
  }

  template <class Optional>
  static Awaitable<void> store(Awaitable<T> awaitable, Optional& value) {
    value.emplace(co_await std::move(awaitable));
  }
};

template <class Operation>
concept DeferredOperation = !requires(Operation operation) { operation.await_ready(); } &&
                            boost::asio::is_async_operation<Operation>::value;

template <DeferredOperation Operation>
struct FromAsio<Operation> : Bridged {
  static auto adapt(TaskState&, Operation operation) { return std::move(operation)(use_task); }
};

template <>
struct FromAsio<boost::asio::this_coro::executor_t> : Bridged {
  static Ready<Executor> adapt(TaskState& state, boost::asio::this_coro::executor_t) {
    return {{}, state.context.get_executor()};
  }
};

template <>
struct FromAsio<boost::asio::this_coro::cancellation_state_t> : Bridged {
  static Ready<boost::asio::cancellation_state> adapt(
      TaskState& state, boost::asio::this_coro::cancellation_state_t) {
    if (state.observer == nullptr) {
      state.observer = std::make_unique<TaskState::Observer>();
      if (state.cancelled) state.observer->signal.emit(boost::asio::cancellation_type::terminal);
    }
    return {{}, state.observer->state};
  }
};

/// this_coro::reset_cancellation_state. The first filter selects the types that cancel the task.
struct ResetsCancellation : Bridged {
  template <class Reset>
  static std::suspend_never adapt(TaskState& state, Reset reset) {
    using Type = boost::asio::cancellation_type;
    state.accepted = Type::terminal;
    if constexpr (requires { reset.filter; }) state.accepted = reset.filter(Type::all);
    if constexpr (requires { reset.in_filter; }) state.accepted = reset.in_filter(Type::all);
    state.cancelled = false;
    state.observer.reset();
    return {};
  }
};
template <>
struct FromAsio<boost::asio::this_coro::reset_cancellation_state_0_t> : ResetsCancellation {};
template <class In>
struct FromAsio<boost::asio::this_coro::reset_cancellation_state_1_t<In>> : ResetsCancellation {};
template <class In, class Out>
struct FromAsio<boost::asio::this_coro::reset_cancellation_state_2_t<In, Out>>
    : ResetsCancellation {};

template <>
struct FromAsio<boost::asio::this_coro::throw_if_cancelled_0_t> : Bridged {
  static Ready<bool> adapt(TaskState& state, boost::asio::this_coro::throw_if_cancelled_0_t) {
    return {{}, state.throws_if_cancelled};
  }
};
template <>
struct FromAsio<boost::asio::this_coro::throw_if_cancelled_1_t> : Bridged {
  static std::suspend_never adapt(TaskState& state,
                                  boost::asio::this_coro::throw_if_cancelled_1_t setting) {
    state.throws_if_cancelled = setting.value;
    return {};
  }
};

}  // namespace cairn::runtime::detail
