// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/metadata/delegation_tokens.hpp>
#include <cairn/metadata/features.hpp>

namespace cairn::metadata {
namespace {

using std::chrono::milliseconds;

constexpr std::string_view user_type = "User";

std::int64_t end_of(const Token& token) {
  return std::min(token.expiration_timestamp, token.max_timestamp);
}

/// The error if tokens are disabled or unsupported.
ErrorCode why_no_tokens(const Image& image, const config::TokenConfig& config) {
  if (!config.enabled) return ErrorCode::delegation_token_auth_disabled;
  if (!supports_delegation_tokens(image.metadata_version())) return ErrorCode::unsupported_version;
  return ErrorCode::none;
}

/// The requested period, capped at `longest`. A value below one selects `longest`.
milliseconds period_of(std::int64_t requested_ms, milliseconds longest) {
  return requested_ms > 0 ? std::min(milliseconds(requested_ms), longest) : longest;
}

template <class Response>
Decision<Response> refuse_change(ErrorCode code) {
  Decision<Response> decision;
  decision.response.error_code = code;
  return decision;
}

/// A response with the token's owner and requester filled in.
protocol::CreateDelegationTokenResponse creation_response(
    const std::string& requester, const protocol::CreateDelegationTokenRequest& request) {
  const PrincipalParts caller = parts_of(requester);
  const bool for_another = !request.owner_principal_name.value_or("").empty();
  protocol::CreateDelegationTokenResponse response;
  response.token_requester_principal_type = caller.type;
  response.token_requester_principal_name = caller.name;
  response.principal_type = for_another ? request.owner_principal_type.value_or("") : caller.type;
  response.principal_name = for_another ? *request.owner_principal_name : caller.name;
  return response;
}

/// Sets the token to expire after `period`, but no later than its maximum lifetime.
template <class Response>
Decision<Response> set_token_expiry(const Token& token, WallTime now, milliseconds period) {
  const std::int64_t left = std::max<std::int64_t>(0, token.max_timestamp - to_timestamp(now));
  Token changed = token;
  changed.expiration_timestamp = to_timestamp(now) + std::min(left, period.count());
  Decision<Response> decision;
  decision.response.expiry_timestamp_ms = changed.expiration_timestamp;
  decision.records.push_back({std::move(changed)});
  return decision;
}

}  // namespace

PrincipalParts parts_of(const std::string& principal) {
  const auto colon = std::min(principal.find(':'), principal.size());
  return {.type = principal.substr(0, colon),
          .name = principal.substr(std::min(colon + 1, principal.size()))};
}

bool is_expired(const Token& token, WallTime now) { return end_of(token) < to_timestamp(now); }

milliseconds time_left(const Token& token, WallTime now) {
  if (is_expired(token, now)) return {};
  return std::min<milliseconds>(milliseconds(end_of(token) - to_timestamp(now)),
                                std::chrono::years(100));
}

bool may_renew(const Token& token, const std::string& principal) {
  return token.owner == principal ||
         std::ranges::find(token.renewers, principal) != token.renewers.end();
}

bool belongs_to(const Token& token, const std::string& principal) {
  return token.requester == principal || may_renew(token, principal);
}

protocol::CreateDelegationTokenResponse refuse_token(
    const std::string& requester, const protocol::CreateDelegationTokenRequest& request,
    ErrorCode code) {
  protocol::CreateDelegationTokenResponse response = creation_response(requester, request);
  response.error_code = code;
  response.issue_timestamp_ms = response.expiry_timestamp_ms = response.max_timestamp_ms = -1;
  return response;
}

Decision<protocol::CreateDelegationTokenResponse> create_delegation_token(
    const Image& image, const config::TokenConfig& config, const TokenCaller& caller,
    const Uuid& id, const protocol::CreateDelegationTokenRequest& request) {
  Decision<protocol::CreateDelegationTokenResponse> decision;
  protocol::CreateDelegationTokenResponse& response = decision.response;
  response = creation_response(caller.principal, request);
  const bool is_strange = response.principal_type.empty() ||
                          std::ranges::any_of(request.renewers, [](const auto& each) {
                            return each.principal_type != user_type;
                          });
  if (is_strange) {
    response = refuse_token(caller.principal, request, ErrorCode::invalid_principal_type);
    return decision;
  }
  response.error_code = why_no_tokens(image, config);
  if (response.error_code != ErrorCode::none) return decision;

  const milliseconds life = period_of(request.max_lifetime_ms, config.max_lifetime);
  response.token_id = id.text();
  response.issue_timestamp_ms = to_timestamp(caller.now);
  response.max_timestamp_ms = to_timestamp(caller.now + life);
  response.expiry_timestamp_ms = to_timestamp(caller.now + std::min(life, config.expiry_time));
  Token token;
  token.owner = response.principal_type + ":" + response.principal_name;
  token.requester = caller.principal;
  for (const auto& renewer : request.renewers) {
    token.renewers.push_back(renewer.principal_type + ":" + renewer.principal_name);
  }
  token.token_id = response.token_id;
  token.issue_timestamp = response.issue_timestamp_ms;
  token.max_timestamp = response.max_timestamp_ms;
  token.expiration_timestamp = response.expiry_timestamp_ms;
  decision.records.push_back({std::move(token)});
  return decision;
}

Decision<protocol::RenewDelegationTokenResponse> renew_delegation_token(
    const Image& image, const config::TokenConfig& config, const TokenCaller& caller,
    const Token* token, const protocol::RenewDelegationTokenRequest& request) {
  using Response = protocol::RenewDelegationTokenResponse;
  const ErrorCode reason = why_no_tokens(image, config);
  if (reason != ErrorCode::none) return refuse_change<Response>(reason);
  if (token == nullptr) return refuse_change<Response>(ErrorCode::delegation_token_not_found);
  if (is_expired(*token, caller.now)) {
    return refuse_change<Response>(ErrorCode::delegation_token_expired);
  }
  if (!may_renew(*token, caller.principal)) {
    return refuse_change<Response>(ErrorCode::delegation_token_owner_mismatch);
  }
  return set_token_expiry<Response>(*token, caller.now,
                                    period_of(request.renew_period_ms, config.expiry_time));
}

Decision<protocol::ExpireDelegationTokenResponse> expire_delegation_token(
    const Image& image, const config::TokenConfig& config, const TokenCaller& caller,
    const Token* token, const protocol::ExpireDelegationTokenRequest& request) {
  using Response = protocol::ExpireDelegationTokenResponse;
  const ErrorCode reason = why_no_tokens(image, config);
  if (reason != ErrorCode::none) return refuse_change<Response>(reason);
  if (token == nullptr) return refuse_change<Response>(ErrorCode::delegation_token_not_found);
  if (!may_renew(*token, caller.principal)) {
    return refuse_change<Response>(ErrorCode::delegation_token_owner_mismatch);
  }
  if (request.expiry_time_period_ms < 0) {
    Decision<Response> decision;
    decision.response.expiry_timestamp_ms = to_timestamp(caller.now);
    protocol::RemoveDelegationTokenRecord removal;
    removal.token_id = token->token_id;
    decision.records.push_back({std::move(removal)});
    return decision;
  }
  if (is_expired(*token, caller.now)) {
    return refuse_change<Response>(ErrorCode::delegation_token_expired);
  }
  return set_token_expiry<Response>(*token, caller.now,
                                    milliseconds(request.expiry_time_period_ms));
}

std::vector<Record> remove_expired_tokens(const Image& image, WallTime now) {
  std::vector<Record> removals;
  for (const auto& [id, token] : image.tokens) {
    if (!is_expired(token, now)) continue;
    protocol::RemoveDelegationTokenRecord removal;
    removal.token_id = id;
    removals.push_back({std::move(removal)});
  }
  return removals;
}

}  // namespace cairn::metadata
