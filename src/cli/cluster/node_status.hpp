// SPDX-License-Identifier: Apache-2.0
// Queries the brokers for a part of their state that only Cairn reports (config/status_keys.hpp). A
// broker that is Kafka or an earlier release reports nothing. Owner: the command.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/client/admin.hpp>

#include "core/program.hpp"

namespace cairn::cli {

using NodeStatus = std::map<BrokerId, Result<std::vector<std::string>>>;

/// The items of each broker, queried in parallel and with a short timeout.
runtime::Task<NodeStatus> query_node_status(Session& session, client::ClientOptions options,
                                            std::vector<client::BrokerNode> brokers,
                                            std::string_view key);

}  // namespace cairn::cli
