// SPDX-License-Identifier: Apache-2.0
// Settings of Kafka 3.x that Cairn, like Kafka 4, would ignore or read differently. Pure.
// Owner: the command.
#pragma once

#include "findings.hpp"
#include "survey.hpp"

namespace cairn::cli::migration {

void check_changed_settings(const Survey& survey, std::vector<Finding>& findings);

}  // namespace cairn::cli::migration
