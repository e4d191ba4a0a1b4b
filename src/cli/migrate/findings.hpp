// SPDX-License-Identifier: Apache-2.0
// What stands in the way of a migration, or is worth knowing before it. Pure.
// Owner: the command.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include <fmt/ranges.h>

#include <cairn/base/ids.hpp>

namespace cairn::cli::migration {

enum class Severity : std::uint8_t { blocker, note };

struct Finding {
  Severity severity = Severity::blocker;
  std::string_view code;  // stable; docs/MIGRATION.md lists them
  std::string message;
  std::string remedy;
  std::vector<BrokerId> nodes = {};  // empty: it concerns the cluster
};

inline std::string first_names(const std::vector<std::string>& names) {
  constexpr std::size_t shown = 5;
  if (names.size() <= shown) return fmt::to_string(fmt::join(names, ", "));
  return fmt::format("{} and {} more", fmt::join(std::span(names).first(shown), ", "),
                     names.size() - shown);
}

/// A finding that several nodes have in common is listed once.
inline void add_finding(std::vector<Finding>& findings, Finding finding) {
  const auto same = std::ranges::find(findings, finding.message, &Finding::message);
  if (same == findings.end()) return findings.push_back(std::move(finding));
  for (const BrokerId id : finding.nodes) {
    if (std::ranges::count(same->nodes, id) == 0) same->nodes.push_back(id);
  }
}

}  // namespace cairn::cli::migration
