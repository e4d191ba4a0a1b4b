// SPDX-License-Identifier: Apache-2.0
// What --add-config, --add-config-file and --delete-config of kafka-configs ask for. Owner: the
// tool.
#pragma once

#include "clients.hpp"

namespace cairn::cli::kafka {

/// A value each, none for what is to be deleted; else what is wrong.
runtime::Task<Result<client::Configs>> changes_asked(Session& session, Given given);
/// Scripts look for the exception.
int configs_failed(const std::string& exception);

}  // namespace cairn::cli::kafka
