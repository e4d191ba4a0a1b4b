// SPDX-License-Identifier: Apache-2.0
// Runs a task with a deadline, for operations that have none of their own. The task is cancelled at
// the deadline or when its caller is cancelled, and has ended before the caller resumes.
#pragma once

#include <optional>
#include <utility>

#include <cairn/runtime/shard.hpp>

namespace cairn::runtime {
namespace detail {

template <class T>
Task<> keep_and_tell(Task<T> task, std::optional<T>& outcome, Latch& done) {
  outcome.emplace(co_await std::move(task));
  done.set();
}

}  // namespace detail

/// Returns nothing if the task did not finish in time.
template <class T>
Task<std::optional<T>> until(Shard& shard, Instant deadline, Task<T> task) {
  std::optional<T> outcome;
  Latch done;
  TaskGroup apart(shard.context());
  apart.spawn(detail::keep_and_tell(std::move(task), outcome, done));
  const bool in_time = co_await done.wait_until(shard.clock(), deadline);
  if (!in_time) apart.cancel();
  co_await apart.join();
  if (!in_time) outcome.reset();
  co_return outcome;
}

}  // namespace cairn::runtime
