// SPDX-License-Identifier: Apache-2.0
// Queries the brokers for a part of their state that only Cairn reports (config/status_keys.hpp). A
// broker that is Kafka or an earlier release reports nothing. Owner: the command.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/client/admin.hpp>
#include <cairn/diagnosis/storage_status.hpp>

#include "core/program.hpp"

namespace cairn::cli {

using NodeStatus = std::map<BrokerId, Result<std::vector<std::string>>>;

/// The items of each broker, queried in parallel and with a short timeout.
runtime::Task<NodeStatus> query_node_status(Session& session, client::ClientOptions options,
                                            std::vector<client::BrokerNode> brokers,
                                            std::string_view key);
/// The same for the disks and damaged replicas. Brokers that fail to respond contribute nothing.
runtime::Task<diagnosis::StorageStatus> query_storage(Session& session,
                                                      client::ClientOptions options,
                                                      client::ClusterDescription cluster);

}  // namespace cairn::cli
