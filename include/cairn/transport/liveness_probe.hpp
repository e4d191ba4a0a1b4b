// SPDX-License-Identifier: Apache-2.0
// Checks whether a process is responsive by sending ApiVersions on a separate connection, so that
// nothing else delays the response. The kernel accepts connections even for a stopped process, so a
// connection alone proves nothing. Owner: the probing actor, in its TaskGroup.
#pragma once

#include <functional>

#include <cairn/runtime/network.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::transport {

/// The connection was refused; the kernel accepted it; the process responded.
enum class Sign : std::uint8_t { refused, accepted, answered };

/// Whether the first bytes of a connection are a probe, which is plaintext on every listener.
bool asks_for_sign(BytesView begun);

/// Calls `on_sign` for each Sign as it occurs. Returns after the response, or after `timeout`.
runtime::Task<> ask_for_sign(runtime::Shard& shard, runtime::Network& network, runtime::Endpoint at,
                             Duration timeout, std::function<void(Sign)> on_sign);
/// The same without the request, so it never reports `answered`. Kafka would log a request in
/// plain text at a TLS listener as a failed authentication.
runtime::Task<> probe_address(runtime::Shard& shard, runtime::Network& network,
                              runtime::Endpoint at, Duration timeout,
                              std::function<void(Sign)> on_sign);

}  // namespace cairn::transport
