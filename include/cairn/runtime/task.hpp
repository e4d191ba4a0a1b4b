// SPDX-License-Identifier: Apache-2.0
// Everything that a Task needs: the coroutine, its Context, Waiter, and the bridges to Asio.
// Cairn's operations never throw on cancellation: each returns a result that says so. Every task
// runs on a Context and belongs to a TaskGroup.
#pragma once

#include <coroutine>
#include <optional>
#include <utility>

#include <boost/asio/post.hpp>

#include <cairn/runtime/await_asio.hpp>
#include <cairn/runtime/context.hpp>
#include <cairn/runtime/coroutine.hpp>
#include <cairn/runtime/spawn_on_asio.hpp>
#include <cairn/runtime/use_task.hpp>
#include <cairn/runtime/waiter.hpp>

namespace cairn::runtime {
namespace detail {

struct IsCancelled : OwnState {
  bool await_resume() const noexcept { return state->cancelled; }
  operator Task<bool>() const;  // NOLINT(google-explicit-constructor): it was released as a Task
};

struct NextTurn : std::suspend_always {
  template <class Promise>
  void await_suspend(std::coroutine_handle<Promise> frame) const noexcept {
    frame.promise().state->context.resume_after_poll(frame);
  }
  operator Task<>() const;  // NOLINT(google-explicit-constructor): it was released as a Task
};

}  // namespace detail

/// Whether the calling task has been cancelled: `if (co_await cancelled()) co_return;`
[[nodiscard]] inline detail::IsCancelled cancelled() { return {}; }

/// All tasks that are ready run before the calling one goes on, cancelled or not.
[[nodiscard]] inline detail::NextTurn let_others() { return {}; }

}  // namespace cairn::runtime
