// SPDX-License-Identifier: Apache-2.0
// Reads the wall clocks of other nodes, for log::RetentionClock. It uses a tagged field of
// ApiVersions (EXTENSIONS.md). Invariant: a call ends within two seconds.
// Owner: the caller.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include <cairn/transport/peer.hpp>

namespace cairn::transport {

/// The clocks of the peers that report one. Empty if all respond without one, as Kafka and earlier
/// releases do. Null if there is no clock and a peer did not respond.
runtime::Task<std::optional<std::vector<WallTime>>> read_clocks(
    runtime::Shard& shard, std::vector<std::shared_ptr<Peer>> peers);

}  // namespace cairn::transport
