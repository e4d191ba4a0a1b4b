// SPDX-License-Identifier: Apache-2.0
// The controller's handlers for delegation tokens. They add the HMACs, computed with the secret
// key, to the decisions of the metadata module.
#include <cairn/metadata/delegation_tokens.hpp>
#include <cairn/security/delegation_tokens.hpp>

#include "core.hpp"

namespace cairn::controller {
namespace {

/// Null: there is none. Valid as long as the image.
const metadata::Token* find_token(const metadata::Image& image, const security::Secret& key,
                                  BytesView hmac) {
  for (const auto& [id, token] : image.tokens) {
    if (security::is_token_hmac(key, id, hmac)) return &token;
  }
  return nullptr;
}

}  // namespace

template <class Request>
runtime::Task<typename Request::Response> Controller::change_token(Request request,
                                                                   std::string requester) {
  const config::TokenConfig& config = core_->config.tokens;
  const security::Secret key = security::read_token_key(core_->config);
  const auto decide = [&](const metadata::Image& image) {
    const metadata::TokenCaller caller{requester, core_->shard.clock().wall()};
    if constexpr (std::is_same_v<Request, protocol::CreateDelegationTokenRequest>) {
      auto decision = metadata::create_delegation_token(
          image, config, caller, Uuid::random(core_->shard.random()), request);
      const std::string& id = decision.response.token_id;
      if (!id.empty()) decision.response.hmac = security::token_hmac(key, id);
      return decision;
    } else {
      const metadata::Token* token = find_token(image, key, request.hmac);
      if constexpr (std::is_same_v<Request, protocol::RenewDelegationTokenRequest>) {
        return metadata::renew_delegation_token(image, config, caller, token, request);
      } else {
        return metadata::expire_delegation_token(image, config, caller, token, request);
      }
    }
  };
  co_return co_await core_->perform(request, decide);
}

template runtime::Task<protocol::CreateDelegationTokenResponse> Controller::change_token(
    protocol::CreateDelegationTokenRequest, std::string);
template runtime::Task<protocol::RenewDelegationTokenResponse> Controller::change_token(
    protocol::RenewDelegationTokenRequest, std::string);
template runtime::Task<protocol::ExpireDelegationTokenResponse> Controller::change_token(
    protocol::ExpireDelegationTokenRequest, std::string);

}  // namespace cairn::controller
