// SPDX-License-Identifier: Apache-2.0
// Context: an io_context with a run queue for the tasks of one thread (ADR 0010). An Asio handler
// that resumes a task also drains the queue, so a wake-up needs no turn of Asio's scheduler. Other
// threads push onto a lock-free inbox:
//
//   idle --a handler starts--> busy --the queue is empty--> idle
//   idle --a push, which posts a drain to Asio--> holds functions --the drain takes them--> busy
//   busy --a push--> holds functions
//
// Owner: a ShardThread, the simulator, or the program that uses the client library.
#pragma once

#include <atomic>
#include <coroutine>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>

#include <cairn/runtime/link.hpp>
#include <cairn/runtime/scheduler.hpp>

namespace cairn::runtime {

using Executor = boost::asio::io_context::executor_type;

struct InContext;

/// Run it like any io_context, on one thread. Any thread may post to it.
class Context : public boost::asio::io_context {
 public:
  Context();
  ~Context();

  /// The Context that `context` is. Throws std::invalid_argument for any other execution context.
  static Context& of(boost::asio::execution_context& context);

  /// Always true. Kept for released programs.
  static bool is_run_by_asio() { return true; }
  /// How many queued steps one handler runs before it lets Asio poll. The simulator sets 1.
  void set_step_budget(std::size_t steps) { step_budget_ = steps; }

  /// Resumes `frame` after everything that is ready now.
  void resume_later(std::coroutine_handle<> frame);
  /// The same, but Asio's pending handlers run first and sockets and timers are polled.
  void resume_after_poll(std::coroutine_handle<> frame);
  /// From any thread: f() runs on the context's thread, in the order of each caller's posts.
  template <class F>
  void run_later(F f) {
    enqueue(std::make_unique<PostedCall<F>>(std::move(f)));
  }
  /// For Asio handlers: calls f(), then runs the tasks that it has woken.
  template <class F>
  void run_and_drain(F f) {
    if (draining_) return f();
    Draining scope(*this);
    f();
    scope.drain();
  }

  /// As io_context::stop(), and a drain in progress ends after its current step.
  void stop();
  /// Destroys every task, suspended or ready, without resuming it (the simulated kill -9).
  /// Afterwards the context runs nothing; the actors the tasks referred to may now be destroyed.
  void destroy_tasks();
  bool destroying_tasks() const { return destroying_tasks_; }

 private:
  friend TaskState;

  struct Step {
    std::coroutine_handle<> frame = {};  // or else
    std::unique_ptr<Posted> function = {};
  };

  /// While it exists, wake-ups are only queued. It posts a drain for whatever it leaves behind.
  class Draining {
   public:
    explicit Draining(Context& context);
    Draining(const Draining&) = delete;
    Draining& operator=(const Draining&) = delete;
    ~Draining();

    void drain();

   private:
    Context& context_;
    const Context* outer_;
    bool was_draining_;
  };

  void enqueue(std::unique_ptr<Posted> function);
  void take_inbox();
  Step take_step();
  bool has_steps() const { return next_step_ < ready_.size(); }
  void request_drain();
  void run_posted_drain();

  std::vector<Step> ready_;
  std::size_t next_step_ = 0;  // the steps before it have run
  std::vector<std::coroutine_handle<>> yielded_;
  std::size_t step_budget_ = 64;
  bool draining_ = false;
  bool drain_requested_ = false;
  bool destroying_tasks_ = false;
  List<TaskState, Hook<InContext>> tasks_;

  // Other threads write these, so they have a cache line of their own.
  alignas(64) std::atomic<Posted*> inbox_;  // the newest first
  std::atomic<int> posting_ = 0;            // threads between their push and their post to Asio
  std::atomic<bool> stop_draining_ = false;
};

}  // namespace cairn::runtime
