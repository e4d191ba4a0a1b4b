// SPDX-License-Identifier: Apache-2.0
// Queries a cluster and each of its nodes for survey.hpp. It sends no request that changes
// anything. Owner: the command.
#pragma once

#include "core/program.hpp"
#include "survey.hpp"

namespace cairn::cli::migration {

/// `config_file` may be empty. If it is given, dedicated controllers are queried with that node's
/// credentials. A node that does not respond is part of the survey, not an error.
runtime::Task<Result<Survey>> take_survey(Session& session, Globals globals,
                                          std::string config_file);

}  // namespace cairn::cli::migration
