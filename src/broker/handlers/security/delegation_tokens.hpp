// SPDX-License-Identifier: Apache-2.0
// The handlers of delegation tokens (KIP-48). CreateDelegationToken (key 38), RenewDelegationToken
// (39) and ExpireDelegationToken (40) are decided by the active controller, DescribeDelegationToken
// (41) is served from the image. All reject unauthenticated callers, and callers that authenticated
// with a token, who could otherwise extend their access forever. Stateless; the Broker outlives
// them.
#pragma once

#include <cairn/metadata/delegation_tokens.hpp>

#include "apis.hpp"
#include "handlers/forward.hpp"

namespace cairn::broker {

template <class Request>
concept ChangesToken =
    IsOneOf<Request, protocol::CreateDelegationTokenRequest, protocol::RenewDelegationTokenRequest,
            protocol::ExpireDelegationTokenRequest>;

/// For a forwarded request, the forwarding broker has already checked the connection.
inline bool may_request_tokens(const Caller& caller) {
  return !caller.by_token && caller.principal != Caller{}.principal;
}

template <ChangesToken Request>
typename Request::Response refuse_to_change(const Caller& caller, const Request& request) {
  constexpr auto code = ErrorCode::delegation_token_request_not_allowed;
  if constexpr (std::same_as<Request, protocol::CreateDelegationTokenRequest>) {
    return metadata::refuse_token(caller.principal, request, code);
  } else {
    typename Request::Response response;
    response.error_code = code;
    response.expiry_timestamp_ms = -1;
    return response;
  }
}

template <ChangesToken Request>
runtime::Task<typename Request::Response> handle(Broker& broker, const RequestContext& context,
                                                 Request request) {
  if (!may_request_tokens(context.caller)) co_return refuse_to_change(context.caller, request);
  auto response = on_active_controller(broker, &controller::Controller::change_token<Request>,
                                       context, std::move(request));
  co_return co_await std::move(response);
}

}  // namespace cairn::broker
