// SPDX-License-Identifier: Apache-2.0
// Finds the logs of tiered topics in a node's directories. Cairn must not open one: it would record
// the first local segment as the log start, and Kafka would then delete the remote segments. Reads
// only. Owner: Node::Parts, while it starts.
#pragma once

#include <string>

#include <cairn/config/server_config.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/runtime/disk.hpp>

namespace cairn::server {

/// Whether a Kafka broker with tiered storage has used these directories, or this configuration.
runtime::Task<bool> has_traces_of_tiering(runtime::Disk& disk, const config::ServerConfig& config);

/// Names the tiered topics that have a log here, and the remedy; empty if there are none.
runtime::Task<std::string> why_tiered_logs_prevent_start(runtime::Disk& disk,
                                                         const config::ServerConfig& config,
                                                         const metadata::Image& image);

}  // namespace cairn::server
