// SPDX-License-Identifier: Apache-2.0
// Guesses when work ends, from how much of it was left at each look. It goes by the pace of the
// last half minute, and says nothing where nothing gets done. Pure. Owner: a command that waits.
#pragma once

#include <deque>
#include <optional>
#include <string>

#include <cairn/base/time.hpp>

namespace cairn::cli {

class TimeLeft {
 public:
  /// `left` in any unit; less each time as a rule.
  void note(Instant now, double left);
  /// Nothing before it can be told, or while nothing gets done.
  std::optional<Duration> guess() const;

 private:
  struct Seen {
    Instant at;
    double left;
  };
  std::deque<Seen> seen_;  // of the last while: the pace changes
};

/// "40 s", "3 min", "2 h".
std::string rough_time(Duration time);

}  // namespace cairn::cli
