// SPDX-License-Identifier: Apache-2.0
#include <chrono>

#include <cairn/base/text.hpp>
#include <cairn/base/time_reader.hpp>

namespace cairn {
namespace {

std::string_view leading_digits(std::string_view text) {
  return text.substr(0, text.find_first_not_of("0123456789"));
}

}  // namespace

bool TimeReader::skip(std::string_view any_of) {
  const bool found = !rest_.empty() && any_of.contains(rest_.front());
  if (found) rest_.remove_prefix(1);
  return found;
}

std::int64_t TimeReader::days() {
  const int year = number(4, 9'999);
  require("-");
  const auto month = static_cast<unsigned>(number(2, 12));
  require("-");
  const auto day = static_cast<unsigned>(number(2, 31));
  const std::chrono::year_month_day date{std::chrono::year(year), std::chrono::month(month),
                                         std::chrono::day(day)};
  is_good_ &= date.ok();
  return is_good_ ? std::chrono::sys_days(date).time_since_epoch().count() : 0;
}

std::int64_t TimeReader::seconds() {
  const std::int64_t minutes = hours_and_minutes();
  require(":");
  return minutes * 60 + number(2, 59);
}

std::int64_t TimeReader::fraction(int scale) {
  if (!skip(".")) return 0;
  const std::string_view digits = leading_digits(rest_);
  rest_.remove_prefix(digits.size());
  const auto kept = static_cast<std::size_t>(scale);
  is_good_ &= !digits.empty() && digits.find_first_not_of('0', kept) == std::string_view::npos;
  std::int64_t value = 0;
  for (std::size_t at = 0; at < kept; ++at)
    value = value * 10 + (at < digits.size() ? digits[at] - '0' : 0);
  return value;
}

std::int64_t TimeReader::zone_seconds() {
  if (skip("Zz")) return 0;
  const bool is_behind = skip("-");
  if (!is_behind) require("+");
  return hours_and_minutes() * (is_behind ? -60 : 60);
}

std::int64_t TimeReader::hours_and_minutes() {
  const std::int64_t hours = number(2, 23);
  require(":");
  return hours * 60 + number(2, 59);
}

int TimeReader::number(std::size_t digits, int highest) {
  const std::string_view text = leading_digits(rest_.substr(0, digits));
  rest_.remove_prefix(text.size());
  const int value = text::number<int>(text).value_or(0);
  is_good_ &= text.size() == digits && value <= highest;
  return is_good_ ? value : 0;
}

}  // namespace cairn
