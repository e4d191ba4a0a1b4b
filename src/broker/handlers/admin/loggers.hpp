// SPDX-License-Identifier: Apache-2.0
// The node's loggers as configuration resources (BROKER_LOGGER, KIP-412). There is one, "root": the
// lowest level that the node's log shows. What is set holds until the node ends, as in Kafka. The
// level belongs to the process; these are free functions over it.
#pragma once

#include <vector>

#include <cairn/base/ids.hpp>
#include <cairn/config/describe.hpp>
#include <cairn/protocol/messages/incremental_alter_configs.hpp>

namespace cairn::broker {

std::vector<config::Entry> describe_loggers();

/// Does what the request wants of loggers, takes it out of the request, and answers it.
void alter_loggers(BrokerId self, protocol::IncrementalAlterConfigsRequest& request,
                   protocol::IncrementalAlterConfigsResponse& response);

}  // namespace cairn::broker
