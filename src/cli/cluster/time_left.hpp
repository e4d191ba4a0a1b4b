// SPDX-License-Identifier: Apache-2.0
// Estimates the remaining time from samples of the remaining work, using the rate of the last 30
// seconds. Pure. Owner: a command that waits.
#pragma once

#include <deque>
#include <optional>
#include <string>

#include <cairn/base/time.hpp>

namespace cairn::cli {

class TimeLeft {
 public:
  /// Records a sample. `left` is the remaining work in any unit, and normally decreases.
  void note(Instant now, double left);
  /// Returns nullopt if there are too few samples or they show no progress.
  std::optional<Duration> guess() const;

 private:
  struct Seen {
    Instant at;
    double left;
  };
  std::deque<Seen> seen_;  // only recent samples, because the rate changes
};

/// "40 s", "3 min", "2 h".
std::string rough_time(Duration time);

}  // namespace cairn::cli
