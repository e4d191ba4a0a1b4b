// SPDX-License-Identifier: Apache-2.0
// kafka-configs for users, clients and IP addresses: quotas and SCRAM credentials.
// Owner: the tool.
#pragma once

#include "clients.hpp"

namespace cairn::cli::kafka {

bool is_about_clients(const Given& given);
/// Returns a usage error, or an empty string if the options are valid.
std::string check_client_configs(const Given& given);
runtime::Task<int> run_client_configs_tool(Session& session, client::Admin& admin, Given given);

}  // namespace cairn::cli::kafka
