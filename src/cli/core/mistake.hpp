// SPDX-License-Identifier: Apache-2.0
// The answer to a command line that cannot be parsed: which word is wrong, which was meant, or the
// help where nothing else was asked for. Owner: run().
#pragma once

#include <CLI/CLI.hpp>

namespace cairn::cli {

/// Says it and returns the exit code: 2, or 0 for `cairn help [COMMAND]`.
int answer_mistake(const CLI::App& app, const CLI::ParseError& error);

}  // namespace cairn::cli
