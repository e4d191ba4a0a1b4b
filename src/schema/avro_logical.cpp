// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include <cairn/base/required.hpp>
#include <cairn/base/text.hpp>
#include <cairn/base/time_reader.hpp>

#include "avro.hpp"

namespace cairn::schema {
namespace {

using Wide = __int128;

constexpr std::int64_t seconds_per_day = 86'400;

void negate(Bytes& number) {
  unsigned carry = 1;
  for (auto byte = number.rbegin(); byte != number.rend(); ++byte) {
    carry += std::to_integer<unsigned>(~*byte);
    *byte = static_cast<std::byte>(carry & 0xff);
    carry >>= 8;
  }
}

bool is_all_digits(std::string_view text) {
  return text.find_first_not_of("0123456789") == std::string_view::npos;
}

/// The digits of the number times 10 to the `scale`; nothing if that is not a whole number.
std::optional<std::string> unscaled_digits(std::string_view text, int scale) {
  const std::size_t e = std::min(text.find_first_of("eE"), text.size());
  const auto exponent = e == text.size() ? 0 : text::parse_integer(text.substr(e + 1));
  const std::size_t point = std::min(text.substr(0, e).find('.'), e);
  const std::string_view fraction = point < e ? text.substr(point + 1, e - point - 1) : "";
  std::string digits = fmt::format("{}{}", text.substr(0, point), fraction);
  if (!exponent || *exponent > most_decimal_digits || *exponent < -most_decimal_digits ||
      digits.empty() || !is_all_digits(digits))
    return std::nullopt;
  std::int64_t zeros = scale + *exponent - std::ssize(fraction);
  for (; zeros < 0 && digits.ends_with('0'); ++zeros) digits.pop_back();
  if (zeros < 0 && !digits.empty()) return std::nullopt;
  digits.append(static_cast<std::size_t>(std::max<std::int64_t>(zeros, 0)), '0');
  return digits.erase(0, digits.find_first_not_of('0'));
}

std::int64_t power_of_ten(int exponent) {
  std::int64_t power = 1;
  for (int i = 0; i < exponent; ++i) power *= 10;
  return power;
}

std::optional<std::string> date_text(std::int64_t days) {
  constexpr std::int64_t first_day = -719'162, last_day = 2'932'896;  // of the years 1 and 9999
  if (days < first_day || days > last_day) return std::nullopt;
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(days))};
  return fmt::format("{:04}-{:02}-{:02}", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()));
}

/// In units of 10 to the minus `scale` seconds.
std::int64_t time_of_day(TimeReader& reader, int scale) {
  const std::int64_t whole = reader.seconds() * power_of_ten(scale);
  return whole + reader.fraction(scale);
}

}  // namespace

std::optional<std::string> decimal_text(BytesView unscaled, int scale) {
  if (unscaled.size() > most_decimal_digits / 2) return std::nullopt;
  Bytes number = to_bytes(unscaled);
  const bool is_negative = !number.empty() && number.front() >= std::byte{0x80};
  if (is_negative) negate(number);
  std::string digits;
  while (std::ranges::any_of(number, [](std::byte one) { return one != std::byte{0}; })) {
    unsigned remainder = 0;
    for (std::byte& byte : number) {
      remainder = remainder << 8 | std::to_integer<unsigned>(byte);
      byte = static_cast<std::byte>(remainder / 10);
      remainder %= 10;
    }
    digits += static_cast<char>('0' + remainder);
  }
  const auto fraction = static_cast<std::size_t>(scale);
  digits.resize(std::max(digits.size(), fraction + 1), '0');
  if (fraction > 0) digits.insert(fraction, 1, '.');
  if (is_negative) digits += '-';
  return std::string(digits.rbegin(), digits.rend());
}

Result<Bytes> parse_decimal(std::string_view text, const AvroType& type) {
  const int precision = std::min(type.precision, most_decimal_digits);
  const bool is_negative = text.starts_with('-');
  const auto digits = unscaled_digits(text.substr(is_negative ? 1 : 0), type.scale);
  if (!digits || std::ssize(*digits) > precision) {
    return invalid(fmt::format("a decimal with at most {} digits before the point and {} after it",
                               precision - type.scale, type.scale));
  }
  Bytes number(digits->size() / 2 + 2);
  for (const char digit : *digits) {
    auto carry = static_cast<unsigned>(digit - '0');
    for (auto byte = number.rbegin(); byte != number.rend(); ++byte, carry >>= 8) {
      carry += std::to_integer<unsigned>(*byte) * 10;
      *byte = static_cast<std::byte>(carry & 0xff);
    }
  }
  if (is_negative) negate(number);
  const std::byte sign = number.front();
  auto first = number.begin();
  while (first + 1 != number.end() && *first == sign &&
         (first[1] >= std::byte{0x80}) == (sign != std::byte{0}))
    ++first;
  return Bytes(first, number.end());
}

std::optional<std::string> time_text(std::int64_t value, const AvroType& type) {
  if (type.logical == Logical::none) return std::nullopt;
  if (type.logical == Logical::date) return date_text(value);
  const std::int64_t unit = power_of_ten(type.scale), day = seconds_per_day * unit;
  const std::int64_t within = value % day + (value % day < 0 ? day : 0);
  const std::int64_t days = value / day - (value % day < 0 ? 1 : 0), seconds = within / unit;
  const std::string time = fmt::format("{:02}:{:02}:{:02}.{:0{}}", seconds / 3600,
                                       seconds / 60 % 60, seconds % 60, within % unit, type.scale);
  if (type.logical == Logical::time) return days == 0 ? std::optional(time) : std::nullopt;
  const auto date = date_text(days);
  if (!date) return std::nullopt;
  return fmt::format("{}T{}{}", *date, time, type.logical == Logical::timestamp ? "Z" : "");
}

Result<std::int64_t> parse_time(std::string_view text, const AvroType& type) {
  TimeReader reader(text);
  const Wide unit = power_of_ten(type.scale);
  Wide value = type.logical == Logical::time ? time_of_day(reader, type.scale) : reader.days();
  if (type.logical == Logical::timestamp || type.logical == Logical::local_timestamp) {
    reader.require("Tt ");
    value = value * seconds_per_day * unit + time_of_day(reader, type.scale);
    if (type.logical == Logical::timestamp) value -= reader.zone_seconds() * unit;
  }
  if (reader.is_complete() && value >= INT64_MIN && value <= INT64_MAX)
    return static_cast<std::int64_t>(value);
  return invalid(fmt::format("a number, or text of the form {}", required(time_text(0, type))));
}

std::optional<Bytes> parse_uuid(std::string_view text) {
  constexpr std::size_t text_size = 36;
  if (text.size() != text_size) return std::nullopt;
  Bytes bytes;
  for (std::size_t at = 0; at < text_size; at += 2) {
    if (at == 8 || at == 13 || at == 18 || at == 23) {
      if (text[at++] != '-') return std::nullopt;
    }
    const auto byte = text::number<std::uint8_t>(text.substr(at, 2), 16);
    if (!byte) return std::nullopt;
    bytes.push_back(static_cast<std::byte>(*byte));
  }
  return bytes;
}

}  // namespace cairn::schema
