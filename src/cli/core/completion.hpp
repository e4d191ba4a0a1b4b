// SPDX-License-Identifier: Apache-2.0
// What the completion scripts call at each word: `cairn complete-line LINE` prints what may stand
// at its end, each on a line with a tab before what it means. Owner: run().
#pragma once

#include "program.hpp"

namespace cairn::cli {

/// Within a second, whether the cluster answers or not.
int complete_line(const CLI::App& app, Program& program, std::string_view line);

}  // namespace cairn::cli
