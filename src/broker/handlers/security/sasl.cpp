// SPDX-License-Identifier: Apache-2.0
// SaslHandshake (key 17), versions 0-1, and SaslAuthenticate (key 36), versions 0-2, as a listener
// without SASL answers them: a client that was told to log in learns at once that nobody here asks
// it to. Without an answer it would try again until its timeout, and blame the network.
#include "handlers/session.hpp"

namespace cairn::broker {

runtime::Task<protocol::SaslHandshakeResponse> handle(Broker&, const RequestContext&,
                                                      protocol::SaslHandshakeRequest) {
  protocol::SaslHandshakeResponse response;
  response.error_code = ErrorCode::illegal_sasl_state;
  co_return response;
}

runtime::Task<protocol::SaslAuthenticateResponse> handle(Broker&, const RequestContext&,
                                                         protocol::SaslAuthenticateRequest) {
  protocol::SaslAuthenticateResponse response;
  response.error_code = ErrorCode::illegal_sasl_state;
  response.error_message = "this listener does not use SASL authentication";
  co_return response;
}

}  // namespace cairn::broker
