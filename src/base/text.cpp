// SPDX-License-Identifier: Apache-2.0
#include <cmath>

#include <fmt/format.h>

#include <cairn/base/text.hpp>

namespace cairn::text {
namespace {

std::string_view without_plus(std::string_view text) {
  return text.starts_with('+') && !text.starts_with("+-") ? text.substr(1) : text;
}

/// Zero if the letter is not a unit in that part of a duration.
double seconds_in(char unit, bool of_time) {
  if (!of_time) return unit == 'D' ? 86'400 : 0;
  return unit == 'H' ? 3'600 : unit == 'M' ? 60 : unit == 'S' ? 1 : 0;
}

}  // namespace

std::string_view trim(std::string_view text) {
  constexpr std::string_view blanks = " \t\r\n\f\v";
  const auto first = text.find_first_not_of(blanks);
  if (first == text.npos) return {};
  return text.substr(first, text.find_last_not_of(blanks) - first + 1);
}

std::string lower(std::string_view text) {
  std::string out(text);
  for (char& c : out) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return out;
}

std::string upper(std::string_view text) {
  std::string out(text);
  for (char& c : out) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return out;
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (;;) {
    const auto end = text.find(separator);
    parts.push_back(text.substr(0, end));
    if (end == text.npos) return parts;
    text.remove_prefix(end + 1);
  }
}

std::string percent_decoded(std::string_view text) {
  std::string decoded;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const bool may_escape = text[at] == '%' && at + 2 < text.size();
    const auto byte = may_escape ? number<std::uint8_t>(text.substr(at + 1, 2), 16) : std::nullopt;
    decoded += byte ? static_cast<char>(*byte) : text[at];
    if (byte) at += 2;
  }
  return decoded;
}

std::optional<std::int64_t> parse_integer(std::string_view text) {
  return number<std::int64_t>(without_plus(text));
}

std::optional<double> parse_double(std::string_view text) {
  const auto value = number<double>(without_plus(text));
  return value && std::isfinite(*value) ? value : std::nullopt;
}

std::optional<bool> parse_boolean(std::string_view text) {
  const auto word = lower(text);
  if (word == "true") return true;
  if (word == "false") return false;
  return std::nullopt;
}

std::optional<std::chrono::milliseconds> parse_duration(std::string_view text) {
  const std::string letters = upper(without_plus(text));
  std::string_view rest = letters;
  const bool negative = rest.starts_with('-');
  if (negative) rest.remove_prefix(1);
  if (!rest.starts_with('P') || rest.ends_with('P') || rest.ends_with('T')) return std::nullopt;
  double seconds = 0;
  bool of_time = false;
  for (rest.remove_prefix(1); !rest.empty(); rest.remove_prefix(1)) {
    if (!of_time && rest.starts_with('T')) {
      of_time = true;
      continue;
    }
    rest = without_plus(rest);
    const auto amount = take_number<double>(rest);
    if (!amount || rest.empty() || seconds_in(rest.front(), of_time) == 0) return std::nullopt;
    seconds += *amount * seconds_in(rest.front(), of_time);
  }
  if (!(std::abs(seconds) < 1e12)) return std::nullopt;
  return std::chrono::milliseconds(std::llround((negative ? -seconds : seconds) * 1'000));
}

std::string java_double(double value) {
  const double size = std::fabs(value);
  if (value == 0 || (size >= 1e-3 && size < 1e7)) {
    std::string text = fmt::format("{}", value);
    return text.find('.') == text.npos ? text + ".0" : text;
  }
  char buffer[40];
  const auto end =
      std::to_chars(buffer, buffer + sizeof buffer, value, std::chars_format::scientific).ptr;
  std::string_view text(buffer, end);
  const auto e = text.find('e');
  auto mantissa = std::string(text.substr(0, e));
  if (mantissa.find('.') == mantissa.npos) mantissa += ".0";
  return fmt::format("{}E{}", mantissa, parse_integer(text.substr(e + 1)).value_or(0));
}

}  // namespace cairn::text
