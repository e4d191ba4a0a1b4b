// SPDX-License-Identifier: Apache-2.0
// Waiter, the one way a Task suspends, and TaskState, which the frames of a spawned task share. A
// Waiter lives in the frame that waits; waking queues the task and never runs it inside the caller.
// A cancelled task's suspensions return at once, each with a result that says so.
#pragma once

#include <coroutine>
#include <exception>
#include <memory>

#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/cancellation_state.hpp>

#include <cairn/runtime/context.hpp>
#include <cairn/runtime/coroutine.hpp>
#include <cairn/runtime/link.hpp>

namespace cairn::runtime {

struct InTask;
struct InEvent;

enum class Wake : unsigned char { pending, woken, timed_out, cancelled };

/// Whether the cancellation of the task ends a suspension. `ignored` is for operations whose
/// buffers the operating system holds.
enum class Cancellation : unsigned char { wakes, ignored };

/// One suspension of one task. Not reusable.
class Waiter : public Hook<InTask>, public Hook<InEvent> {
 public:
  struct Suspension : std::suspend_always {
    template <class Promise>
    void await_suspend(std::coroutine_handle<Promise> frame) const noexcept {
      waiter.park(*frame.promise().state, frame, cancellation);
    }
    operator Task<>() const;  // NOLINT(google-explicit-constructor): it was released as a Task

    Waiter& waiter;
    Cancellation cancellation;
  };

  Waiter() = default;
  Waiter(const Waiter&) = delete;
  Waiter& operator=(const Waiter&) = delete;

  /// Suspends the calling task until wake(). Returns at the next turn if that was called before.
  [[nodiscard]] Suspension suspend(Cancellation cancellation = Cancellation::wakes) {
    return {{}, *this, cancellation};
  }
  /// Posts the resumption of the task and leaves every list. Only the first call counts.
  void wake(Wake why);
  /// Resumes the task inside this call if it is suspended. REQUIRES: the caller is not a task.
  void go_on();
  Wake why() const { return why_; }

 private:
  void park(TaskState& state, std::coroutine_handle<> frame, Cancellation cancellation);
  void leave_lists();

  Context* context_ = nullptr;  // null until it is suspended
  std::coroutine_handle<> frame_;
  Wake why_ = Wake::pending;
};

/// What the frames of a spawned task share. Owner: its outermost frame.
struct TaskState : Hook<InContext> {
  using CancellationType = boost::asio::cancellation_type;

  /// Backs this_coro::cancellation_state.
  struct Observer {
    boost::asio::cancellation_signal signal;
    boost::asio::cancellation_state state{signal.slot(), boost::asio::enable_total_cancellation()};
  };

  TaskState(Context& on, std::coroutine_handle<> outermost);
  ~TaskState();

  void cancel(CancellationType type = CancellationType::terminal);
  /// Before an Asio operation: throws operation_aborted where Asio's own coroutines would.
  void throw_if_cancelled() const;

  Context& context;
  std::coroutine_handle<> outermost;
  List<Waiter, Hook<InTask>> waiting;        // the suspension that a cancellation ends, if any
  boost::asio::cancellation_signal to_asio;  // for an Asio operation (use_task.hpp)
  std::unique_ptr<Observer> observer;        // null until the task requests it
  std::exception_ptr exception;              // on its way from a frame to the frame's caller
  CancellationType accepted = CancellationType::terminal;
  bool cancelled = false;
  bool throws_if_cancelled = false;  // true for tasks that Asio started
};

namespace detail {

/// Awaited for the state of the calling task; never suspends.
struct OwnState {
  bool await_ready() const noexcept { return false; }
  template <class Promise>
  bool await_suspend(std::coroutine_handle<Promise> frame) noexcept {
    state = frame.promise().state;
    return false;
  }
  TaskState& await_resume() const noexcept { return *state; }

  TaskState* state = nullptr;
};

}  // namespace detail
}  // namespace cairn::runtime
