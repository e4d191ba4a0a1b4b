// SPDX-License-Identifier: Apache-2.0
// The names of metadata.version's levels, and which levels of other features came with each. Pure
// tables. Owner: none.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace cairn::cli::kafka {

/// Returns a name such as "4.4-IV2", or "UNKNOWN 99" for an unknown level.
std::string metadata_version_name(std::int16_t level);
/// Accepts "4.4-IV2", or "4.4" for the last level of that release.
std::optional<std::int16_t> metadata_version_named(std::string_view name);
/// The default feature levels for this metadata.version. Features at level 0 are omitted.
std::map<std::string, std::int16_t> features_with(std::int16_t metadata_version);

}  // namespace cairn::cli::kafka
