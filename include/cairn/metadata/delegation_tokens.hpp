// SPDX-License-Identifier: Apache-2.0
// Decides CreateDelegationToken, RenewDelegationToken and ExpireDelegationToken (KIP-48), and which
// tokens have expired. A token is identified by its HMAC, which no record holds: the caller, who
// has the secret key, finds the token and completes the response. Pure functions of an Image.
#pragma once

#include <string>
#include <vector>

#include <cairn/base/time.hpp>
#include <cairn/config/server_config.hpp>
#include <cairn/metadata/decision.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/protocol/messages/create_delegation_token.hpp>
#include <cairn/protocol/messages/expire_delegation_token.hpp>
#include <cairn/protocol/messages/renew_delegation_token.hpp>

namespace cairn::metadata {

using Token = protocol::DelegationTokenRecord;

struct TokenCaller {
  std::string principal;  // "User:alice"
  WallTime now;
};

/// A principal split into the fields of protocol messages.
struct PrincipalParts {
  std::string type;
  std::string name;
};
PrincipalParts parts_of(const std::string& principal);

bool is_expired(const Token& token, WallTime now);
/// A century at most; zero once it has expired.
std::chrono::milliseconds time_left(const Token& token, WallTime now);
/// True for the token's owner and its renewers.
bool may_renew(const Token& token, const std::string& principal);
/// Whether the principal may renew the token, or requested it.
bool belongs_to(const Token& token, const std::string& principal);

/// The error response to CreateDelegationToken.
protocol::CreateDelegationTokenResponse refuse_token(
    const std::string& requester, const protocol::CreateDelegationTokenRequest& request,
    ErrorCode code);
/// The caller adds the token's HMAC to the response.
Decision<protocol::CreateDelegationTokenResponse> create_delegation_token(
    const Image& image, const config::TokenConfig& config, const TokenCaller& caller,
    const Uuid& id, const protocol::CreateDelegationTokenRequest& request);
/// `token` is the token with the request's HMAC, or null if there is none.
Decision<protocol::RenewDelegationTokenResponse> renew_delegation_token(
    const Image& image, const config::TokenConfig& config, const TokenCaller& caller,
    const Token* token, const protocol::RenewDelegationTokenRequest& request);
Decision<protocol::ExpireDelegationTokenResponse> expire_delegation_token(
    const Image& image, const config::TokenConfig& config, const TokenCaller& caller,
    const Token* token, const protocol::ExpireDelegationTokenRequest& request);

/// The records that remove expired tokens.
std::vector<Record> remove_expired_tokens(const Image& image, WallTime now);

}  // namespace cairn::metadata
