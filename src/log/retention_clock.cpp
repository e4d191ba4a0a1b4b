// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/log/retention_clock.hpp>

namespace cairn::log {

namespace {

/// Far above the corrections of a synchronized clock.
constexpr std::chrono::milliseconds tolerated_clock_step = std::chrono::minutes(10);
/// The step may also have corrected the clock, and the disks must not fill up meanwhile.
constexpr std::chrono::milliseconds longest_ignored_step = std::chrono::hours(24);

}  // namespace

WallTime RetentionClock::read(Instant now, WallTime wall) {
  using std::chrono::milliseconds;
  const WallTime expected = accepted_ + std::chrono::floor<milliseconds>(now - accepted_at_);
  const milliseconds step = wall - expected;
  const bool keeps_base = remembers_time_before(step, now) && !MUTANT("W1");
  if (step > tolerated_clock_step && !MUTANT("X7")) {
    if (!ignored_) stepped_at_ = now;
    const Instant counts_at = stepped_at_ + std::min(step, longest_ignored_step);
    ignored_ = IgnoredStep{step, counts_at};
    if (now < counts_at) return expected;
  }
  ignored_.reset();
  if (keeps_base) return wall;
  accepted_at_ = now;
  accepted_ = wall;
  return wall;
}

/// A large backward step that has lasted was a correction. The time before it is then forgotten, so
/// that a return to that wrong time is ignored like any other forward step.
bool RetentionClock::remembers_time_before(std::chrono::milliseconds step, Instant now) {
  if (step >= -tolerated_clock_step) {
    behind_since_.reset();
    return step.count() < 0;
  }
  const Instant since = behind_since_.value_or(now);
  const bool is_recent = now - since < longest_ignored_step;
  behind_since_ = is_recent ? std::optional(since) : std::nullopt;
  return is_recent;
}

}  // namespace cairn::log
