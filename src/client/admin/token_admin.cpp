// SPDX-License-Identifier: Apache-2.0
#include <tuple>

#include <cairn/client/token_admin.hpp>
#include <cairn/protocol/messages/create_delegation_token.hpp>
#include <cairn/protocol/messages/describe_delegation_token.hpp>
#include <cairn/protocol/messages/expire_delegation_token.hpp>
#include <cairn/protocol/messages/renew_delegation_token.hpp>

#include "admin_state.hpp"

namespace cairn::client {

namespace {

/// "User:alice" as its type and its name.
std::pair<std::string, std::string> split(const std::string& principal) {
  const auto colon = std::min(principal.find(':'), principal.size());
  return {principal.substr(0, colon), principal.substr(std::min(colon + 1, principal.size()))};
}

template <class Response>
DelegationToken to_token(const Response& shown) {
  return {.id = shown.token_id,
          .hmac = shown.hmac,
          .owner = shown.principal_type + ":" + shown.principal_name,
          .requester =
              shown.token_requester_principal_type + ":" + shown.token_requester_principal_name,
          .renewers = {},
          .issued = {},
          .expires = {},
          .ends = {}};
}

/// The token's new expiry time, or the error.
template <class Response>
Result<WallTime> new_end(const Result<Response>& response) {
  if (!response) return std::unexpected(response.error());
  if (response->error_code != ErrorCode::none) {
    return std::unexpected(error_of(response->error_code));
  }
  return from_timestamp(response->expiry_timestamp_ms);
}

}  // namespace

TokenAdmin::TokenAdmin(runtime::Shard& shard, runtime::Network& network, ClientOptions options)
    : state_(std::make_unique<AdminState>(shard, network, std::move(options))) {}
TokenAdmin::~TokenAdmin() = default;

runtime::Task<> TokenAdmin::stop() { return state_->cluster.stop(); }

runtime::Task<Result<DelegationToken>> TokenAdmin::create(std::optional<std::string> owner,
                                                          std::vector<std::string> renewers,
                                                          std::optional<Period> life) {
  protocol::CreateDelegationTokenRequest request;
  if (owner) {
    std::tie(request.owner_principal_type, request.owner_principal_name) = split(*owner);
  }
  for (const std::string& renewer : renewers) {
    auto& named = request.renewers.emplace_back();
    std::tie(named.principal_type, named.principal_name) = split(renewer);
  }
  request.max_lifetime_ms = life ? life->count() : -1;
  CO_TRY(auto response, co_await state_->ask_controller(std::move(request)));
  if (response.error_code != ErrorCode::none) {
    co_return std::unexpected(error_of(response.error_code));
  }
  DelegationToken token = to_token(response);
  token.renewers = std::move(renewers);
  token.issued = from_timestamp(response.issue_timestamp_ms);
  token.expires = from_timestamp(response.expiry_timestamp_ms);
  token.ends = from_timestamp(response.max_timestamp_ms);
  co_return token;
}

runtime::Task<Result<WallTime>> TokenAdmin::renew(Bytes hmac, std::optional<Period> period) {
  protocol::RenewDelegationTokenRequest request;
  request.hmac = std::move(hmac);
  request.renew_period_ms = period ? period->count() : -1;
  const auto response = co_await state_->ask_controller(std::move(request));
  co_return new_end(response);
}

runtime::Task<Result<WallTime>> TokenAdmin::expire(Bytes hmac, std::optional<Period> period) {
  protocol::ExpireDelegationTokenRequest request;
  request.hmac = std::move(hmac);
  request.expiry_time_period_ms = period ? period->count() : -1;
  const auto response = co_await state_->ask_controller(std::move(request));
  co_return new_end(response);
}

runtime::Task<Result<std::vector<DelegationToken>>> TokenAdmin::list() {
  protocol::DescribeDelegationTokenRequest request;
  request.owners.reset();
  CO_TRY(auto response, co_await state_->ask(std::move(request)));
  if (response.error_code != ErrorCode::none) {
    co_return std::unexpected(error_of(response.error_code));
  }
  std::vector<DelegationToken> tokens;
  for (const auto& shown : response.tokens) {
    DelegationToken& token = tokens.emplace_back(to_token(shown));
    for (const auto& renewer : shown.renewers) {
      token.renewers.push_back(renewer.principal_type + ":" + renewer.principal_name);
    }
    token.issued = from_timestamp(shown.issue_timestamp);
    token.expires = from_timestamp(shown.expiry_timestamp);
    token.ends = from_timestamp(shown.max_timestamp);
  }
  co_return tokens;
}

}  // namespace cairn::client
