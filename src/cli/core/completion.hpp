// SPDX-License-Identifier: Apache-2.0
// The command behind the completion scripts. `cairn complete-line LINE` prints the candidates for
// the last word, one per line, with a tab before the description. Owner: run().
#pragma once

#include "program.hpp"

namespace cairn::cli {

/// Returns within a second, even if the cluster does not respond.
int complete_line(const CLI::App& app, Program& program, std::string_view line);

}  // namespace cairn::cli
