// SPDX-License-Identifier: Apache-2.0
// The time by which records expire. It follows the wall clock, except after a forward step: a clock
// that was set wrong would otherwise expire every log at once. A step counts only after the wall
// clock has kept it for as long as the step itself, or for a day. Until then, time continues from
// before the step. A step that only undoes a backward step of the last day counts at once.
// Invariant: it is never ahead of the wall clock. Owner: storage::Environment.
#pragma once

#include <optional>

#include <cairn/base/time.hpp>

namespace cairn::log {

class RetentionClock {
 public:
  struct IgnoredStep {
    std::chrono::milliseconds length;
    Instant counts_at;
  };

  RetentionClock(Instant now, WallTime wall) : accepted_at_(now), accepted_(wall) {}

  WallTime read(Instant now, WallTime wall);
  /// The step that the last read ignored, if any.
  const std::optional<IgnoredStep>& ignored_step() const { return ignored_; }
  bool ignores_step() const { return ignored_.has_value(); }

 private:
  bool remembers_time_before(std::chrono::milliseconds step, Instant now);

  Instant accepted_at_;
  WallTime accepted_;
  Instant stepped_at_{};  // of ignored_
  std::optional<IgnoredStep> ignored_;
  std::optional<Instant> behind_since_;
};

}  // namespace cairn::log
