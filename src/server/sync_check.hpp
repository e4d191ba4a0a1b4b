// SPDX-License-Identifier: Apache-2.0
// Whether this node is a full member of its cluster, so that another node may be stopped.
// Invariant: the result depends only on this node's replicas and metadata, never on the health of
// others. Pure. Owner: Exposure.
#pragma once

#include <cairn/controller/controller.hpp>

namespace cairn::server {

/// Both return an empty string if the node is in sync.
std::string why_metadata_is_behind(const controller::QuorumStatus& quorum,
                                   const config::ServerConfig& config);
/// Takes time in proportion to the partitions of the cluster.
std::string why_replicas_are_behind(const metadata::Image& image, BrokerId self);

}  // namespace cairn::server
