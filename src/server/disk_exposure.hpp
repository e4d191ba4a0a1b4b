// SPDX-License-Identifier: Apache-2.0
// The metrics and the readiness that follow from the health of a node's disks. Invariant: each
// directory has the same series in every state. Pure. Owner: the HTTP response.
#pragma once

#include <span>
#include <vector>

#include <cairn/http/metrics.hpp>
#include <cairn/log/disk_state.hpp>

namespace cairn::server {

void add_disk_metrics(std::span<const log::DiskStatus> disks, std::vector<Sample>& samples);

/// Not ready while a disk is stalled. A slow or full disk is named, but the node still serves.
http::Readiness disk_readiness(std::span<const log::DiskStatus> disks);

}  // namespace cairn::server
