// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <cairn/backup/heartbeat.hpp>
#include <cairn/base/crc32c.hpp>
#include <cairn/base/text.hpp>

namespace cairn::backup {
namespace {

constexpr std::string_view heartbeat_prefix = "cairn-backup-", heartbeat_version = "1 ";

}  // namespace

std::string Heartbeat::text() const {
  return fmt::format("{}{} {} {} {:.1000}", heartbeat_version, point_time, exact_time, interval_ms,
                     url);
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
  beat.url = text;
  return beat;
}

std::string heartbeat_group(std::string_view url) {
  return fmt::format("{}{:08x}", heartbeat_prefix, crc32c(as_bytes(url)));
}

bool is_heartbeat_group(std::string_view group) {
  return group.starts_with(heartbeat_prefix) && group.size() == heartbeat_prefix.size() + 8 &&
         text::number<std::uint32_t>(group.substr(heartbeat_prefix.size()), 16);
}

}  // namespace cairn::backup
