// SPDX-License-Identifier: Apache-2.0
// Detects a broker that advertises a loopback address to other machines. Such a broker joins and
// looks healthy, but its partitions cannot be written. Only the inter-broker listener is checked,
// because another may be meant for local clients. Owner: node startup.
#pragma once

#include <string>
#include <vector>

#include <cairn/config/server_config.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/runtime/network.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::server {

/// Why other nodes cannot reach this broker at the endpoints that it is about to register, and what
/// to configure instead; empty if nothing is wrong. Whether a controller is on another machine is
/// determined by connecting to it, because host names do not show that.
runtime::Task<std::string> why_others_cannot_reach(runtime::Shard& shard, runtime::Network& network,
                                                   const config::ServerConfig& config,
                                                   std::vector<metadata::Endpoint> endpoints);

}  // namespace cairn::server
