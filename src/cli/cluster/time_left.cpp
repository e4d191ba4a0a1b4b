// SPDX-License-Identifier: Apache-2.0
#include "time_left.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace cairn::cli {

void TimeLeft::note(Instant now, double left) {
  constexpr Duration memory = std::chrono::seconds(30);
  while (seen_.size() > 1 && seen_[1].at + memory < now) seen_.pop_front();
  seen_.push_back({now, left});
}

std::optional<Duration> TimeLeft::guess() const {
  constexpr Duration least = std::chrono::seconds(2);
  if (seen_.size() < 2 || seen_.back().at - seen_.front().at < least) return std::nullopt;
  const std::chrono::duration<double> passed = seen_.back().at - seen_.front().at;
  const double pace = (seen_.front().left - seen_.back().left) / passed.count();
  if (pace <= 0) return std::nullopt;
  constexpr double longest = 30 * 24 * 3600;
  const std::chrono::duration<double> left(std::min(seen_.back().left / pace, longest));
  return std::chrono::duration_cast<Duration>(left);
}

std::string rough_time(Duration time) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(time).count();
  if (seconds < 100) return fmt::format("{} s", std::max<std::int64_t>(seconds, 1));
  if (seconds < 100 * 60) return fmt::format("{} min", (seconds + 30) / 60);
  return fmt::format("{} h", (seconds + 1800) / 3600);
}

}  // namespace cairn::cli
