// SPDX-License-Identifier: Apache-2.0
// Operations on the persistent maps in which consumer, share and streams groups keep their members.
// Pure functions.
#pragma once

#include <optional>
#include <string>

#include <cairn/base/persistent_map.hpp>
#include <cairn/base/result.hpp>

namespace cairn::group {

template <class Value>
void set_or_erase(PersistentMap<std::string, Value>& map, std::string key,
                  std::optional<Value> value) {
  value ? map.set(std::move(key), *std::move(value)) : map.erase(key);
}

template <class Map>
bool same_entries(const Map& a, const Map& b) {
  if (a.size() != b.size()) return false;
  for (const auto& [key, value] : a) {
    const auto* other = b.find(key);
    if (other == nullptr || *other != value) return false;
  }
  return true;
}

inline std::unexpected<Error> unknown_member() {
  return fail(ErrorCode::unknown_member_id, "The group has no member with this ID.");
}

/// `static_members` has the member ID for each group.instance.id.
inline Result<> validate_instance(const PersistentMap<std::string, std::string>& static_members,
                                  std::string_view member,
                                  const std::optional<std::string>& instance_id) {
  if (!instance_id) return {};
  const std::string* current = static_members.find(*instance_id);
  if (current == nullptr) {
    return fail(ErrorCode::unknown_member_id, "No member has this group.instance.id.");
  }
  if (*current == member) return {};
  return fail(ErrorCode::fenced_instance_id, "Another member now uses this group.instance.id.");
}

}  // namespace cairn::group
