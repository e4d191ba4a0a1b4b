// SPDX-License-Identifier: Apache-2.0
// The tagged field of ApiVersions with which a broker reads another's wall clock (EXTENSIONS.md).
// It is empty in the request. Pure.
#pragma once

#include <optional>

#include <cairn/base/time.hpp>
#include <cairn/protocol/int64_tag.hpp>

namespace cairn::protocol {

inline constexpr std::uint32_t clock_tag = 10000;

inline void request_clock(UnknownTags& tags) { tags.push_back({clock_tag, {}}); }
inline bool requests_clock(const UnknownTags& tags) { return has_tag(tags, clock_tag); }

inline void set_clock(UnknownTags& tags, WallTime time) {
  set_int64_tag(tags, clock_tag, to_timestamp(time));
}

/// Null if the tag is missing or invalid.
inline std::optional<WallTime> clock_of(const UnknownTags& tags) {
  constexpr std::int64_t latest_ms = std::int64_t{1} << 48;  // differences must not overflow
  const std::optional<std::int64_t> ms = int64_tag_of(tags, clock_tag);
  if (!ms || *ms < 0 || *ms >= latest_ms) return std::nullopt;
  return from_timestamp(*ms);
}

}  // namespace cairn::protocol
