// SPDX-License-Identifier: Apache-2.0
// Handlers of the group coordinator's APIs, one file an API in this folder. They check what only
// the metadata can tell (topics, ids), translate versions, and leave the rest to GroupCoordinator.
#pragma once

#include "apis.hpp"

namespace cairn::broker {

/// A bit for each ACL operation on a group: READ 3, DELETE 6, DESCRIBE 8, DESCRIBE_CONFIGS 10,
/// ALTER_CONFIGS 11. Without an authorizer everyone may do all of them.
inline constexpr std::int32_t all_group_operations = 1 << 3 | 1 << 6 | 1 << 8 | 1 << 10 | 1 << 11;

}  // namespace cairn::broker
