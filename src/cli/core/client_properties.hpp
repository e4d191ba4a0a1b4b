// SPDX-License-Identifier: Apache-2.0
// Applies --command-config and --command-property to a command. Invariant: each property takes
// effect or is named in a warning. Owner: run().
#pragma once

#include <CLI/CLI.hpp>

#include "program.hpp"

namespace cairn::cli {

/// Loads the properties into `globals`. `app` is the parsed command line, whose options take
/// precedence. The error is a complete message.
runtime::Task<Result<>> load_client_properties(Session& session, const CLI::App& app,
                                               Globals& globals);

}  // namespace cairn::cli
