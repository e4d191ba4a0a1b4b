// SPDX-License-Identifier: Apache-2.0
// The tagged field of ApiVersions with which a broker reads another's wall clock (EXTENSIONS.md).
// It is empty in the request. Pure.
#pragma once

#include <algorithm>
#include <optional>

#include <cairn/base/time.hpp>
#include <cairn/protocol/unknown_tags.hpp>

namespace cairn::protocol {

inline constexpr std::uint32_t clock_tag = 10000;

inline void request_clock(UnknownTags& tags) { tags.push_back({clock_tag, {}}); }
inline bool requests_clock(const UnknownTags& tags) {
  return std::ranges::count(tags, clock_tag, &UnknownTag::tag) > 0;
}

inline void set_clock(UnknownTags& tags, WallTime time) {
  Bytes data(sizeof(std::int64_t));
  store_big_endian(data.data(), to_timestamp(time));
  tags.push_back({clock_tag, std::move(data)});
}

/// Null if the tag is missing or invalid.
inline std::optional<WallTime> clock_of(const UnknownTags& tags) {
  constexpr std::int64_t latest_ms = std::int64_t{1} << 48;  // differences must not overflow
  const auto found = std::ranges::find(tags, clock_tag, &UnknownTag::tag);
  if (found == tags.end() || found->data.size() != sizeof(std::int64_t)) return std::nullopt;
  const auto ms = load_big_endian<std::int64_t>(found->data.data());
  return ms >= 0 && ms < latest_ms ? std::optional(from_timestamp(ms)) : std::nullopt;
}

}  // namespace cairn::protocol
