// SPDX-License-Identifier: Apache-2.0
// Parses --add-config, --add-config-file and --delete-config of kafka-configs.
// Owner: the tool.
#pragma once

#include "clients.hpp"

namespace cairn::cli::kafka {

/// Returns the new value of each key, or nullopt for a key to delete.
runtime::Task<Result<client::Configs>> requested_changes(Session& session, Given given);
/// Prints the exception, which scripts search for, and returns 1.
int configs_failed(const std::string& exception);

}  // namespace cairn::cli::kafka
