// SPDX-License-Identifier: Apache-2.0
// Applies a profile, --command-config and --command-property to a command. Invariant: each property
// takes effect or is named in a warning. Owner: run().
#pragma once

#include <CLI/CLI.hpp>

#include "kafka/clients.hpp"
#include "program.hpp"

namespace cairn::cli {

/// Loads the properties into `globals`. `app` is the parsed command line, whose options take
/// precedence. The error is a complete message.
runtime::Task<Result<>> load_client_properties(Session& session, const CLI::App& app,
                                               Globals& globals);

/// For a profile: fails if no command could connect with them, and returns the keys that no command
/// applies.
runtime::Task<Result<std::vector<std::string>>> check_client_properties(
    Session& session, kafka::Properties properties);

}  // namespace cairn::cli
