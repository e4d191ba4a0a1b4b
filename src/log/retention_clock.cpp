// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <utility>

#include <cairn/base/mutant.hpp>
#include <cairn/log/retention_clock.hpp>

namespace cairn::log {

namespace {

/// Far above the corrections of a synchronized clock.
constexpr std::chrono::milliseconds tolerated_clock_error = std::chrono::minutes(10);
/// The wall clock may be right after all, and the disks must not fill up meanwhile.
constexpr std::chrono::milliseconds longest_clock_doubt = std::chrono::hours(24);

WallTime continued_time(WallTime time, Duration elapsed) {
  return time + std::chrono::floor<std::chrono::milliseconds>(elapsed);
}

}  // namespace

void RetentionClock::await_other_clocks(Instant now) {
  if (!MUTANT("CLK1")) comparison_ = Comparison{now, std::nullopt};
}

void RetentionClock::compare(Instant now, WallTime wall, std::vector<WallTime> others) {
  comparison_.reset();
  if (others.empty()) return;
  others.push_back(wall);
  std::ranges::sort(others);
  // Either of two middle clocks may be the right one.
  const WallTime earlier = others[(others.size() - 1) / 2];
  comparison_ =
      Comparison{now, Median{earlier, MUTANT("CLK8") ? earlier : others[others.size() / 2]}};
}

RetentionClock::Reading RetentionClock::read(Instant now, WallTime wall) {
  using enum Doubt::Kind;
  if (!comparison_ || now - comparison_->at >= longest_clock_doubt)
    return read_across_steps(now, wall);
  const auto [compared_at, median] = *comparison_;
  const Instant ends_at = compared_at + longest_clock_doubt;
  if (!median) {
    const auto waited = std::chrono::floor<std::chrono::milliseconds>(now - compared_at);
    return {WallTime(), read_across_steps(now, wall).stamp, Doubt{unconfirmed, waited, ends_at}};
  }
  const WallTime earlier = continued_time(median->earlier, now - compared_at);
  const WallTime later = continued_time(median->later, now - compared_at);
  const bool is_ahead = wall - earlier > tolerated_clock_error;
  const bool is_behind = later - wall > tolerated_clock_error;
  // A step away from a time that no other broker ever had is a correction.
  if (!is_ahead && !is_behind && !std::exchange(is_confirmed_, true)) accept(now, wall);
  Reading reading = read_across_steps(now, wall);
  if (is_behind && !MUTANT("CLK3")) {
    reading.stamp = std::max(reading.stamp, later);
    reading.doubt = Doubt{behind, later - wall, ends_at};
  }
  if (is_ahead && !MUTANT("CLK2")) {
    reading.expiry = std::min(reading.expiry, earlier);
    reading.doubt = Doubt{ahead, wall - earlier, ends_at};
  }
  return reading;
}

RetentionClock::Reading RetentionClock::read_across_steps(Instant now, WallTime wall) {
  using enum Doubt::Kind;
  const WallTime expected = continued_time(accepted_, now - accepted_at_);
  const std::chrono::milliseconds step = wall - expected;
  const bool is_ahead = step > tolerated_clock_error && !MUTANT("X7");
  const bool is_behind = step < -tolerated_clock_error && !MUTANT("W1");
  ahead_since_ = is_ahead ? std::optional(ahead_since_.value_or(now)) : std::nullopt;
  behind_since_ = is_behind ? std::optional(behind_since_.value_or(now)) : std::nullopt;
  if (ahead_since_) {
    const Instant counts_at = *ahead_since_ + std::min(step, longest_clock_doubt);
    if (now < counts_at) return {expected, wall, Doubt{forward_step, step, counts_at}};
  } else if (behind_since_) {
    const Instant counts_at = *behind_since_ + longest_clock_doubt;
    if (now < counts_at)
      return {wall, MUTANT("CLK4") ? wall : expected, Doubt{backward_step, -step, counts_at}};
  }
  if (is_ahead || is_behind) is_confirmed_ = false;
  // Small backward steps add up, so that one step may undo them all.
  if (step.count() >= 0 || is_behind || MUTANT("W1")) accept(now, wall);
  return {wall, wall};
}

void RetentionClock::accept(Instant now, WallTime wall) {
  accepted_at_ = now;
  accepted_ = wall;
  ahead_since_ = behind_since_ = std::nullopt;
}

}  // namespace cairn::log
