// SPDX-License-Identifier: Apache-2.0
// Aliases that users know from Kafka's tools, rpk and shells, such as `cairn topic ls`,
// `--bootstrap-server` and `--replication-factor`. Help and completion do not show them. Owner: the
// command line.
#pragma once

#include <string>
#include <vector>

#include <CLI/CLI.hpp>

namespace cairn::cli {

/// Turns `topic consume`, `topic produce` and `version` into Cairn's forms. `command` is the index
/// of the first word that is neither an option nor its value.
void rewrite_other_commands(std::vector<std::string>& words, std::size_t command);

/// REQUIRES: all commands are declared.
void add_other_names(CLI::App& app);

}  // namespace cairn::cli
