// SPDX-License-Identifier: Apache-2.0
// DescribeDelegationToken (key 41), versions 1-3. Returns the tokens that the named principals own,
// requested or may renew. authorize() removes those that the caller may not describe.
#include <algorithm>

#include <cairn/security/delegation_tokens.hpp>

#include "delegation_tokens.hpp"

namespace cairn::broker {
namespace {

using protocol::DescribeDelegationTokenRequest;
using protocol::DescribeDelegationTokenResponse;

bool matches_owner_filter(const DescribeDelegationTokenRequest& request,
                          const metadata::Token& token) {
  return !request.owners || std::ranges::any_of(*request.owners, [&](const auto& owner) {
    return metadata::belongs_to(token, owner.principal_type + ":" + owner.principal_name);
  });
}

DescribeDelegationTokenResponse::DescribedDelegationToken describe(const metadata::Token& token,
                                                                   Bytes hmac) {
  DescribeDelegationTokenResponse::DescribedDelegationToken shown;
  const metadata::PrincipalParts owner = metadata::parts_of(token.owner);
  const metadata::PrincipalParts requester = metadata::parts_of(token.requester);
  shown.principal_type = owner.type;
  shown.principal_name = owner.name;
  shown.token_requester_principal_type = requester.type;
  shown.token_requester_principal_name = requester.name;
  shown.issue_timestamp = token.issue_timestamp;
  shown.expiry_timestamp = token.expiration_timestamp;
  shown.max_timestamp = token.max_timestamp;
  shown.token_id = token.token_id;
  shown.hmac = std::move(hmac);
  for (const std::string& principal : token.renewers) {
    const metadata::PrincipalParts renewer = metadata::parts_of(principal);
    auto& listed = shown.renewers.emplace_back();
    listed.principal_type = renewer.type;
    listed.principal_name = renewer.name;
  }
  return shown;
}

}  // namespace

runtime::Task<DescribeDelegationTokenResponse> handle(Broker& broker, const RequestContext& context,
                                                      DescribeDelegationTokenRequest request) {
  DescribeDelegationTokenResponse response;
  if (!may_request_tokens(context.caller)) {
    response.error_code = ErrorCode::delegation_token_request_not_allowed;
  } else if (!broker.config.tokens.enabled) {
    response.error_code = ErrorCode::delegation_token_auth_disabled;
  }
  if (response.error_code != ErrorCode::none) co_return response;
  const security::Secret key = security::read_token_key(broker.config);
  const auto image = broker.image();
  for (const auto& [id, token] : image->tokens) {
    if (!matches_owner_filter(request, token)) continue;
    response.tokens.push_back(describe(token, security::token_hmac(key, id)));
  }
  co_return response;
}

}  // namespace cairn::broker
