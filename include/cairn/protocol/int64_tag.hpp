// SPDX-License-Identifier: Apache-2.0
// Tagged fields of Cairn's extensions that hold one INT64 (EXTENSIONS.md). A reader ignores a
// field of another size, unless it asks has_tag(). Pure.
#pragma once

#include <algorithm>
#include <optional>

#include <cairn/protocol/unknown_tags.hpp>

namespace cairn::protocol {

inline bool has_tag(const UnknownTags& tags, std::uint32_t tag) {
  return std::ranges::count(tags, tag, &UnknownTag::tag) > 0;
}

/// REQUIRES: the tag is above those already there.
inline void set_int64_tag(UnknownTags& tags, std::uint32_t tag, std::int64_t value) {
  Bytes data(sizeof value);
  store_big_endian(data.data(), value);
  tags.push_back({tag, std::move(data)});
}

/// Null if the tag is missing or has another size.
inline std::optional<std::int64_t> int64_tag_of(const UnknownTags& tags, std::uint32_t tag) {
  const auto found = std::ranges::find(tags, tag, &UnknownTag::tag);
  if (found == tags.end() || found->data.size() != sizeof(std::int64_t)) return std::nullopt;
  return load_big_endian<std::int64_t>(found->data.data());
}

}  // namespace cairn::protocol
