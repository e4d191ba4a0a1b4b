// SPDX-License-Identifier: Apache-2.0
// Authentication with an identity provider's tokens: both sides of SASL OAUTHBEARER (RFC 7628),
// Kafka's sasl.oauthbearer.* keys, and the messages of a token endpoint (RFC 6749 §4.4). Pure:
// files and providers are accessed elsewhere. Errors name the key to set.
#pragma once

#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <cairn/base/result.hpp>
#include <cairn/security/jaas.hpp>
#include <cairn/security/jwt.hpp>
#include <cairn/security/sasl.hpp>
#include <cairn/security/tls_settings.hpp>
#include <cairn/security/url.hpp>

namespace cairn::security {

/// An endpoint of an identity provider, or a file in its place.
struct ProviderEndpoint {
  Url url;
  TlsSettings tls;  // by the ssl.* options of the login module
  Duration patience{};
};

/// How a listener validates tokens.
struct OAuthRules {
  ProviderEndpoint keys;
  TokenRules tokens;
  Duration refresh{};  // of the keys
  Duration first_retry{}, longest_retry{};
};

/// Where a client gets its tokens.
struct OAuthLogin {
  ProviderEndpoint tokens;
  std::string client_id = {};
  Secret client_secret = {};
  std::string scope = {};
  bool encodes_credentials = false;  // sasl.oauthbearer.header.urlencode
  double renewed_after = 0;          // a fraction of the token's lifetime
  std::map<std::string, std::string> extensions = {};
};

Result<OAuthRules> read_oauth_rules(const Keys& keys, const JaasEntry& entry);
std::expected<OAuthLogin, std::string> read_oauth_login(const Keys& keys, const JaasEntry& entry);

/// The Authorization header and the form body of a token request.
struct TokenRequest {
  Secret authorization;
  std::string form;
};
TokenRequest token_request(const OAuthLogin& login);

struct IssuedToken {
  Secret token;
  std::optional<WallTime> ends;
};
/// Extracts the token from a file's content or from a provider's response.
Result<IssuedToken> token_in_file(std::string_view text);
Result<IssuedToken> token_in_answer(std::string_view json, WallTime now);

/// An error gives the reason why the token is rejected.
using VerifyToken = std::function<Result<Bearer>(std::string_view token)>;
std::unique_ptr<SaslServer> serve_oauthbearer(VerifyToken verify);
std::unique_ptr<SaslClient> log_in_by_token(Secret token,
                                            std::map<std::string, std::string> extensions);

}  // namespace cairn::security
