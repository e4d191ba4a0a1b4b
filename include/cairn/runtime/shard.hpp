// SPDX-License-Identifier: Apache-2.0
// A shard: one thread, one Context, and all that is used on that thread alone. Objects of one shard
// need no lock; work crosses by call_on or post, once per shard and never once per partition.
// Owner: the program's main (or the simulator's node).
#pragma once

#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include <cairn/base/history.hpp>
#include <cairn/base/metrics.hpp>
#include <cairn/base/random.hpp>
#include <cairn/runtime/clock.hpp>
#include <cairn/runtime/task_group.hpp>

namespace cairn::runtime {

class Shard {
 public:
  Shard(int index, Context& context, Clock& clock, Random random)
      : index_(index), context_(context), clock_(clock), random_(random), tasks_(context) {}

  int index() const { return index_; }
  Context& context() { return context_; }
  Executor executor() { return context_.get_executor(); }
  Clock& clock() { return clock_; }
  Metrics& metrics() { return metrics_; }
  History& history() { return history_; }
  void record(HistoryEvent event) { history_.record(std::move(event), clock_.wall()); }
  Random& random() { return random_; }
  TaskGroup& tasks() { return tasks_; }

 private:
  int index_;
  Context& context_;
  Clock& clock_;
  Metrics metrics_;
  History history_;
  Random random_;
  TaskGroup tasks_;
};

/// Runs a plain function on another shard, some time later. Its captures live until then.
template <class F>
void post(Shard& to, F f) {
  to.context().run_later(std::move(f));
}

namespace detail {

/// What a plain function returns, and what a task comes to.
template <class R>
struct Outcome {
  using type = R;
  static constexpr bool is_awaited = false;
};
template <class T>
struct Outcome<Task<T>> {
  using type = T;
  static constexpr bool is_awaited = true;
};
template <class F, class... Arguments>
using OutcomeOf = Outcome<std::invoke_result_t<F&, Arguments...>>;

/// Of one on each of several shards.
template <class T>
using Outcomes = std::conditional_t<std::is_void_v<T>, void, std::vector<T>>;

struct NoValue {};

/// A call on another shard without the types of its function and its result, so that the crossing
/// is compiled once. Both shards share it. The virtual functions and `canceller` are used only on
/// the called shard; `finished` and `waiter` only on the calling shard.
struct Crossing {
  virtual ~Crossing() = default;
  /// Calls the function.
  virtual TaskEnd start() = 0;
  /// Stores the result, once the TaskEnd was awaited.
  virtual void finish() = 0;
  /// Destroys the function and its task, also if the task has not ended.
  virtual void discard() = 0;

  Canceller canceller;
  bool finished = false;
  Waiter* waiter = nullptr;
};

template <class F>
struct CrossingOf final : Crossing {
  using T = typename OutcomeOf<F>::type;
  static constexpr bool is_awaited = OutcomeOf<F>::is_awaited;

  explicit CrossingOf(F&& f) : function(std::move(f)) {}

  TaskEnd start() override {
    if constexpr (is_awaited) {
      task = (*function)();
      return task.end();
    }
    return {};
  }
  void finish() override {
    if constexpr (std::is_void_v<T> && is_awaited) {
      task.take_result();
    } else if constexpr (std::is_void_v<T>) {
      (*function)();
    } else if constexpr (is_awaited) {
      value.emplace(task.take_result());
    } else {
      value.emplace((*function)());
    }
  }
  void discard() override {
    task = {};
    function.reset();
  }

  std::optional<F> function;
  std::conditional_t<is_awaited, Task<T>, NoValue> task;
  std::optional<std::conditional_t<std::is_void_v<T>, NoValue, T>> value;
};

/// Returns once the call has ended on `to`. The caller keeps its own reference to `crossing`.
Task<> cross(Shard& from, Shard& to, const std::shared_ptr<Crossing>& crossing);

}  // namespace detail

/// f() returns R or a Task<R>; it runs on `to`, the caller resumes on `from` with R. Returns only
/// when f or its task has ended; cancelling the caller cancels that task. Calls and posts from one
/// shard to another begin in the order in which they were made.
template <class F>
Task<typename detail::OutcomeOf<F>::type> call_on(Shard& from, Shard& to, F f) {
  using T = typename detail::OutcomeOf<F>::type;
  if (&from == &to) {
    if constexpr (detail::OutcomeOf<F>::is_awaited) {
      co_return co_await f();
    } else {
      co_return f();
    }
  }
  auto* const call = new detail::CrossingOf<F>(std::move(f));
  const std::shared_ptr<detail::Crossing> crossing(static_cast<detail::Crossing*>(call));
  co_await detail::cross(from, to, crossing);
  if constexpr (!std::is_void_v<T>) co_return std::move(*call->value);
}

namespace detail {

template <class T>
Task<> keep(Task<T> call, T& in) {
  in = co_await std::move(call);
}

}  // namespace detail

/// work(*each) for all in a row of pointers, side by side, each on its each->shard(). The results,
/// if there are any, stand in their order.
template <class Row, class Work>
auto call_on_each(Shard& from, const Row& all, Work work)
    -> Task<detail::Outcomes<typename detail::OutcomeOf<Work, decltype(**all.begin())>::type>> {
  using T = typename detail::OutcomeOf<Work, decltype(**all.begin())>::type;
  std::vector<Task<>> calls;
  calls.reserve(all.size());
  const auto call = [&](auto& each) {
    return call_on(from, each.shard(), [&work, &each] { return work(each); });
  };
  if constexpr (std::is_void_v<T>) {
    for (const auto& each : all) calls.push_back(call(*each));
    co_await do_all(from.context(), std::move(calls));
  } else {
    std::vector<T> results(all.size());
    for (const auto& each : all) calls.push_back(detail::keep(call(*each), results[calls.size()]));
    co_await do_all(from.context(), std::move(calls));
    co_return results;
  }
}

}  // namespace cairn::runtime
