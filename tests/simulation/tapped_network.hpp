// SPDX-License-Identifier: Apache-2.0
// A client's network that reports each response together with its request. Checkers use it for
// facts that the client library hides: when a heartbeat was sent, or which broker delivered a
// record. Invariant: it changes no byte and no timing. Owner: the client's process.
#pragma once

#include <functional>

#include <cairn/protocol/api_table.hpp>

#include "world/world.hpp"

namespace cairn::simulation {

struct TappedResponse {
  std::string_view broker;  // its host
  protocol::ApiKey key;
  std::int16_t version = 0;
  Instant requested;  // when the client began to write the request
  BytesView body;
};

using ResponseTap = std::function<void(const TappedResponse&)>;

/// The result is valid as long as the process.
runtime::Network& tapped_network(world::Process& process, ResponseTap tap);

}  // namespace cairn::simulation
