// SPDX-License-Identifier: Apache-2.0
// Kafka's StandardAuthorizer. Super users are allowed everything. Otherwise a matching DENY takes
// precedence over any ALLOW. Without a matching rule access is denied, unless the resource has no
// rules at all and allow.everyone.if.no.acl.found is set. Pure functions of an Image.
#pragma once

#include <string>
#include <string_view>

#include <cairn/config/server_config.hpp>
#include <cairn/metadata/image.hpp>

namespace cairn::metadata {

struct AclCaller {
  std::string_view principal;  // "User:alice"
  std::string_view host;       // an address
};

/// The decision and its reason.
struct AclVerdict {
  enum class By : std::uint8_t {
    no_authorizer,
    super_user,
    rule,
    no_fitting_rule,  // the resource has rules, but none matches
    no_rules,         // the resource has none
  };

  bool allowed = false;
  By by = By::no_authorizer;
  const AclRule* rule = nullptr;  // valid as long as the image
  AclPattern pattern = AclPattern::unknown;
  std::string_view place = {};  // the rule's name or prefix; valid as long as the name in question
};

bool is_super_user(const config::AuthorizerConfig& config, std::string_view principal);
AclVerdict judge(const config::AuthorizerConfig& config, const Image& image,
                 const AclCaller& caller, AclOperation operation, AclResource type,
                 std::string_view name);
/// Whether the operation is allowed on any resource of the type, as idempotent producers need.
bool may_somewhere(const config::AuthorizerConfig& config, const Image& image,
                   const AclCaller& caller, AclOperation operation, AclResource type);

/// "User:alice may not Write Topic:orders from 10.0.0.1: no rule allows it".
std::string explain(const AclVerdict& verdict, const AclCaller& caller, AclOperation operation,
                    AclResource type, std::string_view name);

}  // namespace cairn::metadata
