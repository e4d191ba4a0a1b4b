// SPDX-License-Identifier: Apache-2.0
// What the APIs of delegation tokens need (KIP-48, KIP-373). Whose a token is counts before any
// rule: its decision knows that. Definitions are in authorize_tokens.cpp.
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
