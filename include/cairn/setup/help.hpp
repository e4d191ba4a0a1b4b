// SPDX-License-Identifier: Apache-2.0
// The layout of --help. CLI11's own layout differs between its versions, and since 2.5 it joins the
// lines of examples. scripts/reference reads this one to write the manual pages.
#pragma once

#include <CLI/CLI.hpp>

namespace cairn::setup {

/// Subcommands that are added afterwards inherit the layout.
void set_help_layout(CLI::App& app);

}  // namespace cairn::setup
