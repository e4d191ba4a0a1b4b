// SPDX-License-Identifier: Apache-2.0
#include "exchange.hpp"
#include "handlers/session.hpp"

namespace cairn::broker {

std::span<const Route> session_routes() {
  static constexpr auto slice =
      routes_of<protocol::SaslHandshakeRequest, protocol::ApiVersionsRequest,
                protocol::SaslAuthenticateRequest>();
  return slice;
}

}  // namespace cairn::broker
