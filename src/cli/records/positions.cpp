// SPDX-License-Identifier: Apache-2.0
#include "positions.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <re2/re2.h>

#include <cairn/base/text.hpp>
#include <cairn/base/time_reader.hpp>

namespace cairn::cli {
namespace {

constexpr std::int64_t in_1973 = 100'000'000'000, in_5138 = 100'000'000'000'000;

struct TimeUnit {
  std::array<std::string_view, 5> words;
  std::int64_t ms;
};

constexpr std::array<TimeUnit, 6> time_units{{{{"ms"}, 1},
                                              {{"s", "sec", "secs", "second", "seconds"}, 1'000},
                                              {{"m", "min", "mins", "minute", "minutes"}, 60'000},
                                              {{"h", "hour", "hours"}, 3'600'000},
                                              {{"d", "day", "days"}, 86'400'000},
                                              {{"w", "week", "weeks"}, 604'800'000}}};

/// "1h30m" or "10 minutes", in ms. Upper case is not accepted, because "1M" may mean a month.
std::optional<std::int64_t> read_span(std::string_view text) {
  double sum = 0;
  do {
    const std::size_t letters = std::min(text.find_first_not_of("0123456789."), text.size());
    const auto amount = text::number<double>(text.substr(0, letters));
    text = text::trim(text.substr(letters));
    const std::string_view word = text.substr(0, text.find_first_of("0123456789. "));
    const auto* const unit = std::ranges::find_if(time_units, [word](const TimeUnit& one) {
      return std::ranges::count(one.words, word) > 0;
    });
    if (!amount || word.empty() || unit == time_units.end()) return std::nullopt;
    sum += *amount * static_cast<double>(unit->ms);
    text = text::trim(text.substr(word.size()));
  } while (!text.empty());
  if (sum >= static_cast<double>(in_5138)) return std::nullopt;
  return static_cast<std::int64_t>(sum);
}

std::optional<std::int64_t> read_date(const std::string& text) {
  static const re2::RE2 form(
      R"((\d{4}-\d\d-\d\d)(?:[Tt ](\d\d:\d\d)(?::(\d\d)(?:[.,](\d{1,3})\d*)?)?)"
      R"((?: ?([+-]\d\d)(?::?(\d\d))?)?)?(?: ?(?:[Zz]|UTC|utc|GMT))?)");
  std::string date, clock, second, fraction, zone_hours, zone_minutes;
  if (!re2::RE2::FullMatch(text, form, &date, &clock, &second, &fraction, &zone_hours,
                           &zone_minutes))
    return std::nullopt;
  const std::string whole =
      fmt::format("{}T{}:{:0>2}.{:0<3}{}:{:0>2}", date, clock.empty() ? "00:00" : clock, second,
                  fraction, zone_hours.empty() ? "+00" : zone_hours, zone_minutes);
  TimeReader reader(whole);
  std::int64_t ms = reader.days() * 86'400'000;
  reader.require("T");
  ms += reader.seconds() * 1000;
  ms += reader.fraction(3);
  ms -= reader.zone_seconds() * 1000;
  return reader.is_complete() ? std::optional(ms) : std::nullopt;
}

std::optional<std::int64_t> read_relative(std::string_view text, WallTime now) {
  constexpr std::string_view ago = " ago";
  std::optional<std::int64_t> span;
  if (text == "now") span = 0;
  if (text.starts_with('-')) span = read_span(text.substr(1));
  if (text.ends_with(ago)) span = read_span(text.substr(0, text.size() - ago.size()));
  return span ? std::optional(to_timestamp(now) - *span) : std::nullopt;
}

/// After a time, a number is a time too. Otherwise "12:00:99" would end at offset 99.
Result<StartPoint> parse_end_of_range(std::string_view text, const StartPoint& from, WallTime now) {
  const bool needs_mark =
      from.kind == StartPoint::Kind::time && text::number<std::int64_t>(text).has_value();
  return parse_start_point((needs_mark ? "@" : "") + std::string(text), now);
}

/// From 2004 to 2103, in seconds or finer. Numbers that stand for "the end" are not among them.
bool resembles_time(std::int64_t number) {
  if (number == INT32_MAX) return false;
  if (resembles_date(number)) return true;
  if (number >= 1'000'000'000'000 && number < 10'000'000'000'000) return true;
  while (number >= 1'000'000'000'000) number /= 1000;
  return number >= 1'100'000'000 && number < 4'200'000'000;
}

}  // namespace

std::optional<std::int64_t> parse_span(std::string_view text) { return read_span(text); }

Result<std::int64_t> parse_time(std::string_view text, WallTime now) {
  text = text::trim(text);
  // A year alone, and seconds or microseconds since 1970, would be read as another time than meant.
  if (const auto ms = text::number<std::int64_t>(text)) {
    if (*ms >= in_1973 && *ms < in_5138 && !resembles_date(*ms)) return *ms;
    return fail(ErrorCode::invalid_config,
                "a number must be in ms since 1970, such as @1769860800000; append 000 to seconds, "
                "and write a date as @2026-01-31");
  }
  auto ms = read_relative(text, now);
  if (!ms) ms = read_date(std::string(text));
  // Negative timestamps have other meanings in requests.
  if (ms) return std::max<std::int64_t>(*ms, 0);
  return fail(ErrorCode::invalid_config,
              "expected a time such as -1h, '10 minutes ago', @2026-01-31, '@2026-01-31 12:00' "
              "(UTC) or @2026-01-31T12:00:00+01:00");
}

Result<StartPoint> parse_start_point(std::string_view text, WallTime now) {
  using Kind = StartPoint::Kind;
  if (text == "beginning" || text == "earliest" || text == "start" || text == "oldest")
    return StartPoint{};
  if (text == "end" || text == "latest" || text == "newest") return StartPoint{Kind::end};
  const auto number = text::number<std::int64_t>(text);
  if (number == 0 && text.starts_with('-')) return StartPoint{Kind::end};
  if (number && *number >= 0) return StartPoint{Kind::offset, *number};
  if (number && *number != INT64_MIN) return StartPoint{Kind::before_end, -*number};
  const bool is_marked = text.starts_with('@');
  const auto time = parse_time(text.substr(is_marked ? 1 : 0), now);
  if (time) return StartPoint{Kind::time, *time};
  if (is_marked) return std::unexpected(time.error());
  return fail(ErrorCode::invalid_config,
              "expected beginning, end, an offset, -N, or a time such as -1h or "
              "'@2026-01-31 12:00'");
}

std::string check_position(const std::string& text) {
  const auto position = parse_start_point(text);
  return position ? "" : position.error().why;
}

Result<> check_is_no_time(const StartPoint& position, Offset highest_end, std::string_view option) {
  const std::int64_t number = position.number;
  if (position.kind != StartPoint::Kind::offset || Offset(number) <= highest_end ||
      !resembles_time(number))
    return {};
  const bool is_in_ms = number >= 1'000'000'000'000 && number < 10'000'000'000'000;
  const std::string example =
      is_in_ms ? fmt::to_string(number) : "1769860800000 (ms) or @2026-01-31";
  return fail(ErrorCode::offset_out_of_range, "the offset lies beyond the end",
              fmt::format("{} looks like a time, and the highest offset is {}; a time needs an @: "
                          "{} @{}",
                          number, highest_end, option, example));
}

bool resembles_date(std::int64_t number) {
  static const re2::RE2 date(R"((19|20)\d\d(0[1-9]|1[0-2])[0-3]\d(\d{4}|\d{6})?)");
  return re2::RE2::FullMatch(fmt::to_string(number), date);
}

bool resembles_time_of_day(std::string_view text) {
  static const re2::RE2 form(R"(([01]?\d|2[0-3]):[0-5]\d)");
  return re2::RE2::FullMatch(std::string(text), form);
}

Result<PositionRange> parse_position_range(std::string_view text, WallTime now) {
  const auto is_padded = [](std::string_view part) { return part.size() == 2 && part[0] == '0'; };
  if (resembles_time_of_day(text) && std::ranges::any_of(text::split(text, ':'), is_padded)) {
    return fail(ErrorCode::invalid_config,
                "a time of day needs a date, as in '@2026-01-31 09:30'; write a range of offsets "
                "without leading zeros");
  }
  const auto alone = parse_start_point(text, now);
  if (alone) return PositionRange{*alone};
  // A time has colons of its own, so the longest start is tried first.
  for (std::size_t colon = text.size(); colon-- > 0;) {
    if (text[colon] != ':') continue;
    const auto from = parse_start_point(colon == 0 ? "beginning" : text.substr(0, colon), now);
    if (!from) continue;
    if (colon + 1 == text.size()) return PositionRange{*from};
    const auto until = parse_end_of_range(text.substr(colon + 1), *from, now);
    if (until) return PositionRange{*from, *until};
  }
  return std::unexpected(alone.error());
}

}  // namespace cairn::cli
