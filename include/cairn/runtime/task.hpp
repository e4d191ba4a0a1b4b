// SPDX-License-Identifier: Apache-2.0
// Where a Task runs, and Waiter, the one way it suspends. A Waiter lives in the frame that waits;
// waking posts, it never runs the waiter inside the caller. Cancellation never throws: a cancelled
// task's suspensions return at once, each with a result that says so. Every task runs on a Context
// and belongs to a TaskGroup.
#pragma once

#include <coroutine>
#include <memory>
#include <optional>
#include <utility>

#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/io_context.hpp>

#include <cairn/runtime/coroutine.hpp>
#include <cairn/runtime/link.hpp>
#include <cairn/runtime/scheduler.hpp>

namespace cairn::runtime {

using Executor = boost::asio::io_context::executor_type;

class Context;
struct InContext;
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
  /// Goes on with the task at once. REQUIRES: it is suspended, and the caller is no task.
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
  TaskState(Context& on, std::coroutine_handle<> outermost);
  ~TaskState();

  void cancel();

  Context& context;
  std::coroutine_handle<> outermost;
  List<Waiter, Hook<InTask>> waiting;        // the suspension that a cancellation ends, if any
  boost::asio::cancellation_signal to_asio;  // for an operation of Asio's (use_task.hpp)
  bool cancelled = false;
};

/// Where the tasks of one thread run, and can be destroyed where they stand. Asio runs it as the
/// io_context that it is, unless it has a Scheduler: then nothing that is given to Asio runs.
class Context : public boost::asio::io_context {
 public:
  Context() : Context(nullptr) {}
  /// Any thread may post to it; its sockets and timers are for the thread that runs it alone.
  explicit Context(Scheduler* scheduler)
      : boost::asio::io_context(BOOST_ASIO_CONCURRENCY_HINT_UNSAFE_IO), scheduler_(scheduler) {}
  ~Context();

  bool is_run_by_asio() const { return scheduler_ == nullptr; }

  /// In a turn of its own, after all that is ready now.
  void resume_later(std::coroutine_handle<> frame);
  /// The same, and sockets and timers are looked at meanwhile.
  void resume_after_poll(std::coroutine_handle<> frame);
  /// From any thread: f() runs on the context's, after what the calling thread has posted before.
  template <class F>
  void run_later(F f) {
    enqueue(std::make_unique<PostedCall<F>>(std::move(f)));
  }
  /// Destroys every task, suspended or ready, without resuming it (the simulated kill -9).
  /// Afterwards the context runs nothing; the actors the tasks referred to may now be destroyed.
  void destroy_tasks();
  bool destroying_tasks() const { return destroying_tasks_; }

 private:
  friend TaskState;

  void enqueue(std::unique_ptr<Posted> function);

  Scheduler* scheduler_;
  // Other threads read the scheduler for each post; each spawn writes this list.
  alignas(64) List<TaskState, Hook<InContext>> tasks_;
  bool destroying_tasks_ = false;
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

struct IsCancelled : OwnState {
  bool await_resume() const noexcept { return state->cancelled; }
};

struct NextTurn : std::suspend_always {
  template <class Promise>
  void await_suspend(std::coroutine_handle<Promise> frame) const noexcept {
    frame.promise().state->context.resume_after_poll(frame);
  }
};

}  // namespace detail

/// Whether the calling task has been cancelled: `if (co_await cancelled()) co_return;`
[[nodiscard]] inline detail::IsCancelled cancelled() { return {}; }

/// All tasks that are ready run before the calling one goes on, cancelled or not.
[[nodiscard]] inline detail::NextTurn let_others() { return {}; }

}  // namespace cairn::runtime
