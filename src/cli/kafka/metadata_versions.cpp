// SPDX-License-Identifier: Apache-2.0
#include "metadata_versions.hpp"

#include <iterator>

#include <fmt/format.h>

namespace cairn::cli::kafka {

namespace {

constexpr std::int16_t first_level = 7;
constexpr std::string_view level_names[] = {
    "3.3-IV3", "3.4-IV0", "3.5-IV0", "3.5-IV1", "3.5-IV2", "3.6-IV0", "3.6-IV1",
    "3.6-IV2", "3.7-IV0", "3.7-IV1", "3.7-IV2", "3.7-IV3", "3.7-IV4", "3.8-IV0",
    "3.9-IV0", "4.0-IV0", "4.0-IV1", "4.0-IV2", "4.0-IV3", "4.1-IV0", "4.1-IV1",
    "4.2-IV0", "4.2-IV1", "4.3-IV0", "4.4-IV0", "4.4-IV1", "4.4-IV2"};

struct FeatureLevel {
  std::string_view feature;
  std::int16_t level;
  std::int16_t since;  // the metadata.version that introduced the level
};
constexpr FeatureLevel feature_levels[] = {
    {"eligible.leader.replicas.version", 1, 26},
    {"group.version", 1, 22},
    {"kraft.version", 1, 21},
    {"share.version", 1, 28},
    {"share.version", 2, 31},
    {"streams.version", 1, 29},
    {"transaction.version", 2, 24},
};

}  // namespace

std::string metadata_version_name(std::int16_t level) {
  const auto index = static_cast<std::size_t>(level - first_level);
  const bool known = level >= first_level && index < std::size(level_names);
  return known ? std::string(level_names[index]) : fmt::format("UNKNOWN {}", level);
}

std::optional<std::int16_t> metadata_version_named(std::string_view name) {
  std::optional<std::int16_t> found;
  for (std::size_t i = 0; i < std::size(level_names); i++) {
    const std::string_view known = level_names[i];
    const bool same = known == name || known.substr(0, known.find('-')) == name;
    if (same) found = static_cast<std::int16_t>(first_level + static_cast<int>(i));
  }
  return found;
}

std::map<std::string, std::int16_t> features_with(std::int16_t metadata_version) {
  std::map<std::string, std::int16_t> out;
  for (const FeatureLevel& each : feature_levels) {
    if (each.since <= metadata_version) out[std::string(each.feature)] = each.level;
  }
  return out;
}

}  // namespace cairn::cli::kafka
