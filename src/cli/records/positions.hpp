// SPDX-License-Identifier: Apache-2.0
// Positions in a partition and times, as people type them. Pure. Each error is a literal that says
// what was expected.
#pragma once

#include <optional>
#include <string_view>

#include <cairn/base/ids.hpp>
#include <cairn/base/result.hpp>
#include <cairn/base/time.hpp>
#include <cairn/survey/start_point.hpp>

namespace cairn::cli {

using survey::StartPoint;

/// For the help of an option that takes a position.
inline constexpr std::string_view position_forms =
    "beginning, end, an offset, -N (N offsets before the end, which may be fewer records after "
    "transactions or compaction), or a time such as -1h or '@2026-01-31 12:00' (UTC unless it has "
    "a zone)";

/// "1h30m" or "10 minutes", in ms.
std::optional<std::int64_t> parse_span(std::string_view text);
/// "now", "-1h30m", "10 minutes ago", ms since 1970, or a date with an optional time and zone. The
/// result is in ms since 1970, and never negative.
Result<std::int64_t> parse_time(std::string_view text, WallTime now);
/// "beginning", "end", an offset, "-N" (N before the end) or a time. A time needs a leading '@'
/// only if it is a number. Whether a text is valid does not depend on `now`.
Result<StartPoint> parse_start_point(std::string_view text, WallTime now = {});
/// For CLI11: empty if the text is a position.
std::string check_position(const std::string& text);
/// Fails for an offset that no partition has reached, and that looks like a date or a Unix time.
/// It would otherwise stand for the end.
Result<> check_is_no_time(const StartPoint& position, Offset highest_end, std::string_view option);
/// 20260131, also with hours, minutes and seconds.
bool resembles_date(std::int64_t number);
/// "9:30" or "14:05".
bool resembles_time_of_day(std::string_view text);

struct PositionRange {
  StartPoint from = {};
  std::optional<StartPoint> until = {};
};
/// A position, or "FROM:UNTIL". Either side may be empty.
Result<PositionRange> parse_position_range(std::string_view text, WallTime now);

}  // namespace cairn::cli
