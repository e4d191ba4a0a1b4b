// SPDX-License-Identifier: Apache-2.0
// The rate at which one broker sends replicas for the balancer, beyond what producers append to
// them. It is halved when the produce latency rises above its usual value or an ISR shrinks, and
// grows slowly otherwise. Invariant: it never falls below the minimum, so every move ends. Pure.
// Owner: the broker's agent of the balancer.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include <cairn/base/time.hpp>

namespace cairn::balance {

class Pace {
 public:
  struct Limits {
    double min = 0, max = 0;  // bytes per second
  };
  /// What the broker saw since the previous sample.
  struct Sample {
    std::optional<Duration> produce_p99 = {};  // nothing without produce requests
    bool isr_shrank = false;
  };

  /// While no replica is being copied in the cluster.
  void observe_idle(const Sample& sample);
  /// About once a second, while one is.
  void observe_moving(const Sample& sample, Limits limits);
  double bytes_per_second(Limits limits) const;

 private:
  void remember(Duration p99);
  bool is_disturbing(const Sample& sample) const;

  std::deque<Duration> usual_;  // the latest latencies that moves have not caused
  std::optional<double> rate_;  // nothing before the first sample of a move
  int idle_samples_ = 0;
};

}  // namespace cairn::balance
