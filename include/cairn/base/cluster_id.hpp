// SPDX-License-Identifier: Apache-2.0
// Compares a cluster ID that a person has typed with a stored one, which another program may
// have spelled differently. Pure; it accepts any text.
#pragma once

#include <string_view>

#include <cairn/base/uuid.hpp>

namespace cairn {

/// The last of 22 characters has four unused bits. Kafka up to 3.6 decodes a typed ID and stores
/// it with those bits cleared, so two spellings of the same 16 bytes are one ID.
inline bool is_same_cluster_id(std::string_view one, std::string_view other) {
  const std::optional<Uuid> decoded = Uuid::parse(one);
  return one == other || (decoded && decoded == Uuid::parse(other));
}

}  // namespace cairn
