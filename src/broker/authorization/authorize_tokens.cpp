// SPDX-License-Identifier: Apache-2.0
// Authorizes access to other users' delegation tokens: by ACLs on the owner, or on the token.
#include <cairn/metadata/delegation_tokens.hpp>

#include "permits.hpp"

namespace cairn::broker {

using namespace protocol;

PermitFor<CreateDelegationTokenRequest> authorize(const Access& access,
                                                  CreateDelegationTokenRequest& request,
                                                  std::int16_t) {
  const std::string& requester = access.caller().principal;
  if (request.owner_principal_name.value_or("").empty()) return {};
  const std::string owner =
      request.owner_principal_type.value_or("") + ":" + *request.owner_principal_name;
  constexpr AclOperation create = needed_on<CreateDelegationTokenRequest, AclResource::user>;
  if (owner == requester || access.may(create, AclResource::user, owner)) return {};
  return {.rejection = metadata::refuse_token(requester, request,
                                              ErrorCode::delegation_token_authorization_failed)};
}

PermitFor<DescribeDelegationTokenRequest> authorize(const Access& access,
                                                    DescribeDelegationTokenRequest&, std::int16_t) {
  using enum AclResource;
  using Request = DescribeDelegationTokenRequest;
  return {.amend = [access](DescribeDelegationTokenResponse& response) {
    std::erase_if(response.tokens, [&](const auto& shown) {
      const metadata::Token* token = access.image().tokens.find(shown.token_id);
      const bool may_see =
          token != nullptr &&
          (metadata::belongs_to(*token, access.caller().principal) ||
           access.might(needed_on<Request, delegation_token>, delegation_token, shown.token_id) ||
           access.might(needed_on<Request, user>, user, token->owner));
      return !may_see;
    });
  }};
}

}  // namespace cairn::broker
