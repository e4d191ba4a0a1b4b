// SPDX-License-Identifier: Apache-2.0
// Aliases that users know from Kafka's tools and from shells, such as `cairn topic ls`,
// `--bootstrap-server` and `--replication-factor`. Help and completion do not show them. Owner: the
// command line.
#pragma once

#include <CLI/CLI.hpp>

namespace cairn::cli {

/// REQUIRES: all commands are declared.
void add_other_names(CLI::App& app);

}  // namespace cairn::cli
