// SPDX-License-Identifier: Apache-2.0
// How a writer tells the cluster of its newest point and its problems: as the metadata of offsets
// that a group of its own commits (EXTENSIONS.md). The diagnosis and the metrics read it. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace cairn::backup {

enum class Problem : std::uint8_t {
  lost_objects,  // the store has lost objects that points need
  unverified,    // the store could not be checked
  no_topics,     // the selection matches no topic
  lost_records,  // the source lost records recently
  omission,
  overwrites,  // the store ignores If-None-Match
};

/// Times are in ms since 1970, and 0 if there is no such point. While the cluster does not change,
/// they are those at which the newest point was last confirmed.
struct Heartbeat {
  std::int64_t point_time = 0, exact_time = 0;
  std::int64_t interval_ms = 0;  // 0: the writer ran once
  std::string url = {};
  std::map<Problem, std::string> problems = {};  // with details, which may be empty
  std::int64_t loss_time = 0;                    // of Problem::lost_objects

  /// Release 0.4.0 takes the problems for a part of the URL.
  std::string text() const;
  static std::optional<Heartbeat> parse(std::string_view text);
  /// Which of two heartbeats of one group counts.
  bool supersedes(const Heartbeat& other) const;
  bool operator==(const Heartbeat&) const = default;
};

/// Each backup has its own.
std::string heartbeat_group(std::string_view url);
bool is_heartbeat_group(std::string_view group);

}  // namespace cairn::backup
