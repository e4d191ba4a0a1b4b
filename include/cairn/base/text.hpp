// SPDX-License-Identifier: Apache-2.0
// Small text functions: trimming, splitting, ASCII case, and numbers and durations as Java reads
// and prints them. They never throw, accept any bytes and ignore the locale. Pure.
#pragma once

#include <charconv>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace cairn::text {

std::string_view trim(std::string_view text);
std::string lower(std::string_view text);
std::string upper(std::string_view text);

/// Parts between separators, not trimmed; empty text has one empty part.
std::vector<std::string_view> split(std::string_view text, char separator);

/// Replaces each %XX of a URL with its byte. A % without two hexadecimal digits stays as it is.
std::string percent_decoded(std::string_view text);

/// Removes the number at the start of `text`. Without one, `text` stays as it is.
template <class Number>
std::optional<Number> take_number(std::string_view& text, int base = 10) {
  Number value{};
  std::from_chars_result read{};
  if constexpr (std::floating_point<Number>) {
    read = std::from_chars(text.data(), text.data() + text.size(), value);
  } else {
    read = std::from_chars(text.data(), text.data() + text.size(), value, base);
  }
  if (read.ec != std::errc()) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(read.ptr - text.data()));
  return value;
}

/// The number at the start of `text`, whatever follows it.
template <class Number>
std::optional<Number> leading_number(std::string_view text) {
  return take_number<Number>(text);
}

/// The whole text as a number in the range of the type, without a plus sign or blanks.
template <class Number>
std::optional<Number> number(std::string_view text, int base = 10) {
  const std::optional<Number> value = take_number<Number>(text, base);
  return text.empty() ? value : std::nullopt;
}

/// Decimal digits with an optional sign, as Java's parseLong.
std::optional<std::int64_t> parse_integer(std::string_view text);
std::optional<double> parse_double(std::string_view text);
/// true or false in any case.
std::optional<bool> parse_boolean(std::string_view text);
/// As ISO 8601 and Java write it: P1DT2H30M, PT0.5S, -PT1H. At most 10^12 seconds.
std::optional<std::chrono::milliseconds> parse_duration(std::string_view text);

/// As Java prints a double: 0.5, 2.0, 1.7976931348623157E308.
std::string java_double(double value);

}  // namespace cairn::text
