// SPDX-License-Identifier: Apache-2.0
// Whether the other implementation can run with the configuration of the nodes. Pure. Owner: the
// command.
#pragma once

#include <cairn/config/describe.hpp>

#include "findings.hpp"
#include "survey.hpp"

namespace cairn::cli::migration {

/// What DescribeConfigs shows of a node, as cairnd would read it. Secrets are missing.
struct NodeSettings {
  std::optional<config::ServerConfig> config;  // none if there are problems
  config::Problems problems;
  config::Overrides fixed, dynamic;
};
NodeSettings read_settings(const SurveyedNode& node);

void check_settings(const Survey& survey, Implementation target, std::vector<Finding>& findings);

}  // namespace cairn::cli::migration
