// SPDX-License-Identifier: Apache-2.0
// How a writer tells the cluster of its newest point: as the metadata of an offset that a group of
// its own commits (EXTENSIONS.md). The diagnosis and the metrics read it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cairn::backup {

/// Times are in ms since 1970, and 0 if there is no such point. While the cluster does not change,
/// they are those at which the newest point was last confirmed.
struct Heartbeat {
  std::int64_t point_time = 0, exact_time = 0;
  std::int64_t interval_ms = 0;  // 0: the writer ran once
  std::string url = {};

  std::string text() const;
  static std::optional<Heartbeat> parse(std::string_view text);
  bool operator==(const Heartbeat&) const = default;
};

/// Each backup has its own.
std::string heartbeat_group(std::string_view url);
bool is_heartbeat_group(std::string_view group);

}  // namespace cairn::backup
