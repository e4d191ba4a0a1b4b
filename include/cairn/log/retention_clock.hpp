// SPDX-License-Identifier: Apache-2.0
// The time by which data expires, and the time with which the broker stamps data that will expire.
// Both follow the wall clock, unless one of two other sources differs by more than ten minutes:
//
// - The time before a step, continued by the monotonic clock. A forward step counts after the wall
//   clock has kept it for as long as the step itself, or for a day. A backward step counts after a
//   day, and a step that undoes it counts at once.
// - The median of this and other brokers' clocks; of an even number, both middle values. It is
//   valid for a day. A broker that starts in a cluster expires nothing until it has one, or for a
//   day.
//
// Data then expires by the earliest of these times, and is stamped with the latest.
// Invariant: expiry <= wall clock <= stamp. Owners: storage::Environment, and the controller's
// removal of expired tokens.
#pragma once

#include <optional>
#include <vector>

#include <cairn/base/time.hpp>

namespace cairn::log {

class RetentionClock {
 public:
  /// Why the wall clock is not followed.
  struct Doubt {
    enum class Kind : std::uint8_t { forward_step, backward_step, unconfirmed, ahead, behind };

    Kind kind;
    /// Of the step, of the difference from the other brokers, or of the wait for them so far.
    std::chrono::milliseconds length;
    Instant ends_at;  // unless other brokers report their clocks again
  };
  struct Reading {
    WallTime expiry;  // the start of 1970 while the time is unconfirmed
    WallTime stamp;
    std::optional<Doubt> doubt = {};
  };

  RetentionClock(Instant now, WallTime wall) : accepted_at_(now), accepted_(wall) {}

  /// Makes the time unconfirmed until compare() is called.
  void await_other_clocks(Instant now);
  /// `others` are the clocks of other brokers. Empty means that no broker is able to report one.
  void compare(Instant now, WallTime wall, std::vector<WallTime> others);
  Reading read(Instant now, WallTime wall);

 private:
  struct Median {
    WallTime earlier, later;  // equal for an odd number of clocks
  };
  struct Comparison {
    Instant at;
    std::optional<Median> median;  // null: it is awaited
  };

  Reading read_across_steps(Instant now, WallTime wall);
  void accept(Instant now, WallTime wall);

  Instant accepted_at_;
  WallTime accepted_;
  bool is_confirmed_ = false;                          // other brokers have agreed with accepted_
  std::optional<Instant> ahead_since_, behind_since_;  // of accepted_
  std::optional<Comparison> comparison_;
};

}  // namespace cairn::log
