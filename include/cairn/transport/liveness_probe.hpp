// SPDX-License-Identifier: Apache-2.0
// Whether a process turns: it is asked for its API versions over a connection of its own, so that
// nothing else delays the answer. A process that was stopped has its connections accepted all the
// same, by its system. Owner: the actor that asks, in its TaskGroup.
#pragma once

#include <functional>

#include <cairn/runtime/network.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::transport {

/// Nothing listens there; the connection was taken; the process has answered.
enum class Sign : std::uint8_t { refused, accepted, answered };

/// Whether the first bytes of a connection are that question, which is in plain text at every
/// listener.
bool asks_for_sign(BytesView begun);

/// Tells each sign as it comes, and none where there is silence. Returns after the answer, or when
/// `patience` is over.
runtime::Task<> ask_for_sign(runtime::Shard& shard, runtime::Network& network, runtime::Endpoint at,
                             Duration patience, std::function<void(Sign)> tell);
/// The same without the request, so it never tells `answered`. Kafka would log a request in plain
/// text at a TLS listener as a failed authentication.
runtime::Task<> probe_address(runtime::Shard& shard, runtime::Network& network,
                              runtime::Endpoint at, Duration timeout,
                              std::function<void(Sign)> tell);

}  // namespace cairn::transport
