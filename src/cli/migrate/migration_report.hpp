// SPDX-License-Identifier: Apache-2.0
// What `cairn migrate check` and `cairn migrate status` print. Pure.
// Owner: the command.
#pragma once

#include "assessment.hpp"

namespace cairn::cli::migration {

std::string assessment_as_text(const Survey& survey, const Assessment& assessment,
                               Implementation target);
std::string assessment_as_json(const Survey& survey, const Assessment& assessment,
                               Implementation target);
std::string migration_status_as_text(const Survey& survey);
std::string migration_status_as_json(const Survey& survey);

}  // namespace cairn::cli::migration
