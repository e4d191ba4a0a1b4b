// SPDX-License-Identifier: Apache-2.0
// What fingers know from Kafka's tools and from shells, and means what is there under another name:
// `cairn topic ls`, `--bootstrap-server`, `--replication-factor`. Help and completion do not show
// them. Owner: the command line.
#pragma once

#include <CLI/CLI.hpp>

namespace cairn::cli {

/// After all commands are declared.
void add_other_names(CLI::App& app);

}  // namespace cairn::cli
