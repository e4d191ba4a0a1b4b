// SPDX-License-Identifier: Apache-2.0
// Whether the other implementation can use the cluster's remote storage. Kafka hides the
// plug-in's settings, so a complete check needs the node's file. Pure. Owner: the command.
#pragma once

#include <vector>

#include "findings.hpp"
#include "survey.hpp"

namespace cairn::cli::migration {

void check_tiered_storage(const Survey& survey, Implementation target,
                          std::vector<Finding>& findings);

}  // namespace cairn::cli::migration
