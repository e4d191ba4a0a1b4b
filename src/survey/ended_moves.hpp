// SPDX-License-Identifier: Apache-2.0
// A survey reads the topics and then the reassignments. A move that ends in between would look like
// a partition with one replica too many, or with one that is out of sync. Owner: the caller.
#pragma once

#include <cairn/client/admin.hpp>
#include <cairn/diagnosis/health.hpp>

namespace cairn::survey {

/// Reads such partitions again. If that fails, they stay as they are. Returns whether any may
/// remain.
runtime::Task<bool> settle_ended_moves(diagnosis::ClusterStatus& status, client::Admin& admin);
/// The same, repeated for up to a second, because a broker learns of a move's end after the
/// controller. A plan would take the extra replica for the partition's replication factor.
runtime::Task<> await_ended_moves(diagnosis::ClusterStatus& status, client::Admin& admin);

}  // namespace cairn::survey
