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

/// What the two sides of a crossing share. `canceller` is used on the called side alone, `waiter`
/// on the calling side alone.
template <class T>
struct Crossing {
  std::optional<std::conditional_t<std::is_void_v<T>, NoValue, T>> value;
  Canceller canceller;
  bool finished = false;  // calling side
  Waiter* waiter = nullptr;
};

template <class T, class F>
Task<> serve_crossing(std::shared_ptr<Crossing<T>> crossing, Context& caller, F f) {
  constexpr bool is_awaited = OutcomeOf<F>::is_awaited;
  if constexpr (!std::is_void_v<T> && is_awaited) {
    crossing->value.emplace(co_await f());
  } else if constexpr (!std::is_void_v<T>) {
    crossing->value.emplace(f());
  } else {
    if constexpr (is_awaited) {
      co_await f();
    } else {
      f();
    }
    crossing->value.emplace();
  }
  crossing->canceller.release();
  caller.run_later([crossing = std::move(crossing)] {
    crossing->finished = true;
    crossing->waiter->wake(Wake::woken);
  });
}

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
  auto crossing = std::make_shared<detail::Crossing<T>>();
  Waiter waiter;
  crossing->waiter = &waiter;
  // The pointer is moved there and back, so that its count changes on this thread alone.
  post(to, [crossing, &to, &from, f = std::move(f)]() mutable {
    Canceller& canceller = crossing->canceller;
    to.tasks().start(
        detail::serve_crossing<T, F>(std::move(crossing), from.context(), std::move(f)), canceller);
  });
  co_await waiter.suspend();
  if (!crossing->finished) {  // cancelled: tell the other side, then wait for it all the same
    post(to, [crossing] { crossing->canceller.cancel(); });
    Waiter last;
    crossing->waiter = &last;
    co_await last.suspend(Cancellation::ignored);
  }
  if constexpr (!std::is_void_v<T>) co_return std::move(*crossing->value);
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
