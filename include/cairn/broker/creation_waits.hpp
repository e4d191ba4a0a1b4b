// SPDX-License-Identifier: Apache-2.0
// Bounds how long requests wait for automatic topic creation. A wait delays every later response
// on its connection, so while creations are slow they run in the background, as in Kafka.
// Invariant: the waits take at most a tenth of the time, after a burst of a second. Owner: Broker;
// stop() it before it is destroyed.
#pragma once

#include <chrono>
#include <utility>

#include <cairn/base/rate_limiter.hpp>
#include <cairn/runtime/task_group.hpp>

namespace cairn::broker {

class CreationWaits {
 public:
  explicit CreationWaits(runtime::Context& context) : tasks_(context) {}

  bool may_wait(Instant now) const { return !milliseconds_.exceeded(now); }
  /// Counts a creation, whether or not a request waited for it.
  void note(Instant began, Instant now) {
    if (milliseconds_.free_at(now) > now + longest_pause) return;
    milliseconds_.record(1000 * to_seconds(now - began), now);
  }
  /// Drops the creation if too many run already. The client repeats its request.
  void run_in_background(runtime::Task<> creation) {
    if (tasks_.size() < most_in_background && !tasks_.stopping()) tasks_.spawn(std::move(creation));
  }
  runtime::Task<> stop() {
    tasks_.cancel();
    return tasks_.join();
  }

 private:
  static constexpr Duration longest_pause = std::chrono::seconds(10);
  static constexpr std::size_t most_in_background = 16;

  RateLimiter milliseconds_{{.per_second = 100, .burst = 900}};
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::broker
