// SPDX-License-Identifier: Apache-2.0
// Gathers the status report that a DescribeConfigs request names (config/status_keys.hpp) from all
// data shards. Invariant: the report omits topics, groups and transactional IDs that the caller may
// not describe. The request has been authorized for DescribeConfigs on the cluster.
#pragma once

#include <span>
#include <string>
#include <vector>

#include <cairn/broker/broker.hpp>
#include <cairn/config/describe.hpp>

namespace cairn::broker {

/// Empty if `keys` names no part of the report.
runtime::Task<std::vector<config::Entry>> describe_status(Broker& broker,
                                                          const RequestContext& context,
                                                          std::span<const std::string> keys);

}  // namespace cairn::broker
