// SPDX-License-Identifier: Apache-2.0
// What DescribeLogDirs would return for all partitions, for the node itself. The balancer's agent
// reports it to the controller. Owner: the calling shard.
#pragma once

#include <cairn/broker/broker.hpp>
#include <cairn/protocol/messages/describe_log_dirs.hpp>

namespace cairn::broker {

/// Of all data shards. On the shard of `broker`.
runtime::Task<protocol::DescribeLogDirsResponse> describe_all_log_dirs(Broker& broker);

}  // namespace cairn::broker
