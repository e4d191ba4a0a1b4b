// SPDX-License-Identifier: Apache-2.0
// Authorizes the delegation token APIs (KIP-48, KIP-373). Token ownership takes precedence over
// ACLs, and is checked where the request is decided. Definitions are in authorize_tokens.cpp.
#pragma once

#include <cairn/protocol/messages/create_delegation_token.hpp>
#include <cairn/protocol/messages/describe_delegation_token.hpp>
#include <cairn/protocol/messages/expire_delegation_token.hpp>
#include <cairn/protocol/messages/renew_delegation_token.hpp>

#include "authorize.hpp"

namespace cairn::broker {

PermitFor<protocol::CreateDelegationTokenRequest> authorize(
    const Access& access, protocol::CreateDelegationTokenRequest& request, std::int16_t version);
PermitFor<protocol::DescribeDelegationTokenRequest> authorize(
    const Access& access, protocol::DescribeDelegationTokenRequest& request, std::int16_t version);

}  // namespace cairn::broker
