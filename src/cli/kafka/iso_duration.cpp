// SPDX-License-Identifier: Apache-2.0
#include "iso_duration.hpp"

#include <charconv>
#include <cmath>

namespace cairn::cli::kafka {

namespace {

/// The length in seconds of a unit letter in the date or time part; 0 if it is invalid there.
double seconds_in(char unit, bool of_time) {
  if (!of_time) return unit == 'D' ? 86400 : 0;
  return unit == 'H' ? 3600 : unit == 'M' ? 60 : unit == 'S' ? 1 : 0;
}

}  // namespace

std::optional<std::chrono::milliseconds> read_iso_duration(std::string_view text) {
  const bool negative = text.starts_with('-');
  if (negative) text.remove_prefix(1);
  if (!text.starts_with('P') && !text.starts_with('p')) return std::nullopt;
  text.remove_prefix(1);
  double seconds = 0;
  bool of_time = false;
  bool any = false;
  while (!text.empty()) {
    if (!of_time && (text.front() | 32) == 't') {
      of_time = true;
      text.remove_prefix(1);
      any = false;  // something must follow
      continue;
    }
    double number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || end == text.data() + text.size()) return std::nullopt;
    const double unit = seconds_in(static_cast<char>(*end & ~32), of_time);
    if (unit == 0) return std::nullopt;
    seconds += number * unit;
    any = true;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()) + 1);
  }
  constexpr double longest = 1e12;  // seconds; fits in 64 bits as milliseconds
  if (!any || !(std::abs(seconds) < longest)) return std::nullopt;
  const auto ms = static_cast<std::int64_t>(std::llround(seconds * 1000));
  return std::chrono::milliseconds(negative ? -ms : ms);
}

}  // namespace cairn::cli::kafka
