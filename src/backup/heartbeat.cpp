// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/backup/heartbeat.hpp>
#include <cairn/base/crc32c.hpp>
#include <cairn/base/text.hpp>

namespace cairn::backup {
namespace {

constexpr std::string_view heartbeat_prefix = "cairn-backup-", heartbeat_version = "1 ";
constexpr std::string_view problem_names[] = {"lost-objects", "unverified", "no-topics",
                                              "lost-records", "omission",   "overwrites"};
constexpr std::string_view loss_time_name = "lost-at";
static_assert(std::size(problem_names) == static_cast<std::size_t>(Problem::overwrites) + 1);

/// A problem that only a later release knows counts as an omission.
void parse_problem(std::string_view line, Heartbeat& beat) {
  const std::string_view name = line.substr(0, line.find(' '));
  if (name == loss_time_name) {
    const std::string_view time = line.substr(std::min(line.size(), name.size() + 1));
    beat.loss_time = std::max<std::int64_t>(text::number<std::int64_t>(time).value_or(0), 0);
    return;
  }
  const auto* const known = std::ranges::find(problem_names, name);
  if (known == std::end(problem_names)) {
    beat.problems.try_emplace(Problem::omission, line);
    return;
  }
  beat.problems[static_cast<Problem>(known - std::begin(problem_names))] =
      line.substr(std::min(line.size(), name.size() + 1));
}

std::string in_one_line(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  return text;
}

}  // namespace

std::string Heartbeat::text() const {
  std::string lines = fmt::format("{}{} {} {} {:.1000}", heartbeat_version, point_time, exact_time,
                                  interval_ms, in_one_line(url));
  for (const auto& [problem, detail] : problems) {
    lines += fmt::format("\n{} {:.400}", problem_names[static_cast<std::size_t>(problem)],
                         in_one_line(detail));
  }
  if (loss_time != 0 && problems.contains(Problem::lost_objects))
    lines += fmt::format("\n{} {}", loss_time_name, loss_time);
  return lines;
}

std::optional<Heartbeat> Heartbeat::parse(std::string_view text) {
  constexpr std::int64_t year_2200 = 7'258'118'400'000;
  if (!text.starts_with(heartbeat_version)) return std::nullopt;
  text.remove_prefix(heartbeat_version.size());
  Heartbeat beat;
  for (std::int64_t* field : {&beat.point_time, &beat.exact_time, &beat.interval_ms}) {
    *field = text::take_number<std::int64_t>(text).value_or(-1);
    if (*field < 0 || *field > year_2200 || !text.starts_with(' ')) return std::nullopt;
    text.remove_prefix(1);
  }
  beat.url = text.substr(0, text.find('\n'));
  for (const std::string_view line : text::split(text.substr(beat.url.size()), '\n')) {
    if (!line.empty()) parse_problem(line, beat);
  }
  return beat;
}

bool Heartbeat::supersedes(const Heartbeat& other) const {
  return std::pair(point_time, problems.size()) >
         std::pair(other.point_time, other.problems.size());
}

std::string heartbeat_group(std::string_view url) {
  return fmt::format("{}{:08x}", heartbeat_prefix, crc32c(as_bytes(url)));
}

bool is_heartbeat_group(std::string_view group) {
  return group.starts_with(heartbeat_prefix) && group.size() == heartbeat_prefix.size() + 8 &&
         text::number<std::uint32_t>(group.substr(heartbeat_prefix.size()), 16);
}

}  // namespace cairn::backup
