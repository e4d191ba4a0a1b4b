// SPDX-License-Identifier: Apache-2.0
// A time for fmt's date formats. Given a time point, fmt 9 prints local time, and later versions
// print UTC. Pure.
#pragma once

#include <chrono>
#include <ctime>

#include <fmt/chrono.h>

namespace cairn {

template <class Unit>
std::tm in_utc(std::chrono::sys_time<Unit> time) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(time).time_since_epoch();
  return fmt::gmtime(static_cast<std::time_t>(seconds.count()));
}

}  // namespace cairn
