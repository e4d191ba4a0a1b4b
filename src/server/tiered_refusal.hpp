// SPDX-License-Identifier: Apache-2.0
// Finds the logs of tiered topics in the directories of a node that has no remote storage. It must
// not serve one: it would take the first local segment for the log start, and the remote segments
// would then be deleted. Reads only. Owner: Node::Parts, while it starts.
#pragma once

#include <string>

#include <cairn/config/server_config.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/runtime/disk.hpp>

namespace cairn::server {

/// Whether the node has no remote storage, although its directories or its configuration show that
/// it had.
runtime::Task<bool> has_traces_of_tiering(runtime::Disk& disk, const config::ServerConfig& config);

/// Names the tiered topics that have a log here, and the remedy; empty if there are none.
runtime::Task<std::string> why_tiered_logs_prevent_start(runtime::Disk& disk,
                                                         const config::ServerConfig& config,
                                                         const metadata::Image& image);

}  // namespace cairn::server
